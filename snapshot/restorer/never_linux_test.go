package restorer

import (
	"errors"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/snapshot/archiver"
	"holdfast/snapshot/snapshottest"
)

// With an ACL the group's bits of a mode are a mask: they do not say who may enter.
func TestNeverHeedsACLs(t *testing.T) {
	acl := []byte{2, 0, 0, 0} // user 33 may enter, the group may not
	for _, e := range [][3]byte{{1, 7, 0}, {2, 5, 33}, {4, 0, 0}, {16, 5, 0}, {32, 0, 0}} {
		acl = append(acl, e[0], 0, e[1], 0, e[2], 0, 0, 0)
	}
	for _, c := range []struct {
		then, now bool // the folder has the ACL
		want      os.FileMode
	}{{true, false, 0o700}, {false, true, 0o700}, {true, true, 0o750}, {false, false, 0o750}} {
		dir, m := t.TempDir()+"/staff", snapshottest.NewMemStore()
		create := func(withACL bool) {
			must(t, errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700), os.Chmod(dir, 0o750)))
			if withACL && unix.Setxattr(dir, "system.posix_acl_access", acl, 0) != nil {
				t.Skip("no ACLs here")
			}
		}
		create(c.then)
		snapshottest.PutFile(t, dir+"/pay", "private")
		root, _ := archive(t, m, archiver.Options{}, dir)
		create(c.now)
		restore(t, m, root, dir, Options{Target: dir, Paths: []string{dir}, Overwrite: Never})
		info, err := os.Stat(dir)
		must(t, err)
		if info.Mode().Perm() != c.want {
			t.Errorf("%+v: the folder has mode %o", c, info.Mode().Perm())
		}
	}
}

// An ACL can also keep one user out of a folder that is open to others. Without it he is one of them.
func TestNeverHeedsDenials(t *testing.T) {
	for perm, want := range map[byte]os.FileMode{0: 0o700, 7: 0o755} {
		acl := []byte{2, 0, 0, 0}
		for _, e := range [][3]byte{{1, 7, 0}, {2, perm, 33}, {4, 5, 0}, {16, 5, 0}, {32, 5, 0}} {
			acl = append(acl, e[0], 0, e[1], 0, e[2], 0, 0, 0)
		}
		dir, m := t.TempDir()+"/staff", snapshottest.NewMemStore()
		snapshottest.PutFile(t, dir+"/pay", "private")
		if unix.Setxattr(dir, "system.posix_acl_access", acl, 0) != nil {
			t.Skip("no ACLs here")
		}
		root, _ := archive(t, m, archiver.Options{}, dir)
		must(t, errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700), os.Chmod(dir, 0o755)))
		restore(t, m, root, dir, Options{Target: dir, Paths: []string{dir}, Overwrite: Never})
		info, err := os.Stat(dir)
		must(t, err)
		if info.Mode().Perm() != want {
			t.Errorf("user 33 had %o: the folder has mode %o", perm, info.Mode().Perm())
		}
	}
}
