package restorer

import (
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"holdfast/internal/dev/seeded"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/snapshottest"
)

// workedFolder is a folder in which a user does random work.
type workedFolder struct {
	t       *testing.T
	random  *rand.Rand
	dir     string
	date    time.Time // of the last ordinary write
	writes  int
	names   []string  // of its files; nil for a few ordinary ones
	earlier []Earlier // its backups
}

func newWorkedFolder(t *testing.T, random *rand.Rand) *workedFolder {
	w := &workedFolder{t: t, random: random, dir: t.TempDir(), date: time.Unix(1_600_000_000, 5)}
	must(t, os.Mkdir(filepath.Join(w.dir, "sub"), 0o755))
	for range 8 {
		w.write(w.anyPath())
	}
	return w
}

func (w *workedFolder) anyPath() string {
	names := []string{"a", "b", "c", "sub/a", "sub/d", "sub/e"}
	if w.names != nil {
		names = w.names
	}
	path := filepath.Join(w.dir, names[w.random.IntN(len(names))])
	must(w.t, os.MkdirAll(filepath.Dir(path), 0o755))
	return path
}

// writeDated gives a file content that no other has had. All such contents have one size.
func (w *workedFolder) writeDated(path string, date time.Time) {
	w.writes++
	must(w.t, os.WriteFile(path, fmt.Appendf(nil, "version %06d", w.writes), 0o644))
	must(w.t, os.Chtimes(path, date, date))
}

func (w *workedFolder) write(path string) {
	w.date = w.date.Add(time.Minute)
	w.writeDated(path, w.date)
}

// work does one thing. Only with tricks does it change a file without giving it a later date.
func (w *workedFolder) work(tricks bool) {
	path := w.anyPath()
	info, err := os.Lstat(path)
	kinds := 4
	if tricks {
		kinds = 9
	}
	switch kind := w.random.IntN(kinds); {
	case err != nil && kind == 0:
		other := w.anyPath()
		if os.Link(other, path) == nil {
			w.write(path)
		}
	case err != nil, kind == 0, kind == 1:
		w.write(path)
	case kind == 2:
		must(w.t, os.Remove(path))
	case kind == 3:
		must(w.t, os.Chmod(path, []fs.FileMode{0o600, 0o640, 0o664, 0o755}[w.random.IntN(4)]))
	case kind == 4: // as an encrypted container does
		w.writeDated(path, info.ModTime())
	case kind == 5: // as an unpacked archive does
		w.writeDated(path, time.Unix(1_500_000_000, 0))
	case kind == 6:
		must(w.t, os.Chtimes(path, w.date.Add(time.Hour), w.date.Add(time.Hour)))
	case kind == 7:
		must(w.t, os.MkdirAll(filepath.Join(w.dir, "sub"), 0o755))
		must(w.t, os.Chmod(filepath.Join(w.dir, "sub"), []fs.FileMode{0o700, 0o750, 0o777}[w.random.IntN(3)]))
	default:
		must(w.t, os.Rename(path, w.anyPath()))
	}
}

// backUp returns a snapshot's root and the default options for it.
func (w *workedFolder) backUp(m *snapshottest.MemStore, target string) (seal.ChunkID, Options) {
	root, _ := archive(w.t, m, archiver.Options{}, w.dir)
	o := Options{Target: target, Past: pastOf(w.earlier...), Check: Check}
	w.earlier = append(w.earlier, earlierOf(m, root, time.Now(), new(int)))
	return root, o
}

// fileStates returns the content of each file below a folder, and the mode of each file and folder.
func fileStates(t *testing.T, dir string) (map[string]string, map[string]fs.FileMode) {
	contents, modes := map[string]string{}, map[string]fs.FileMode{}
	for _, name := range snapshottest.ListDir(t, dir) {
		info, err := os.Lstat(filepath.Join(dir, name))
		must(t, err)
		modes[name] = info.Mode()
		if info.Mode().IsRegular() {
			content, err := os.ReadFile(filepath.Join(dir, name))
			must(t, err)
			contents[name] = string(content)
		}
	}
	return contents, modes
}

