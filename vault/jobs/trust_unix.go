//go:build unix

package jobs

import (
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"syscall"
)

// trusted checks a file and the folders above it, as named and behind links: write access to a
// folder is enough to replace what is in it.
func trusted(path string) error {
	for at := path; ; at = filepath.Dir(at) {
		info, err := os.Lstat(at)
		if err != nil {
			return err
		}
		st := info.Sys().(*syscall.Stat_t)
		switch mode := info.Mode(); {
		case st.Uid != 0 && int(st.Uid) != os.Geteuid():
			return fmt.Errorf("%w: %s belongs to user %d", ErrWritable, at, st.Uid)
		case mode&fs.ModeSymlink != 0:
			target, err := filepath.EvalSymlinks(at)
			if err == nil {
				err = trusted(target)
			}
			if err != nil {
				return err
			}
		case mode.IsDir() && mode&fs.ModeSticky != 0:
		case mode&0o002 != 0, mode&0o020 != 0 && !(mode.IsDir() && privateGroup(st.Gid)):
			return fmt.Errorf("%w: %s has mode %04o", ErrWritable, at, uint32(mode.Perm()))
		}
		if at == filepath.Dir(at) {
			return nil
		}
	}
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
