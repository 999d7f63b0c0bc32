package filesys

import (
	"errors"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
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
	n := snapshot.Node{Name: []byte("x"), Type: snapshot.File, Xattrs: got}
	if bad := n.Validate(); !errors.Is(err, unix.EACCES) || len(got) != 3 || bad != nil {
		t.Errorf("%q, %v: %v", got, err, bad)
	}
}
