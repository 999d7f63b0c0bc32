package snapshot

import (
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// Without its group, a file of mode 0640 is open to the primary group of the user who restores it.
func TestUserRestoresGroup(t *testing.T) {
	needRoot(t)
	const user, payroll, foreign = 65534, 4711, 4712
	groups, err := syscall.Getgroups()
	must(t, err)
	must(t, syscall.Setgroups([]int{payroll}))
	t.Cleanup(func() { must(t, syscall.Setgroups(groups)) })

	m := newMemStore()
	own, other := m.file(t, "own", []byte("wages")), m.file(t, "other", []byte("notes"))
	own.UID, own.GID, own.Mode = user, payroll, 0o2750
	other.UID, other.GID, other.Mode = user, foreign, 0o2750
	root := m.tree(t, Node{Name: []byte("dir"), Type: Dir, Mode: 0o750, UID: user, GID: payroll, Tree: m.tree(t, other, own)})
	target := t.TempDir()
	asNobody(t, target)
	for range 2 { // the second run keeps the files
		if sum := restore(t, m, root, "/", RestoreOptions{Target: target}); len(sum.Unset) > 0 {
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
	m := newMemStore()
	root, _ := archive(t, m, ArchiveOptions{}, filepath.Join(link, "shop"))
	if n := find(t, m, root, link); !slices.ContainsFunc(n.Xattrs, func(x Xattr) bool { return string(x.Name) == acl }) {
		t.Errorf("the parent has mode %o and no ACL", n.Mode)
	}
}