// Whatever was done after a backup, its restore changes no existing byte and opens nothing. It names exactly the files
// that differ, and IfChanged then replaces them all.
func TestRestoreDestroysNoWork(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for story := range 100 {
		m, w := snapshottest.NewMemStore(), newWorkedFolder(t, random)
		for range random.IntN(6) {
			w.work(true)
		}
		root, o := w.backUp(m, w.dir)
		stored, storedModes := fileStates(t, w.dir)
		for range random.IntN(10) {
			w.work(true)
		}
		before, modesBefore := fileStates(t, w.dir)
		var differing []string
		for name, content := range before {
			if was, ok := stored[name]; ok && was != content {
				differing = append(differing, filepath.Join(w.dir, name))
			}
		}
		slices.Sort(differing)

		sum := restore(t, m, root, w.dir, o)
		want := maps.Clone(stored)
		maps.Copy(want, before)
		after, modesAfter := fileStates(t, w.dir)
		if !maps.Equal(after, want) || !slices.Equal(sum.KeptPaths, differing) {
			t.Fatalf("story %d: the target has %v, want %v; kept %v, want %v", story, after, want, sum.KeptPaths, differing)
		}
		for name, mode := range modesBefore {
			if modesAfter[name]&^mode&sharedBits != 0 {
				t.Fatalf("story %d: %s went from %v to %v", story, name, mode, modesAfter[name])
			}
		}

		o.Overwrite = IfChanged
		restore(t, m, root, w.dir, o)
		after, modesAfter = fileStates(t, w.dir)
		for name, mode := range storedModes {
			if after[name] != stored[name] || modesAfter[name] != mode {
				t.Fatalf("story %d: with IfChanged, %s has %q and %v, want %q and %v", story, name, after[name], modesAfter[name], stored[name], mode)
			}
		}
	}
}

// A mirror follows ordinary work night after night, also if the last restore is repeated after the next backup.
func TestMirrorKeepsNothing(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 1))
	for story := range 20 {
		m, w, mirror := snapshottest.NewMemStore(), newWorkedFolder(t, random), t.TempDir()
		var last seal.ChunkID
		var lastOptions Options
		for night := range 6 {
			root, o := w.backUp(m, mirror)
			if night%2 == 1 {
				restore(t, m, last, w.dir, lastOptions)
			}
			sum := restore(t, m, root, w.dir, o)
			source, _ := fileStates(t, w.dir)
			mirrored, _ := fileStates(t, mirror)
			maps.DeleteFunc(mirrored, func(name, _ string) bool { return source[name] == "" })
			if sum.Kept > 0 || !maps.Equal(source, mirrored) {
				t.Fatalf("story %d, night %d: kept %v; the mirror has %v, want %v", story, night, sum.KeptPaths, mirrored, source)
			}
			last, lastOptions = root, o
			for range 5 {
				w.work(false)
			}
		}
	}
}

func TestNoVerifyGoesBySizeAndDate(t *testing.T) {
	m := snapshottest.NewMemStore()
	n := m.PutFile(t, "invoice", []byte("honest"))
	n.MTime = snapshot.Time{1_600_000_000, 0}
	for _, noVerify := range []bool{false, true} {
		o := Options{Target: t.TempDir(), Overwrite: IfChanged, Check: Check, NoVerify: noVerify}
		path := filepath.Join(o.Target, "invoice")
		snapshottest.PutFile(t, path, "broken")
		must(t, os.Chtimes(path, n.MTime.Time(), n.MTime.Time()))
		restore(t, m, m.PutTree(t, n), "", o)
		snapshottest.WantFile(t, path, map[bool]string{false: "honest", true: "broken"}[noVerify])
	}
}

