//go:build unix

package jobs

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"syscall"
)

// trusted checks a file and the folders above it, as named and behind links: write access to a
// folder is enough to replace what is in it.
func trusted(path string) error {
	at := ""
	for name := range strings.SplitAfterSeq(path, "/") { // not cleaned: link/.. leads through the link
		if err := trustedEntry(at, strings.TrimSuffix(name, "/")); err != nil {
			return err
		}
		at += name
	}
	return nil
}

// trustedEntry checks a name in a folder that is empty or ends with a slash. Both are empty for the root.
// It follows one link at a time: a link on the way could be redirected between the check and the read.
func trustedEntry(dir, name string) error {
	at := cmp.Or(dir+name, "/")
	info, err := os.Lstat(at)
	if err != nil {
		return err
	}
	st := info.Sys().(*syscall.Stat_t)
	switch mode := info.Mode(); {
	case st.Uid != 0 && int(st.Uid) != os.Geteuid():
		return fmt.Errorf("%w: %s belongs to user %d", ErrWritable, at, st.Uid)
	case mode&fs.ModeSymlink != 0:
		target, err := os.Readlink(at)
		if _, loop := os.Stat(at); err != nil || loop != nil {
			return cmp.Or(err, loop)
		}
		if !filepath.IsAbs(target) {
			target = dir + target
		}
		return trusted(target)
	case mode.IsDir() && mode&fs.ModeSticky != 0:
	case mode&0o002 != 0, mode&0o020 != 0 && !(mode.IsDir() && privateGroup(st.Gid)):
		return fmt.Errorf("%w: %s has mode %04o", ErrWritable, at, uint32(mode.Perm()))
	}
	return nil
}

// privateGroup reports whether a group is this user's own. Systems with such groups make folders with mode 0775.
func privateGroup(gid uint32) bool {
	u, err := user.Current()
	if err != nil || u.Gid != fmt.Sprint(gid) {
		return false
	}
	g, err := user.LookupGroupId(u.Gid)
	return err == nil && g.Name == u.Username
}
