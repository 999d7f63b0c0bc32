package linkguard

import (
	"os"

	"golang.org/x/sys/unix"
)

// searchOnly opens a folder without the right to read it, which root may lack on a share.
const searchOnly = unix.O_PATH | unix.O_DIRECTORY

// readLink opens the link itself, so its owner and its text are those of the same link.
func readLink(dir int, name string) (link, unix.Stat_t, error) {
	fd, err := openAt(dir, name, unix.O_PATH|unix.O_NOFOLLOW, 0)
	if err != nil {
		return link{}, unix.Stat_t{}, err
	}
	defer unix.Close(fd)
	st, err := statOf(fd)
	if err != nil {
		return link{}, st, err
	}
	if !isLink(st) {
		return link{}, st, errReplaced
	}
	var fs unix.Statfs_t
	l := link{owner: st.Uid, ofKernel: unix.Fstatfs(fd, &fs) == nil && fs.Type == unix.PROC_SUPER_MAGIC}
	if l.ofKernel && name == "self" {
		l.owner = 0 // a container shows the host's root as another user
	}
	l.text, err = textAt(fd, "")
	return l, st, err
}

// hardLinksProtected reports whether users can make hard links only to files that they may read and write.
func hardLinksProtected() bool {
	setting, err := os.ReadFile("/proc/sys/fs/protected_hardlinks")
	return err == nil && string(setting) == "1\n"
}
