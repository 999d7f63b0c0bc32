//go:build unix

package linkguard

import (
	"fmt"
	"os/user"
	"strconv"

	"golang.org/x/sys/unix"
)

// A link is a symbolic link that a walk has met.
type link struct {
	path, text string
	owner      uint32
	ofKernel   bool // as /proc/self/fd/1: it leads to an open file, and its text need not be a path
	isBarred   bool // its mount lets no link be followed
}

// ifForeign returns the link if it is another user's, and nothing if it is root's.
func (l link) ifForeign() []link {
	if l.owner == 0 {
		return nil
	}
	return []link{l}
}

// link reads a link that the walk is about to follow. IsLast says that it is the last part of a file's path.
func (w *walk) link(at folder, name string, isLast bool) (link, error) {
	w.followed++
	if w.followed > maxLinks {
		return link{}, unix.ELOOP
	}
	l, st, err := readLink(at.fd, name)
	if err != nil {
		return link{}, err
	}
	l.path = at.join(name)
	if err := w.judgeAsKernel(at, l, isLast); err != nil {
		return link{}, err
	}
	if st.Nlink == 1 || l.ofKernel {
		return l, nil
	}
	return l, w.judgeHardLink(at, name, st)
}

// judge is the rule: each of the links, which are not root's, must belong to the owner of their end.
func judge(links []link, owner uint32, end string) error {
	for _, l := range links {
		if l.owner != owner {
			return fmt.Errorf("the link %s belongs to %s and leads to %s, which belongs to %s: %w",
				l.path, userName(l.owner), end, userName(owner), ErrForeignLink)
		}
	}
	return nil
}

func judgeOpened(links []link, fd int, end string) error {
	if len(links) == 0 {
		return nil
	}
	st, err := statOf(fd)
	if err != nil {
		return err
	}
	return judge(links, st.Uid, end)
}

// judgeNames judges an opened file as a hard link. It counts the names by a second look at the
// folder, because the planted name may be removed right after the opening.
func (w *walk) judgeNames(at folder, name string, fd int) error {
	opened, err := statOf(fd)
	if err != nil || opened.Mode&unix.S_IFMT == unix.S_IFDIR {
		return err
	}
	named, err := statAt(at.fd, name, unix.AT_SYMLINK_NOFOLLOW)
	same := err == nil && named.Dev == opened.Dev && named.Ino == opened.Ino
	if same && named.Nlink <= 1 {
		return nil
	}
	return w.judgeHardLink(at, name, opened)
}

// judgeHardLink refuses a file with several names if a user who does not own it may have made this name.
func (w *walk) judgeHardLink(at folder, name string, file unix.Stat_t) error {
	dir, err := statOf(at.fd)
	if err != nil {
		return err
	}
	rootsAlone := dir.Uid == 0 && dir.Mode&0o022 == 0
	usersOwn := dir.Uid != 0 && dir.Uid == file.Uid
	if rootsAlone || usersOwn || w.hardLinksProtected() {
		return nil
	}
	return fmt.Errorf("%s is a hard link to a file that belongs to %s, in a folder that other users can write to: %w",
		at.join(name), userName(file.Uid), ErrForeignLink)
}

func userName(uid uint32) string {
	id := strconv.FormatUint(uint64(uid), 10)
	if u, err := user.LookupId(id); err == nil {
		return u.Username
	}
	return "user " + id
}
