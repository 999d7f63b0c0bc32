package linkguard

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// searchOnly opens a folder without the right to read it, which root may lack on a share.
const searchOnly = unix.O_PATH | unix.O_DIRECTORY

// openWithoutLinks opens a folder in one call. It fails if any part of the path is a link, and on a kernel or in
// a sandbox without openat2.
func openWithoutLinks(dir int, path string) (int, error) {
	return unix.Openat2(dir, path, &unix.OpenHow{Flags: searchOnly | unix.O_CLOEXEC, Resolve: unix.RESOLVE_NO_SYMLINKS})
}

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
	l.isBarred = fs.Flags&noSymlinkFollow != 0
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

// symlinksProtected reports whether the kernel refuses other users' links in folders like /tmp, as it does by default.
func symlinksProtected() bool {
	setting, err := os.ReadFile("/proc/sys/fs/protected_symlinks")
	return err != nil || string(setting) != "0\n"
}

// noSymlinkFollow is ST_NOSYMFOLLOW, the flag of a mount on which no link is followed.
const noSymlinkFollow = 0x2000

// judgeAsKernel applies the kernel's own rules, which a walk passes by because it reads links itself. It judges
// the link that was read: a question to the kernel could be about another, since the name can be swapped.
func (w *walk) judgeAsKernel(at folder, l link, isLast bool) error {
	if l.isBarred {
		return fmt.Errorf("the link %s lies on a mount with nosymfollow: %w", l.path, unix.ELOOP)
	}
	if !isLast || l.owner == 0 {
		return nil
	}
	dir, err := statAt(at.fd, ".", 0)
	if err != nil {
		return err
	}
	const shared = unix.S_ISVTX | unix.S_IWOTH
	isPlanted := dir.Mode&shared == shared && dir.Uid != l.owner
	if !isPlanted || !w.symlinksProtected() {
		return nil
	}
	return fmt.Errorf("the link %s belongs to %s and lies in a folder that all users share, where the kernel refuses it: %w",
		l.path, userName(l.owner), ErrForeignLink)
}
