package snapshot

import "testing"

// IfNewer decides about each list by its time. The test writes nothing.
func TestIfNewerBringsLists(t *testing.T) {
	const older, newer = -1, 1 << 33
	for _, c := range []struct {
		passwd, group int64
		o             RestoreOptions
		uid, gid      int64
	}{
		{newer, newer, RestoreOptions{Target: "/"}, 7, 7},
		{newer, older, RestoreOptions{Target: "/"}, 7, 0},
		{older, newer, RestoreOptions{Target: "/"}, 0, 7},
		{newer, newer, RestoreOptions{Target: "/", KeepOlder: true}, 0, 0},
		{newer, newer, RestoreOptions{Target: "/", Exclude: matcher(t, "/etc")}, 0, 0},
		{newer, newer, RestoreOptions{Target: t.TempDir()}, 0, 0},
	} {
		m := newMemStore()
		group, passwd := m.file(t, "group", []byte("x")), m.file(t, "passwd", []byte("x"))
		group.MTime, passwd.MTime = Time{c.group, 0}, Time{c.passwd, 0}
		root := m.tree(t, Node{Name: []byte("etc"), Type: Dir, Mode: 0o755, Tree: m.tree(t, group, passwd)})
		c.o.Overwrite, c.o.Paths = IfNewer, []string{"/etc"}
		r := newRestoring(m.source(), c.o)
		r.chooseOwners(t.Context(), root, "")
		if uid, gid := r.owners.of(&Node{User: "root", UID: 7, Group: "root", GID: 7}); uid != c.uid || gid != c.gid {
			t.Errorf("times %d and %d: owner %d:%d, want %d:%d", c.passwd, c.group, uid, gid, c.uid, c.gid)
		}
	}
}
