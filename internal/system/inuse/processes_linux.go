package inuse

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"holdfast/internal/system/mounts"
)

// readProcesses makes no call to the file systems of the open files.
func readProcesses() processes {
	CloseIdle() // what this process keeps open only for its locks is no use of a database
	all := processes{files: map[fileID][]Program{}, folders: map[fileID]Program{}, hidden: map[int]string{}, deleted: map[string]deletedFile{}}
	here := mounts.OwnView()
	dirs, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	all.unknown = len(dirs) == 0
	for _, dir := range dirs {
		pid, _ := strconv.Atoi(filepath.Base(dir))
		program := programOf(pid)
		open, err := os.ReadDir(dir + "/fd")
		if errors.Is(err, fs.ErrPermission) {
			all.hidden[pid] = program.Name
		}
		for _, fd := range open {
			id, err := cachedID(dir + "/fd/" + fd.Name())
			if err == nil {
				all.files[id] = append(all.files[id], program)
			} else if errors.Is(err, fs.ErrPermission) {
				all.hidden[pid] = program.Name
			}
		}
		all.addDeleted(dir, program, open, here)
		if p, _ := productOf(program.Name); p.Name == PostgreSQL {
			all.addCluster(dir+"/cwd", program, p.Marker)
		}
	}
	return all
}

// addCluster notes the folders of a PostgreSQL server, which works in its data folder.
func (all processes) addCluster(data string, program Program, marker string) {
	if _, known := idAt(data + "/" + marker); !known {
		return
	}
	spaces, _ := filepath.Glob(data + "/pg_tblspc/*") // the pattern is valid
	for _, dir := range append(spaces, data, data+"/pg_wal") {
		if to, err := os.Readlink(dir); err == nil && dir != data && filepath.IsAbs(to) {
			dir = filepath.Dir(data) + "/root" + to // as the server sees it
		}
		id, known := idAt(dir)
		if other, isNamed := all.folders[id]; known && (!isNamed || program.PID < other.PID) { // the main process came first
			all.folders[id] = program
		}
	}
}

// programOf names a process; it is zero for one without a number.
func programOf(pid int) Program {
	if pid <= 0 {
		return Program{}
	}
	name, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/comm") // it may have ended
	return Program{strings.TrimSpace(string(name)), pid}
}

// idAt follows links.
func idAt(path string) (fileID, bool) {
	id, err := cachedID(path)
	return id, err == nil
}

// cachedID is idOf for a path.
func cachedID(path string) (fileID, error) {
	var cached unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC|unix.AT_NO_AUTOMOUNT, unix.STATX_INO, &cached) == nil {
		return fileID{unix.Mkdev(cached.Dev_major, cached.Dev_minor), cached.Ino}, nil
	}
	var st unix.Stat_t // an old kernel or a container's filter may refuse statx
	err := unix.Stat(path, &st)
	return fileID{uint64(st.Dev), st.Ino}, err
}
