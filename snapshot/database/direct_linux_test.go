package database_test

import (
	"bytes"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

func TestCopyLeavesTheIndexOfACrashedDatabase(t *testing.T) {
	_, path := open(t, "wal")
	path = crash(t, path, "-wal", "-shm")
	before, content := must(os.Stat(path+"-shm")), must(os.ReadFile(path+"-shm"))
	if rows := rowsInCopy(t, path); rows != 2 {
		t.Errorf("the copy has %d rows", rows)
	}
	isTouched := !must(os.Stat(path + "-shm")).ModTime().Equal(before.ModTime())
	if isTouched || !bytes.Equal(content, must(os.ReadFile(path+"-shm"))) {
		t.Error("the -shm was written")
	}
}

// SQLite in C takes POSIX locks, which end when the process closes any descriptor of the file.
func TestCopyKeepsTheLocksOfTheProcess(t *testing.T) {
	_, path := open(t, "wal")
	path = crash(t, path, "-wal", "-shm")
	var locked []*os.File
	for file, at := range map[string]int64{path: 1<<30 + 2, path + "-shm": 128} {
		f := must(os.Open(file))
		defer f.Close()
		if err := unix.FcntlFlock(f.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_RDLCK, Start: at, Len: 1}); err != nil {
			t.Fatal(err)
		}
		locked = append(locked, f)
	}
	folder := keepingLocks(t)
	folder.AtRest(t.Context(), path, must(os.Stat(path)))
	if rows := rowsInCopyBy(t, folder, path); rows != 2 {
		t.Errorf("the copy has %d rows", rows)
	}
	for _, f := range locked {
		lock := unix.Flock_t{Type: unix.F_WRLCK}
		err := unix.FcntlFlock(f.Fd(), unix.F_OFD_GETLK, &lock)
		if err != nil || lock.Type != unix.F_RDLCK || int(lock.Pid) != os.Getpid() {
			t.Errorf("%s has the lock %+v: %v", f.Name(), lock, err)
		}
	}
}
