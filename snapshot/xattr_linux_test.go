package snapshot

import (
	"errors"
	"testing"

	"golang.org/x/sys/unix"
)

// An attribute that cannot be read costs neither the others nor the folder, whose node must be valid.
func TestOneUnreadableAttribute(t *testing.T) {
	list := func(p []byte) (int, error) {
		return copy(p, "user.z\x00user.a\x00system.bad\x00system.posix_acl_access\x00"), nil
	}
	got, err := readXattrs(list, func(key string, p []byte) (int, error) {
		if key == "system.bad" {
			return 0, unix.EACCES
		}
		return copy(p, "1"), nil
	})
	if bad := checkXattrs(&Node{Xattrs: got}); !errors.Is(err, unix.EACCES) || len(got) != 3 || bad != "" {
		t.Errorf("%q, %v: %s", got, err, bad)
	}
}

// Setting a user.* attribute takes the right to write, which an ACL or an earlier run has removed.
func TestUserRestoresAttributesOfReadOnlyFile(t *testing.T) {
	needRoot(t)
	acl := aclXattr()
	acl[6] = 4 // the owner only reads
	m := newMemStore()
	n := m.file(t, "a", []byte("a"))
	n.Mode, n.Xattrs = 0o440, []Xattr{{[]byte(aclXattrs + "access"), acl}, {[]byte("user.origin"), []byte("scan")}}
	target := t.TempDir()
	if err := errors.Join(unix.Setxattr(target, "user.a", nil, 0), unix.Setxattr(target, aclXattrs+"access", aclXattr(), 0)); err != nil {
		t.Skip("no attributes or ACLs here:", err)
	}
	asNobody(t, target)
	for run := range 2 { // the second run keeps the file
		if sum := restore(t, m, m.tree(t, n), "/", RestoreOptions{Target: target}); len(sum.Unset) > 0 {
			t.Errorf("run %d: not set: %+v", run, sum.Unset)
		}
	}
	if got := xattrNames(t, target+"/a"); got != "system.posix_acl_access user.origin" {
		t.Errorf("the file has %q", got)
	}
}
