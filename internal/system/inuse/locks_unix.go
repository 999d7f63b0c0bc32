//go:build unix

package inuse

import (
	"io/fs"
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// This file keeps the POSIX locks of the process. Closing any descriptor of a file ends all of them on that file.

// kept is a pool of the descriptors that could not be closed yet. It belongs to the process, as the locks do.
var kept struct {
	sync.Mutex
	files []keptFile
}

type keptFile struct {
	file *os.File
	info fs.FileInfo
	id   fileID
}

// Close closes a file, unless the rest of the process has it open too. Then it stays open, for Reopen or CloseIdle.
func Close(f *os.File) {
	info, err := f.Stat()
	id, known := idOf(int(f.Fd()))
	if err != nil || !known {
		f.Close()
		return
	}
	kept.Lock()
	defer kept.Unlock()
	kept.files = append(kept.files, keptFile{f, info, id})
	closeIfIdle(id)
}

// Reopen takes the descriptor that Close has kept of a file, so that no second one is needed. It returns nil if there is none.
func Reopen(info fs.FileInfo) *os.File {
	kept.Lock()
	defer kept.Unlock()
	i := slices.IndexFunc(kept.files, func(k keptFile) bool { return os.SameFile(k.info, info) })
	if i < 0 {
		return nil
	}
	f := kept.files[i].file
	kept.files = slices.Delete(kept.files, i, i+1)
	return f
}

// CloseIdle closes the kept files that the rest of the process has closed since.
func CloseIdle() {
	kept.Lock()
	defer kept.Unlock()
	open, known := openElsewhere()
	for _, k := range slices.Clone(kept.files) {
		if known && open[k.id] == 0 {
			closeIfIdle(k.id)
		}
	}
}

// closeIfIdle looks for a lock last, because the process may have opened and locked the file during the longer search.
func closeIfIdle(id fileID) {
	if open, known := openElsewhere(); !known || open[id] > 0 {
		return
	}
	kept.files = slices.DeleteFunc(kept.files, func(k keptFile) bool {
		if k.id != id || lockHolder(k.file) == os.Getpid() {
			return false
		}
		k.file.Close()
		return true
	})
}

// openElsewhere counts the descriptors of each file that the process has open outside the pool.
func openElsewhere() (open map[fileID]int, known bool) {
	table, err := os.Open(descriptors)
	if err != nil {
		return nil, false
	}
	defer table.Close()
	names, err := table.Readdirnames(-1)
	own, open := map[int]bool{}, map[fileID]int{}
	for _, k := range kept.files {
		own[int(k.file.Fd())] = true
	}
	for _, name := range names {
		if fd, err := strconv.Atoi(name); err == nil && !own[fd] {
			if id, ok := idOf(fd); ok {
				open[id]++
			}
		}
	}
	return open, err == nil
}

// IsOpenTwice reports whether the process has several descriptors of a file outside the pool. It is true in doubt.
func IsOpenTwice(info fs.FileInfo) bool {
	kept.Lock()
	defer kept.Unlock()
	st, isKnown := info.Sys().(*syscall.Stat_t)
	open, known := openElsewhere()
	return !isKnown || !known || open[fileID{uint64(st.Dev), st.Ino}] > 1
}

// IsLocked reports whether any process, this one included, is known to hold a lock on a file.
func IsLocked(f *os.File) bool { return lockHolder(f) != 0 }

// lockHolder returns the process that holds one of the locks on a file: 0 if there is none, and -1 if it has no number.
func lockHolder(f *os.File) int {
	lock := unix.Flock_t{Type: unix.F_WRLCK}
	if unix.FcntlFlock(f.Fd(), findLock, &lock) != nil || lock.Type == unix.F_UNLCK {
		return 0
	}
	if lock.Pid <= 0 {
		return -1
	}
	return int(lock.Pid)
}
