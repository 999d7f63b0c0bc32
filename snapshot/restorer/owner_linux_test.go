package restorer

import (
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// IfNewer decides about each list by its time. The test writes nothing.
func TestIfNewerBringsLists(t *testing.T) {
	const older, newer = -1, 1 << 33
	for _, c := range []struct {
		passwd, group int64
		o             Options
		uid, gid      int64
	}{
		{newer, newer, Options{Target: "/"}, 7, 7},
		{newer, older, Options{Target: "/"}, 7, 0},
		{older, newer, Options{Target: "/"}, 0, 7},
		{newer, newer, Options{Target: "/", KeepOlder: true}, 0, 0},
		{newer, newer, Options{Target: "/", Exclude: snapshottest.Matcher(t, "/etc")}, 0, 0},
		{newer, newer, Options{Target: t.TempDir()}, 0, 0},
	} {
		m := snapshottest.NewMemStore()
		group, passwd := m.PutFile(t, "group", []byte("x")), m.PutFile(t, "passwd", []byte("x"))
		group.MTime, passwd.MTime = snapshot.Time{c.group, 0}, snapshot.Time{c.passwd, 0}
		root := m.PutTree(t, snapshot.Node{Name: []byte("etc"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, group, passwd)})
		c.o.Overwrite, c.o.Paths = IfNewer, []string{"/etc"}
		r := newRestoring(m.Source(), c.o)
		r.chooseOwners(t.Context(), root, "")
		if uid, gid := r.owners.of(&snapshot.Node{User: "root", UID: 7, Group: "root", GID: 7}); uid != c.uid || gid != c.gid {
			t.Errorf("times %d and %d: owner %d:%d, want %d:%d", c.passwd, c.group, uid, gid, c.uid, c.gid)
		}
	}
}
