package restorer

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// jail is a target beside which nothing may change.
type jail struct {
	t              *testing.T
	outside, inner string
	before         map[string]string
}

func newJail(t *testing.T) *jail {
	t.Helper()
	dir := t.TempDir()
	j := &jail{t: t, outside: filepath.Join(dir, "outside"), inner: filepath.Join(dir, "outside/target")}
	snapshottest.PutFile(t, j.outside+"/victim", "victim")
	snapshottest.PutFile(t, j.outside+"/dir/victim", "victim")
	if err := os.Mkdir(j.inner, 0o755); err != nil {
		t.Fatal(err)
	}
	j.before = j.state()
	return j
}

// state is everything around the target.
func (j *jail) state() map[string]string {
	return snapshottest.Describe(j.t, j.outside, "/target")
}

// restore restores whatever comes and checks that nothing got out.
func (j *jail) restore(m *snapshottest.MemStore, root seal.ChunkID, o Options) (Summary, error) {
	j.t.Helper()
	o.Target = j.inner
	r := Restorer{Source: m.Source(), Options: o}
	sum, err := r.Restore(j.t.Context(), root, "")
	snapshottest.Compare(j.t, j.before, j.state())
	return sum, err
}

// Names that lead elsewhere are refused with the directory that holds them.
func TestHostileNames(t *testing.T) {
	for _, name := range []string{"..", ".", "../victim", "/etc/victim", "a/../../victim", "dir/victim", "", "x\x00y"} {
		j := newJail(t)
		m := snapshottest.NewMemStore()
		n := m.PutFile(t, name, []byte("owned"))
		inner := m.RawTree(t, snapshottest.NodesObject(1, []snapshot.Node{n}))
		root := m.PutTree(t, m.PutFile(t, "good", []byte("good")), snapshot.Node{Name: []byte("z"), Type: snapshot.Dir, Tree: inner, Mode: 0o755})
		sum, err := j.restore(m, root, Options{})
		if err != nil || sum.Failed != 1 || !errors.Is(sum.Failures[0].Err, snapshot.ErrTree) {
			t.Errorf("%q: %+v %v", name, sum, err)
		}
		snapshottest.WantFile(t, j.inner+"/good", "good")
		if _, err := j.restore(m, inner, Options{}); !errors.Is(err, snapshot.ErrTree) {
			t.Errorf("%q as the root: %v", name, err)
		}
	}
}

// A link and a directory of the same name cannot both be in a snapshot; in two
// snapshots, one after the other, they can.
func TestHostileSymlinks(t *testing.T) {
	m := snapshottest.NewMemStore()
	link := func(target string) snapshot.Node {
		return snapshot.Node{Name: []byte("x"), Type: snapshot.Symlink, Mode: 0o777, Target: []byte(target)}
	}
	victim := m.PutFile(t, "victim", []byte("owned"))
	dir := snapshot.Node{Name: []byte("x"), Type: snapshot.Dir, Mode: 0o777, MTime: snapshot.Time{1, 1}, Tree: m.PutTree(t, victim)}
	both := m.RawTree(t, snapshottest.NodesObject(1, []snapshot.Node{link(".."), dir}))
	j := newJail(t)
	if _, err := j.restore(m, both, Options{}); !errors.Is(err, snapshot.ErrTree) {
		t.Error(err)
	}
	for _, target := range []string{"..", "../dir", "/", "../../outside", "./.././dir", "dir/../.."} {
		for _, o := range []Overwrite{IfChanged, Always, Never} {
			j := newJail(t)
			if target == "/" {
				target = j.outside
			}
			if sum, err := j.restore(m, m.PutTree(t, link(target)), Options{}); err != nil || sum.Failed != 0 {
				t.Fatal(sum, err)
			}
			sum, err := j.restore(m, m.PutTree(t, dir), Options{Overwrite: o})
			if err != nil || (sum.Failed == 0) != (o == Always) {
				t.Errorf("%s %s: %+v %v", target, o, sum, err)
			}
		}
	}
}

// Links that are in the target already are replaced or left, never followed.
func TestHostileTarget(t *testing.T) {
	m := snapshottest.NewMemStore()
	file := m.PutFile(t, "victim", []byte("owned"))
	file.Mode, file.UID, file.GID, file.MTime = 0o777, 1234, 1234, snapshot.Time{5, 5}
	file.Xattrs = []snapshot.Xattr{{Name: []byte("user.owned"), Value: []byte("1")}}
	fifo := snapshot.Node{Name: []byte("victim"), Type: snapshot.Fifo, Mode: 0o777, UID: 1234}
	link := snapshot.Node{Name: []byte("victim"), Type: snapshot.Symlink, Mode: 0o777, Target: []byte("x"), UID: 1234}
	dir := snapshot.Node{Name: []byte("victim"), Type: snapshot.Dir, Mode: 0o777, UID: 1234, Tree: m.PutTree(t, file)}
	for _, n := range []snapshot.Node{file, fifo, link, dir} {
		for _, o := range []Overwrite{IfChanged, Always, Never} {
			for _, to := range []string{"../victim", "../dir", "../gone"} {
				j := newJail(t)
				if err := os.Symlink(to, j.inner+"/victim"); err != nil {
					t.Fatal(err)
				}
				if _, err := j.restore(m, m.PutTree(t, n), Options{Overwrite: o, Verify: true, Check: Check}); err != nil {
					t.Errorf("%s %s over a link to %s: %v", n.Type, o, to, err)
				}
				if _, err := os.Lstat(j.outside + "/gone"); err == nil {
					t.Errorf("%s %s wrote through a link to %s", n.Type, o, to)
				}
			}
		}
	}
}

