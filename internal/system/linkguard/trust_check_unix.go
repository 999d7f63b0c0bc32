//go:build unix

package linkguard

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// CheckTrusted examines a file and the folders above it, as named and behind links: write access to a
// folder is enough to replace what is in it.
func CheckTrusted(path string) error {
	at := ""
	for name := range strings.SplitAfterSeq(path, "/") { // not cleaned: link/.. leads through the link
		if err := checkEntry(at, strings.TrimSuffix(name, "/")); err != nil {
			return err
		}
		at += name
	}
	return nil
}

// checkEntry examines a name in a folder that is empty or ends with a slash. Both are empty for the root.
// It follows one link at a time: a link on the way could be redirected between the check and the read.
func checkEntry(dir, name string) error {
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
		return CheckTrusted(target)
	case mode.IsDir() && mode&fs.ModeSticky != 0:
	case mode&0o002 != 0, mode&0o020 != 0 && !(mode.IsDir() && privateGroup(st.Gid)) && !onlyOwnerWrites(at, st):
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

// onlyOwnerWrites reports whether a file's group lets no user but its owner write. With an access list the
// group's bits of the mode stand for other users too.
func onlyOwnerWrites(path string, st *syscall.Stat_t) bool {
	if size, _ := unix.Getxattr(path, "system.posix_acl_access", nil); size > 0 {
		return false
	}
	users, _ := os.ReadFile("/etc/passwd") // without these files no group is known to be private
	groups, _ := os.ReadFile("/etc/group")
	return soleMember(string(users), string(groups), fmt.Sprint(st.Uid), fmt.Sprint(st.Gid))
}

// soleMember reports whether the texts of /etc/passwd and /etc/group show a group with the name of a user,
// and with no other member. A group such as "users" may have more members in a directory service.
func soleMember(users, groups, uid, gid string) bool {
	owner, named := "", false
	for line := range strings.Lines(users) {
		switch f := strings.Split(line, ":"); {
		case len(f) < 4 || f[3] != gid:
		case f[2] != uid:
			return false
		default:
			owner = f[0]
		}
	}
	for line := range strings.Lines(groups) {
		if f := strings.Split(strings.TrimSpace(line), ":"); len(f) == 4 && f[2] == gid {
			if named = f[0] == owner && (f[3] == "" || f[3] == owner); !named {
				return false
			}
		}
	}
	return named
}
