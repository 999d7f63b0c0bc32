package snapshot_test

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// maskedACL lets user 1234 read and write, and the owning group nothing.
func maskedACL() []byte {
	acl := []byte{2, 0, 0, 0}
	for _, e := range [][3]uint32{{snapshot.ACLOwner, 6, snapshot.MaxID}, {snapshot.ACLUser, 6, 1234}, {snapshot.ACLOwningGroup, 0, snapshot.MaxID}, {snapshot.ACLMask, 6, snapshot.MaxID}, {snapshot.ACLOther, 0, snapshot.MaxID}} {
		acl = append(acl, byte(e[0]), 0, byte(e[1]), 0, byte(e[2]), byte(e[2]>>8), byte(e[2]>>16), byte(e[2]>>24))
	}
	return acl
}

func packable(t *testing.T, m *snapshottest.MemStore) (top snapshot.Node, nodes []snapshot.Node) {
	file := func(name string, mode int64, at snapshot.Time) snapshot.Node {
		n := m.PutFile(t, name, []byte(name))
		n.Mode, n.MTime = mode, at
		return n
	}
	now := snapshot.Time{1_783_000_001, 123_456_700}
	nodes = []snapshot.Node{
		file("1975", 0o640, snapshot.Time{170_000_001, 0}), file("2040", 0o444, snapshot.Time{2_220_000_001, 0}), file("acl", 0o660, now),
		{Name: []byte("inherits"), Type: snapshot.Dir, Mode: 0o2750, MTime: now, Tree: m.PutTree(t, file("plain", 0o644, now))},
		{Name: []byte("link"), Type: snapshot.Symlink, Mode: 0o777, MTime: now, Target: []byte("acl")},
		file("setuid", 0o4755, now),
		{Name: []byte("sticky"), Type: snapshot.Dir, Mode: 0o1777, MTime: now, Tree: m.PutTree(t)},
	}
	nodes[2].Xattrs = []snapshot.Xattr{{Name: []byte("system.posix_acl_access"), Value: maskedACL()}}
	nodes[3].Xattrs = []snapshot.Xattr{{Name: []byte("system.posix_acl_default"), Value: maskedACL()}}
	for i := range nodes {
		nodes[i].UID, nodes[i].GID = int64(os.Getuid()), int64(os.Getgid())
	}
	return snapshot.Node{Type: snapshot.Dir, Mode: 0o700, MTime: now, Tree: m.PutTree(t, nodes...)}, nodes
}

// The usual tools unpack the stored rights and times. One that drops an ACL gives the group no more than it had.
func TestArchivesUnpack(t *testing.T) {
	m := snapshottest.NewMemStore()
	top, nodes := packable(t, m)
	var asTar, asZip bytes.Buffer
	must(t, snapshot.TarAs(t.Context(), m.Source(), &top, "/top", &asTar))
	must(t, snapshot.Zip(t.Context(), m.Source(), &top, "/top", "a comment", &asZip))
	for _, c := range []struct {
		command string
		archive *bytes.Buffer
		acls    bool
	}{
		{"tar -xpf", &asTar, false}, {"tar --acls -xpf", &asTar, true}, {"tar --acls --xattrs --xattrs-include=* -xpf", &asTar, true},
		{"bsdtar --acls -xpf", &asTar, true}, {"bsdtar -xpf", &asZip, false}, {"unzip -qK", &asZip, false},
	} {
		t.Run(c.command, func(t *testing.T) {
			args, dir := strings.Fields(c.command), t.TempDir()
			if _, err := exec.LookPath(args[0]); err != nil {
				t.Skip(err)
			}
			snapshottest.PutFile(t, filepath.Join(dir, "archive"), c.archive.String())
			if c.acls && unix.Setxattr(filepath.Join(dir, "archive"), "system.posix_acl_access", maskedACL(), 0) != nil {
				t.Skip("the file system has no ACLs")
			}
			tool := exec.Command(args[0], append(args[1:], "archive")...)
			tool.Dir, tool.Env = dir, append(os.Environ(), "TZ=XXX-5:45")
			if out, err := tool.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			for _, n := range append(slices.Clone(nodes), top) {
				checkUnpacked(t, filepath.Join(dir, "top", string(n.Name)), n, c.acls, c.archive == &asTar)
			}
		})
	}
}

func checkUnpacked(t *testing.T, path string, n snapshot.Node, acls, fractions bool) {
	t.Helper()
	var stat syscall.Stat_t
	must(t, syscall.Lstat(path, &stat))
	if n.Type == snapshot.Symlink {
		if target, err := os.Readlink(path); target != string(n.Target) {
			t.Errorf("%s: %q, %v", path, target, err)
		}
		return
	}
	if string(n.Name) == "acl" && !acls {
		n.Mode = 0o600
	}
	if seconds, nanos := stat.Mtim.Unix(); int64(stat.Mode&snapshot.MaxMode) != n.Mode || seconds != n.MTime[0] || fractions && nanos != n.MTime[1] {
		t.Errorf("%s: mode %o at %v, want %o at %v", path, stat.Mode, stat.Mtim, n.Mode, n.MTime)
	}
	for _, x := range n.Xattrs {
		value := make([]byte, 100)
		if size, err := unix.Getxattr(path, string(x.Name), value); acls && (err != nil || !bytes.Equal(value[:size], x.Value)) {
			t.Errorf("%s: %s is %x, %v", path, x.Name, value, err)
		}
	}
}
