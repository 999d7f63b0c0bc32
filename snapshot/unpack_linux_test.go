package snapshot

import (
	"archive/zip"
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// maskedACL lets user 1234 read and write, and the owning group nothing.
func maskedACL() []byte {
	acl := []byte{2, 0, 0, 0}
	for _, e := range [][3]uint32{{aclOwner, 6, maxID}, {aclUser, 6, 1234}, {aclOwningGroup, 0, maxID}, {aclMask, 6, maxID}, {aclOther, 0, maxID}} {
		acl = append(acl, byte(e[0]), 0, byte(e[1]), 0, byte(e[2]), byte(e[2]>>8), byte(e[2]>>16), byte(e[2]>>24))
	}
	return acl
}

func packable(t *testing.T, m *memStore) (top Node, nodes []Node) {
	file := func(name string, mode int64, at Time) Node {
		n := m.file(t, name, []byte(name))
		n.Mode, n.MTime = mode, at
		return n
	}
	now := Time{1_783_000_001, 123_456_700}
	nodes = []Node{
		file("1975", 0o640, Time{170_000_001, 0}), file("2040", 0o444, Time{2_220_000_001, 0}), file("acl", 0o660, now),
		{Name: []byte("inherits"), Type: Dir, Mode: 0o2750, MTime: now, Tree: m.tree(t, file("plain", 0o644, now))},
		{Name: []byte("link"), Type: Symlink, Mode: 0o777, MTime: now, Target: []byte("acl")},
		file("setuid", 0o4755, now),
		{Name: []byte("sticky"), Type: Dir, Mode: 0o1777, MTime: now, Tree: m.tree(t)},
	}
	nodes[2].Xattrs = []Xattr{{[]byte("system.posix_acl_access"), maskedACL()}}
	nodes[3].Xattrs = []Xattr{{[]byte("system.posix_acl_default"), maskedACL()}}
	for i := range nodes {
		nodes[i].UID, nodes[i].GID = int64(os.Getuid()), int64(os.Getgid())
	}
	return Node{Type: Dir, Mode: 0o700, MTime: now, Tree: m.tree(t, nodes...)}, nodes
}

// The usual tools unpack the stored rights and times. One that drops an ACL gives the group no more than it had.
func TestArchivesUnpack(t *testing.T) {
	m := newMemStore()
	top, nodes := packable(t, m)
	var asTar, asZip bytes.Buffer
	must(t, TarAs(t.Context(), m.source(), &top, "/top", &asTar))
	must(t, Zip(t.Context(), m.source(), &top, "/top", &asZip))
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
			putFile(t, filepath.Join(dir, "archive"), c.archive.String())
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

func checkUnpacked(t *testing.T, path string, n Node, acls, fractions bool) {
	t.Helper()
	var stat syscall.Stat_t
	must(t, syscall.Lstat(path, &stat))
	if n.Type == Symlink {
		if target, err := os.Readlink(path); target != string(n.Target) {
			t.Errorf("%s: %q, %v", path, target, err)
		}
		return
	}
	if string(n.Name) == "acl" && !acls {
		n.Mode = 0o600
	}
	if seconds, nanos := stat.Mtim.Unix(); int64(stat.Mode&maxMode) != n.Mode || seconds != n.MTime[0] || fractions && nanos != n.MTime[1] {
		t.Errorf("%s: mode %o at %v, want %o at %v", path, stat.Mode, stat.Mtim, n.Mode, n.MTime)
	}
	for _, x := range n.Xattrs {
		value := make([]byte, 100)
		if size, err := unix.Getxattr(path, string(x.Name), value); acls && (err != nil || !bytes.Equal(value[:size], x.Value)) {
			t.Errorf("%s: %s is %x, %v", path, x.Name, value, err)
		}
	}
}

// Tools of Windows read the form of MS-DOS as local time, or that of NTFS.
func TestZipTimes(t *testing.T) {
	for stored, dos := range map[Time]string{
		{1_783_000_000, 123_456_700}: "2026-07-02 22:46:40", {170_000_000, 0}: "1980-01-01 00:00:00", {-1e9, 0}: "1980-01-01 00:00:00", {5e9, 0}: "2107-12-31 23:59:58",
	} {
		var out bytes.Buffer
		w, head := zip.NewWriter(&out), &zip.FileHeader{Name: "f"}
		setZipTime(head, stored, time.FixedZone("", 9*3600))
		_, err := w.CreateHeader(head)
		must(t, err)
		must(t, w.Close())
		r, err := zip.NewReader(bytes.NewReader(out.Bytes()), int64(out.Len()))
		must(t, err)
		if f := r.File[0]; !f.Modified.Equal(stored.Time()) || f.ModTime().Format(time.DateTime) != dos { //nolint:staticcheck // it reads the old form
			t.Errorf("%v: %+v", stored, f.FileHeader)
		}
	}
}