// Names of one file that are not: other content under the same pair of numbers.
func TestHostileLinks(t *testing.T) {
	m := snapshottest.NewMemStore()
	a, b, c := m.PutFile(t, "a", []byte("a")), m.PutFile(t, "b", []byte("bb")), m.PutFile(t, "c", []byte("a"))
	a.Link, b.Link, c.Link = [2]int64{1, 1}, [2]int64{1, 1}, [2]int64{1, 1}
	s := snapshot.Node{Name: []byte("s"), Type: snapshot.Symlink, Mode: 0o777, Target: []byte("/etc/passwd"), Link: [2]int64{1, 1}}
	j := newJail(t)
	if sum, err := j.restore(m, m.PutTree(t, a, b, c, s), Options{}); err != nil || sum.Failed != 0 {
		t.Errorf("%+v %v", sum, err)
	}
	snapshottest.WantFile(t, j.inner+"/a", "a")
	snapshottest.WantFile(t, j.inner+"/b", "bb")
	one, _ := os.Stat(j.inner + "/a")
	two, _ := os.Stat(j.inner + "/c")
	if !os.SameFile(one, two) {
		t.Error("two names of one file became two files")
	}
}

// A directory that is said to be ever so deep ends.
func TestHostileDepth(t *testing.T) {
	m := snapshottest.NewMemStore()
	tree := m.PutTree(t)
	for range snapshot.MaxDepth + 5 {
		tree = m.PutTree(t, snapshot.Node{Name: []byte("d"), Type: snapshot.Dir, Mode: 0o755, Tree: tree})
	}
	err := snapshot.Walk(t.Context(), m.Source(), tree, "", func(string, *snapshot.Node) error { return nil })
	if !errors.Is(err, snapshot.ErrTree) {
		t.Errorf("walk: %v", err)
	}
	r := Restorer{Source: m.Source(), Options: Options{Target: t.TempDir(), DryRun: true}}
	if sum, err := r.Restore(t.Context(), tree, ""); err != nil || sum.Failed != 1 {
		t.Errorf("restore: %+v %v", sum, err)
	}
	if err := snapshot.Tar(t.Context(), m.Source(), tree, "", new(strings.Builder)); !errors.Is(err, snapshot.ErrTree) {
		t.Errorf("tar: %v", err)
	}
	if _, err := snapshot.Find(t.Context(), m.Source(), tree, strings.Repeat("d/", snapshot.MaxDepth+2)); !errors.Is(err, snapshot.ErrNotFound) {
		t.Errorf("find: %v", err)
	}
}

// A file that is said to be ever so large takes no room.
func TestHostileSize(t *testing.T) {
	m := snapshottest.NewMemStore()
	huge := snapshot.Node{Name: []byte("huge"), Type: snapshot.File, Mode: 0o600, Size: 1<<63 - 1}
	root := m.PutTree(t, huge, m.PutFile(t, "ok", []byte("ok")))
	j := newJail(t)
	if sum, err := j.restore(m, root, Options{}); err != nil || sum.Files < 1 {
		t.Errorf("%+v %v", sum, err)
	}
	snapshottest.WantFile(t, j.inner+"/ok", "ok")
}

// FuzzRestore feeds tree objects of any form to a restore, above a victim.
func FuzzRestore(f *testing.F) {
	f.Add("a", "..", "../victim", byte(0))
	f.Add("x", "x", "/etc", byte(1))
	f.Add("link", "..", "link/victim", byte(2))
	f.Add("\xff", "a\\b", ".", byte(3))
	f.Fuzz(func(t *testing.T, name, inner, target string, kind byte) {
		m := snapshottest.NewMemStore()
		types := []snapshot.Type{snapshot.File, snapshot.Dir, snapshot.Symlink, snapshot.Fifo, snapshot.Socket, "", "door"}
		n := snapshot.Node{Name: []byte(name), Type: types[int(kind)%len(types)], Mode: int64(kind) & 0o777}
		switch n.Type {
		case snapshot.Dir:
			n.Tree = m.RawTree(t, snapshottest.NodesObject(1, []snapshot.Node{m.PutFile(t, inner, []byte("owned"))}))
		case snapshot.Symlink:
			n.Target = []byte(target)
		case snapshot.File:
			n = m.PutFile(t, name, []byte(target))
		}
		j := newJail(t)
		snapshottest.UnlockAtEnd(t, j.inner)
		if target != "" && !strings.ContainsAny(inner, "/\x00") && inner != "" {
			os.Symlink(target, filepath.Join(j.inner, inner))
		}
		j.before = j.state()
		root := m.RawTree(t, snapshottest.NodesObject(1, []snapshot.Node{n}))
		for _, o := range []Overwrite{IfChanged, Always} {
			if _, err := j.restore(m, root, Options{Overwrite: o}); err != nil && !errors.Is(err, snapshot.ErrTree) {
				t.Log(fmt.Sprintf("%q %q %q: %v", name, inner, target, err))
			}
		}
	})
}
