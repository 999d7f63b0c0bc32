package restorer

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/snapshottest"
)

// A program goes on while its files are restored. What it makes, or saves, before the restore comes
// to that file stays where nothing is replaced, or nothing newer, and is listed.
func TestMadeDuringTheRestore(t *testing.T) {
	m := snapshottest.NewMemStore()
	m.ChunkSize = 1 << 20
	small, large := m.PutFile(t, "file", []byte("backup")), m.PutFile(t, "file", bytes.Repeat([]byte("backup"), partSize/6+1))
	small.MTime, large.MTime = snapshot.Time{1_600_000_000, 0}, snapshot.Time{1_600_000_000, 0}
	for _, n := range []snapshot.Node{small, large} {
		root := m.PutTree(t, n)
		for when, stays := range map[Overwrite]bool{IfChanged: false, Always: false, Never: true, IfNewer: true, IfOutdated: true} {
			if n.Size >= partSize && when != Never {
				continue // its part goes as well, in one case as in all
			}
			o := Options{Target: t.TempDir(), Overwrite: when, Check: Check}
			path := filepath.Join(o.Target, "file")
			o.Progress = func(e snapshot.Event) {
				if e.Action == snapshot.Started {
					snapshottest.PutFile(t, path, "order 4711")
				}
			}
			r := Restorer{Source: m.Source(), Options: o}
			sum, err := r.Restore(t.Context(), root, "")
			if !stays {
				if err != nil || sum.Failed != 0 || sum.Files != 1 {
					t.Errorf("%v: %+v %v", when, sum, err)
				}
				continue
			}
			if err != nil || sum.Failed != 1 || !errors.Is(sum.Failures[0].Err, snapshot.ErrInTheWay) {
				t.Errorf("%v: %+v %v", when, sum, err)
			}
			snapshottest.WantFile(t, path, "order 4711")
			if names := strings.Join(snapshottest.ListDir(t, o.Target), " "); names != "file" {
				t.Errorf("%v: left are %s", when, names)
			}
		}
	}
}

// A file that seemed the same is changed while it waits for a worker. With the snapshot's time it
// would pass for restored in every later run.
func TestChangedAfterItSeemedTheSame(t *testing.T) {
	m := snapshottest.NewMemStore()
	n := m.PutFile(t, "db", []byte("monday"))
	o := Options{Target: t.TempDir()}
	restore(t, m, m.PutTree(t, n), "", o)
	in, err := filesys.OpenFolder(o.Target)
	must(t, err)
	defer in.Release()
	run := newRestoring(m.Source(), o)
	j := restoreJob{dir: &place{run: run, folder: in, disk: &disk{folder: in}}, node: n, spot: spot{name: "db", found: true}, keep: true}
	if !run.isSame(&j) {
		t.Fatal("the restored file differs")
	}
	snapshottest.PutFile(t, filepath.Join(o.Target, "db"), "friday")
	if run.isSame(&j) {
		t.Error("the changed file is taken for the snapshot's")
	}
}

// A backup may hold the name that an earlier restore gave to another of its files.
func TestOtherNameIsInTheSnapshot(t *testing.T) {
	for _, letter := range []string{"n", "|"} { // the other name comes after its file, or before
		m := snapshottest.NewMemStore()
		long := strings.Repeat(letter, 300)
		nodes := []snapshot.Node{m.PutFile(t, long, []byte("long")), m.PutFile(t, otherName(long), []byte("short"))}
		slices.SortFunc(nodes, func(a, b snapshot.Node) int { return bytes.Compare(a.Name, b.Name) })
		r := Restorer{Source: m.Source(), Options: Options{Target: t.TempDir(), Workers: 1}}
		for run := range 2 {
			sum, err := r.Restore(t.Context(), m.PutTree(t, nodes...), "")
			must(t, err)
			found := map[string]bool{}
			for _, name := range snapshottest.ListDir(t, r.Options.Target) {
				p, err := os.ReadFile(filepath.Join(r.Options.Target, name))
				must(t, err)
				found[string(p)] = true
			}
			if !found["short"] || !found["long"] && sum.Failed != 1 {
				t.Errorf("%s, run %d: the target has %v, and %d failed", letter, run, found, sum.Failed)
			}
		}
	}
}

func TestOtherNameIsAFirstFile(t *testing.T) {
	m := snapshottest.NewMemStore()
	long := strings.Repeat("n", 300)
	root := m.PutTree(t, m.PutFile(t, long, []byte("long")), m.PutFile(t, otherName(long), []byte("short")))
	o := Options{Target: t.TempDir(), Early: NewEarly()}
	earlyPass(t, m, root, o, "*~*")
	sum, err := (&Restorer{Source: m.Source(), Options: o}).Restore(t.Context(), root, "")
	if err != nil || sum.Failed != 1 || sum.Failures[0].Path != "/"+long {
		t.Errorf("%+v %v", sum, err)
	}
	snapshottest.WantFile(t, filepath.Join(o.Target, otherName(long)), "short")
}