type ownership struct{ uid, gid, mode uint32 }

func ownershipOf(t *testing.T, path string) ownership {
	t.Helper()
	var st unix.Stat_t
	must(t, unix.Lstat(path, &st))
	return ownership{st.Uid, st.Gid, st.Mode & 0o7777}
}

func (o ownership) give(t *testing.T, path string) {
	t.Helper()
	must(t, os.Chown(path, int(o.uid), int(o.gid)))
	must(t, unix.Chmod(path, o.mode))
}

func (o ownership) of(n snapshot.Node) snapshot.Node {
	n.UID, n.GID, n.Mode = int64(o.uid), int64(o.gid), int64(o.mode)
	return n
}

func TestExistingFileGainsNoAccess(t *testing.T) {
	snapshottest.NeedRoot(t)
	const anna, staff, payroll = 4711, 4712, 4713
	for name, c := range map[string]struct {
		stored, found, want ownership
	}{
		"closed":           {ownership{anna, staff, 0o644}, ownership{anna, staff, 0o600}, ownership{anna, staff, 0o600}},
		"opened":           {ownership{anna, staff, 0o600}, ownership{anna, staff, 0o644}, ownership{anna, staff, 0o600}},
		"another group":    {ownership{anna, staff, 0o640}, ownership{anna, payroll, 0o640}, ownership{anna, payroll, 0o600}},
		"public in either": {ownership{anna, staff, 0o644}, ownership{anna, payroll, 0o644}, ownership{anna, staff, 0o644}},
		"taken by root":    {ownership{anna, staff, 0o600}, ownership{0, staff, 0o600}, ownership{0, staff, 0o600}},
		"setuid removed":   {ownership{0, 0, 0o4755}, ownership{0, 0, 0o755}, ownership{0, 0, 0o755}},
	} {
		for _, content := range []string{"new", "old"} { // it stays, or is outdated
			m := snapshottest.NewMemStore()
			n := c.stored.of(m.PutFile(t, "file", []byte("new")))
			n.MTime = snapshot.Time{1_600_000_000, 0}
			o := Options{Target: t.TempDir(), Check: Check, Past: pastOfTrees(m, m.PutTree(t, m.PutFile(t, "file", []byte("old"))))}
			path, date := filepath.Join(o.Target, "file"), n.MTime.Time()
			if content == "old" {
				date = date.Add(-time.Hour)
			}
			snapshottest.PutFile(t, path, content)
			must(t, os.Chtimes(path, date, date))
			c.found.give(t, path)
			sum := restore(t, m, m.PutTree(t, n), "", o)
			snapshottest.WantFile(t, path, "new")
			if got := ownershipOf(t, path); got != c.want || (sum.Closed > 0) != (c.want != c.stored) {
				t.Errorf("%s, %s: %o, want %o; %d closed", name, content, got, c.want, sum.Closed)
			}
		}
	}
}

func TestRemovedACLStaysRemoved(t *testing.T) {
	m, w := snapshottest.NewMemStore(), t.TempDir()
	path := filepath.Join(w, "wages")
	snapshottest.PutFile(t, path, "wages")
	if err := unix.Setxattr(path, accessACL, aclXattr(), 0); err != nil {
		t.Skipf("no ACLs here: %v", err)
	}
	root, _ := archive(t, m, archiver.Options{}, w)
	must(t, unix.Removexattr(path, accessACL))
	must(t, os.Chmod(path, 0o600))
	sum := restore(t, m, root, w, Options{Target: w, Check: Check})
	_, err := unix.Getxattr(path, accessACL, nil)
	if err == nil || ownershipOf(t, path).mode&sharedBits != 0 || sum.Closed != 1 {
		t.Errorf("ACL: %v; mode %o; %d closed", err == nil, ownershipOf(t, path).mode, sum.Closed)
	}
}

