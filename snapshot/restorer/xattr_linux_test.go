package restorer

import (
	"errors"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// Setting a user.* attribute takes the right to write, which an ACL or an earlier run has removed.
func TestUserRestoresAttributesOfReadOnlyFile(t *testing.T) {
	snapshottest.NeedRoot(t)
	acl := aclXattr()
	acl[6] = 4 // the owner only reads
	m := snapshottest.NewMemStore()
	n := m.PutFile(t, "a", []byte("a"))
	n.Mode, n.Xattrs = 0o440, []snapshot.Xattr{{Name: []byte(aclXattrs + "access"), Value: acl}, {Name: []byte("user.origin"), Value: []byte("scan")}}
	target := t.TempDir()
	if err := errors.Join(unix.Setxattr(target, "user.a", nil, 0), unix.Setxattr(target, aclXattrs+"access", aclXattr(), 0)); err != nil {
		t.Skip("no attributes or ACLs here:", err)
	}
	snapshottest.AsNobody(t, target)
	for run := range 2 { // the second run keeps the file
		if sum := restore(t, m, m.PutTree(t, n), "/", Options{Target: target}); len(sum.Unset) > 0 {
			t.Errorf("run %d: not set: %+v", run, sum.Unset)
		}
	}
	if got := xattrNames(t, target+"/a"); got != "system.posix_acl_access user.origin" {
		t.Errorf("the file has %q", got)
	}
}
