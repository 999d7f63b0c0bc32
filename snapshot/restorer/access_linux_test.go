package restorer

import (
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/snapshottest"
	"holdfast/snapshot/treepath"
)

// Without its group, a file of mode 0640 is open to the primary group of the user who restores it.
func TestUserRestoresGroup(t *testing.T) {
	snapshottest.NeedRoot(t)
	const user, payroll, foreign = 65534, 4711, 4712
	groups, err := syscall.Getgroups()
	must(t, err)
	must(t, syscall.Setgroups([]int{payroll}))
	t.Cleanup(func() { must(t, syscall.Setgroups(groups)) })

	m := snapshottest.NewMemStore()
	own, other := m.PutFile(t, "own", []byte("wages")), m.PutFile(t, "other", []byte("notes"))
	own.UID, own.GID, own.Mode = user, payroll, 0o2750
	other.UID, other.GID, other.Mode = user, foreign, 0o2750
	root := m.PutTree(t, snapshot.Node{Name: []byte("dir"), Type: snapshot.Dir, Mode: 0o750, UID: user, GID: payroll, Tree: m.PutTree(t, other, own)})
	target := t.TempDir()
	snapshottest.AsNobody(t, target)
	for range 2 { // the second run keeps the files
		if sum := restore(t, m, root, "/", Options{Target: target}); len(sum.Unset) > 0 {
			t.Errorf("not set: %+v", sum.Unset)
		}
		for name, want := range map[string][2]uint32{"dir": {payroll, 0o750}, "dir/own": {payroll, 0o2750}, "dir/other": {user, 0o750}} {
			var st unix.Stat_t
			must(t, unix.Stat(filepath.Join(target, name), &st))
			if got := [2]uint32{st.Gid, st.Mode & 0o7777}; got != want {
				t.Errorf("%s has group %d and mode %o, want %d and %o", name, got[0], got[1], want[0], want[1])
			}
		}
	}
}

// Without the ACL, the mask in the stored mode would become the rights of the folder's group.
func TestLinkedParentKeepsACL(t *testing.T) {
	const acl = aclXattrs + "access"
	dir := t.TempDir()
	real, link := filepath.Join(dir, "real"), filepath.Join(dir, "link")
	must(t, os.MkdirAll(filepath.Join(real, "shop"), 0o755))
	must(t, os.Symlink("real", link))
	if err := unix.Setxattr(real, acl, aclXattr(), 0); err != nil {
		t.Skipf("no ACLs here: %v", err)
	}
	m := snapshottest.NewMemStore()
	root, _ := archive(t, m, archiver.Options{}, filepath.Join(link, "shop"))
	if n := snapshottest.Find(t, m, root, link); !slices.ContainsFunc(n.Xattrs, func(x snapshot.Xattr) bool { return string(x.Name) == acl }) {
		t.Errorf("the parent has mode %o and no ACL", n.Mode)
	}
}

// While files arrive, an existing folder is open to no user whom the snapshot's keeps out, nor to one
// whom it kept out before.
func TestExistingFolderIsRestrictedFirst(t *testing.T) {
	snapshottest.NeedRoot(t)
	const anna, bob = 4711, 4712
	for name, c := range map[string]struct {
		owner, mode int
		inPlace     bool
		during      [3]uint32 // owner, group, mode
	}{
		"open":        {0, 0o777, false, [3]uint32{0, anna, 0o750}},
		"the target":  {0, 0o755, true, [3]uint32{0, anna, 0o750}},
		"another's":   {bob, 0o750, false, [3]uint32{anna, anna, 0o750}},
		"more closed": {anna, 0o700, false, [3]uint32{anna, anna, 0o700}},
	} {
		m, dir := snapshottest.NewMemStore(), t.TempDir()
		home := filepath.Join(dir, "home")
		must(t, os.Mkdir(home, 0o700))
		_ = unix.Setxattr(home, aclXattrs+"access", aclXattr(), 0) // where the disk has ACLs
		must(t, os.Chown(home, c.owner, c.owner))
		must(t, unix.Chmod(home, uint32(c.mode)))
		root := m.PutTree(t, snapshot.Node{Name: []byte("home"), Type: snapshot.Dir, Mode: 0o750, UID: anna, GID: anna, Tree: m.PutTree(t, m.PutFile(t, "diary", []byte("x")))})
		o, sub := Options{Target: dir, Overwrite: IfChanged}, "/"
		if c.inPlace {
			for _, e := range slices.Backward(treepath.Split(dir)) {
				root = m.PutTree(t, snapshot.Node{Name: []byte(e), Type: snapshot.Dir, Mode: 0o755, Tree: root})
			}
			o.Target, sub = home, home
		}
		want := func(when string, want [3]uint32) {
			var st unix.Stat_t
			err := unix.Stat(home, &st)
			_, noACL := unix.Getxattr(home, aclXattrs+"access", nil)
			if got := [3]uint32{st.Uid, st.Gid, st.Mode & 0o7777}; err != nil || got != want || noACL == nil {
				t.Errorf("%s, %s: %o, want %o; ACL %v; %v", name, when, got, want, noACL == nil, err)
			}
		}
		o.Progress = func(e snapshot.Event) {
			if e.Action == snapshot.Started {
				want("during the restore", c.during)
			}
		}
		if sum := restore(t, m, root, sub, o); sum.Files != 1 {
			t.Errorf("%s: %+v", name, sum)
		}
		want("afterwards", [3]uint32{anna, anna, 0o750})
	}
}