func TestEmptyTargetGainsNoAccess(t *testing.T) {
	snapshottest.NeedRoot(t)
	const anna = 4711
	m := snapshottest.NewMemStore()
	shop := ownership{anna, anna, 0o750}.of(snapshot.Node{Name: []byte("shop"), Type: snapshot.Dir, Tree: m.PutTree(t, m.PutFile(t, "orders", []byte("x")))})
	for _, c := range []struct {
		has         string
		found, want ownership
	}{
		{"", ownership{0, 0, 0o755}, ownership{anna, anna, 0o750}},
		{"lost+found", ownership{0, 0, 0o755}, ownership{anna, anna, 0o750}},
		{"", ownership{0, 0, 0o700}, ownership{anna, anna, 0o700}},
		{"", ownership{0, 0, 0o1777}, ownership{0, 0, 0o1777}},
		{"other", ownership{0, 0, 0o755}, ownership{0, 0, 0o755}},
	} {
		o := Options{Target: t.TempDir()}
		must(t, os.MkdirAll(filepath.Join(o.Target, c.has), 0o700))
		c.found.give(t, o.Target)
		var during ownership
		o.Progress = func(e snapshot.Event) {
			if e.Action == snapshot.Started {
				during = ownershipOf(t, o.Target)
			}
		}
		restore(t, m, m.PutTree(t, shop), "/shop", o)
		if got := ownershipOf(t, o.Target); got != c.want || during != c.want {
			t.Errorf("%o with %q: %o during the restore and %o after it, want %o", c.found, c.has, during, got, c.want)
		}
	}
}

// A killed restore leaves its folders as they are while it writes a file.
func TestKilledRestoreLeavesNoClosedFolder(t *testing.T) {
	snapshottest.NeedRoot(t)
	const anna = 4711
	for _, want := range []ownership{{anna, anna, 0o755}, {anna, anna, 0o555}, {anna, anna, 0o1777}, {0, anna, 0o2770}} {
		m := snapshottest.NewMemStore()
		inner := want.of(snapshot.Node{Name: []byte("inner"), Type: snapshot.Dir, Tree: m.PutTree(t, m.PutFile(t, "file", []byte("x")))})
		root := m.PutTree(t, want.of(snapshot.Node{Name: []byte("outer"), Type: snapshot.Dir, Tree: m.PutTree(t, inner)}))
		first, killed := t.TempDir(), t.TempDir()
		folders := []string{"outer", "outer/inner"}
		restore(t, m, root, "", Options{Target: first, Progress: func(e snapshot.Event) {
			if e.Action != snapshot.Started {
				return
			}
			for _, name := range folders {
				must(t, os.Mkdir(filepath.Join(killed, name), 0o700))
				ownershipOf(t, filepath.Join(first, name)).give(t, filepath.Join(killed, name))
			}
		}})
		sum := restore(t, m, root, "", Options{Target: killed})
		for _, name := range folders {
			if got := ownershipOf(t, filepath.Join(killed, name)); got != want || sum.Closed > 0 {
				t.Errorf("%s: %o, want %o; %d closed", name, got, want, sum.Closed)
			}
		}
	}
}

func TestOldStreamComesBackPrivate(t *testing.T) {
	m := snapshottest.NewMemStore()
	info := snapshot.Snapshot{Paths: [][]byte{[]byte("/shop.sql")}, Time: snapshot.Time{1_600_000_000, 0}}
	for date, want := range map[snapshot.Time]uint32{
		{1_600_000_060, 0}: 0o600,
		{1_500_000_000, 0}: 0o644, // a file that restic has read from a disk
	} {
		n := m.PutFile(t, "shop.sql", []byte("create role"))
		n.MTime = date
		o := Limit(info, Options{Target: t.TempDir()})
		restore(t, m, m.PutTree(t, n), "", o)
		if got := ownershipOf(t, filepath.Join(o.Target, "shop.sql")).mode; got != want {
			t.Errorf("dated %v: mode %o, want %o", date, got, want)
		}
	}
}
