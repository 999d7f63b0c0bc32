package filesys

import (
	"bytes"
	"encoding/binary"
	"os"

	"golang.org/x/sys/unix"
)

// hidesReplaced reports whether a listing of the folder lacks files that are replaced during it.
func hidesReplaced(dir *os.File) bool {
	var st unix.Statfs_t
	return unix.Fstatfs(int(dir.Fd()), &st) == nil && uint32(st.Type) == unix.BTRFS_SUPER_MAGIC
}

// watchRenames notes the names that renames give in a folder. The result must be called once: it ends
// the watch and returns them. It returns none if the user's inotify limits allow no watch.
func watchRenames(f *Folder) (arrived func() []string) {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return func() []string { return nil }
	}
	watch, err := unix.InotifyAddWatch(fd, f.reach("."), unix.IN_MOVED_TO)
	if err != nil {
		watch, _ = unix.InotifyAddWatch(fd, f.path, unix.IN_MOVED_TO) // no /proc here
	}
	return func() (names []string) {
		defer unix.Close(fd)
		_, _ = unix.InotifyRmWatch(fd, uint32(watch)) // so that the queue ends in a busy folder
		buf := make([]byte, 16<<10)
		for {
			n, err := unix.Read(fd, buf)
			if err != nil || n <= 0 {
				return names
			}
			names = append(names, eventNames(buf[:n])...)
		}
	}
}

// eventNames returns the names in whole inotify events. Each header ends with the length of a name,
// which follows it, padded with zeros.
func eventNames(events []byte) (names []string) {
	const header = unix.SizeofInotifyEvent
	for len(events) >= header {
		end := header + int(binary.NativeEndian.Uint32(events[header-4:]))
		if name := bytes.TrimRight(events[header:end], "\x00"); len(name) > 0 {
			names = append(names, string(name))
		}
		events = events[end:]
	}
	return names
}
