package archiver

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// putOld writes a file that was last changed long ago, and holds its own first name.
func putOld(t *testing.T, path string) {
	snapshottest.PutFile(t, path, path)
	must(t, os.Chtimes(path, time.Time{}, time.Unix(1e9, 1)))
}

// storedFiles returns the paths of a snapshot's files by their content.
func storedFiles(t *testing.T, m *snapshottest.MemStore, root seal.ChunkID) map[string][]string {
	all := map[string][]string{}
	for _, path := range snapshottest.Paths(t, m, root, "/") {
		if snapshottest.Find(t, m, root, path).Type == snapshot.File {
			var text bytes.Buffer
			must(t, snapshot.Dump(t.Context(), m.Source(), root, path, &text))
			all[text.String()] = append(all[text.String()], path)
		}
	}
	return all
}

// when has the first pass do something as it comes to a path.
func when(path string, do func()) []func(string, *snapshot.Node) bool {
	return inEachPass(path, func(pass int) {
		if pass == 1 {
			do()
		}
	})
}

// inEachPass has the walk do something whenever it comes to a path.
func inEachPass(path string, do func(pass int)) []func(string, *snapshot.Node) bool {
	pass := 0
	return []func(string, *snapshot.Node) bool{func(at string, _ *snapshot.Node) bool {
		if at == path {
			pass++
			do(pass)
		}
		return false
	}}
}

// Files are moved and removed at random moments of the walk. Each that still exists is in the snapshot, and only removed
// ones are said to have vanished.
func TestAFileThatIsMovedOnceIsInTheSnapshot(t *testing.T) {
	for seed := range uint64(40) {
		random, dir := rand.New(rand.NewPCG(seed, 0)), t.TempDir()
		folders := []string{".Archive/cur", "cur", "cur/deep", "new", "tmp"}
		var waiting []string
		for i := range 30 {
			waiting = append(waiting, filepath.Join(dir, folders[i%len(folders)], fmt.Sprint(random.IntN(100), "-", i)))
			putOld(t, waiting[i])
		}
		random.Shuffle(len(waiting), func(i, j int) { waiting[i], waiting[j] = waiting[j], waiting[i] })
		all, removed := slices.Clone(waiting), map[string]bool{}
		var a Archiver
		disturb := func(string, *snapshot.Node) bool {
			if len(waiting) == 0 || random.IntN(3) == 0 {
				return false
			}
			from := waiting[0]
			if waiting = waiting[1:]; random.IntN(5) == 0 {
				removed[from] = true
				must(t, os.Remove(from))
				return false
			}
			to := filepath.Join(dir, folders[random.IntN(len(folders))], []string{"", "", "made"}[random.IntN(3)])
			must(t, os.MkdirAll(to, 0o700))
			must(t, os.Rename(from, filepath.Join(to, fmt.Sprint(random.IntN(100), "-", filepath.Base(from), ",S"))))
			return false
		}
		m := snapshottest.NewMemStore()
		a = Archiver{Sink: m, Options: Options{Excludes: []func(string, *snapshot.Node) bool{func(path string, n *snapshot.Node) bool {
			walk := a.run.Load().root
			walk.mu.Lock()
			ended := walk.id != seal.ChunkID{}
			walk.mu.Unlock()
			return !ended && disturb(path, n)
		}}}}
		root, stats, _, err := a.Paths(t.Context(), []string{dir})
		must(t, err)
		stored := storedFiles(t, m, root)
		for _, first := range all {
			if !removed[first] && stored[first] == nil {
				t.Errorf("seed %d: %s is missing", seed, first)
			}
		}
		for _, path := range a.Notes().Vanished {
			if !removed[string(path)] {
				t.Errorf("seed %d: %s is said to have vanished", seed, path)
			}
		}
		files := len(slices.Concat(slices.Collect(maps.Values(stored))...))
		if stats.Unread > 0 || stats.Files != int64(files) || stats.Vanished != int64(len(a.Notes().Vanished)) {
			t.Errorf("seed %d: %d files are stored: %+v", seed, files, stats)
		}
	}
}

func TestWhatTheSecondPassTakes(t *testing.T) {
	for name, c := range map[string]struct {
		renames  []string // pairs, once the folder a is stored
		rewrite  string
		want     string
		vanished int64
	}{
		"a stored file is not taken twice":    {renames: []string{"a/db", "a/db2"}, want: "a/db2 m/x z/y"},
		"nor is a stored folder":              {renames: []string{"a", "b"}, want: "b/db m/x z/y"},
		"nor one that has changed":            {renames: []string{"a/db", "a/db2"}, rewrite: "a/db2", want: "a/db2 m/x z/y"},
		"a folder that the walk would miss":   {renames: []string{"z", "a/z"}, want: "a/db a/z/y m/x"},
		"a file that loses its excluded name": {renames: []string{"a/load.part", "a/load"}, want: "a/db a/load m/x z/y"},
		"no excluded name":                    {renames: []string{"z/y", "a/y.part"}, want: "a/db m/x"},
		"no journal of a stored database":     {rewrite: "a/db-wal", want: "a/db m/x z/y"},
		"a folder that has left is named":     {renames: []string{"z", "../outside"}, want: "a/db m/x", vanished: 1},
	} {
		t.Run(name, func(t *testing.T) {
			dir, m, read := filepath.Join(t.TempDir(), "source"), snapshottest.NewMemStore(), make(chan struct{})
			for _, file := range []string{"a/db", "a/load.part", "m/x", "z/y"} {
				putOld(t, filepath.Join(dir, file))
			}
			must(t, os.Chtimes(dir+"/z", time.Time{}, time.Unix(1e9, 1)))
			o := Options{Exclude: snapshottest.Matcher(t, "*.part"), Progress: func(e snapshot.Event) {
				if e.Path == dir+"/a/db" && e.Action == snapshot.Done {
					close(read)
				}
			}}
			o.Excludes = when(dir+"/m", func() {
				<-read
				snapshottest.PutFile(t, dir+"/m/x", "a change that the first pass meets")
				for pair := range slices.Chunk(c.renames, 2) {
					must(t, os.Rename(filepath.Join(dir, pair[0]), filepath.Join(dir, pair[1])))
				}
				if c.rewrite != "" {
					snapshottest.PutFile(t, filepath.Join(dir, c.rewrite), snapshottest.WalStart+"later")
				}
			})
			root, stats, listed := troubled(t, m, o, dir)
			stored := slices.Sorted(slices.Values(slices.Concat(slices.Collect(maps.Values(storedFiles(t, m, root)))...)))
			if got := strings.ReplaceAll(strings.Join(stored, " "), dir+"/", ""); got != c.want || stats.Vanished != c.vanished || len(listed) > 0 {
				t.Errorf("stored %q, want %q; %+v", got, c.want, stats)
			}
		})
	}
}

// The folder has several parts, and the tree is the one that a later backup makes of the same files.
func TestNewNamesJoinALargeFolder(t *testing.T) {
	dir, m := t.TempDir(), snapshottest.NewMemStore()
	for i := range 3 * snapshot.PartNodes {
		putOld(t, fmt.Sprintf("%s/cur/%04d", dir, 2*i))
	}
	putOld(t, dir+"/new/mail")
	root, _, _ := troubled(t, m, Options{Excludes: when(dir+"/new", func() {
		for _, name := range []string{"!first", "0777", "last"} {
			putOld(t, dir+"/cur/"+name)
		}
		must(t, os.Remove(dir+"/new/mail"))
	})}, dir)
	later, _ := archive(t, m, Options{}, dir)
	if snapshottest.Find(t, m, root, dir+"/cur").Tree != snapshottest.Find(t, m, later, dir+"/cur").Tree {
		t.Error("the trees differ")
	}
}

func TestSpoolReturnsWhatItWasGivenOrSaysWhyNot(t *testing.T) {
	for dir, works := range map[string]bool{t.TempDir(): true, t.TempDir() + "/missing": false} {
		s := spool{dir: dir}
		var places []spooled
		var all []byte
		for i := range 7 {
			piece := bytes.Repeat([]byte{byte(i)}, spoolMemory/3)
			places, all = append(places, s.add(piece)), append(all, piece...)
		}
		if (s.failure() == nil) != works {
			t.Fatalf("%s: %v", dir, s.failure())
		}
		if works {
			if left := snapshottest.ListDir(t, dir); len(left) > 0 {
				t.Errorf("the folder has %q", left)
			}
			for i, at := range places {
				if p, err := s.get(at); err != nil || !bytes.Equal(p, all[at.At:][:at.Size]) || p[0] != byte(i) {
					t.Errorf("piece %d: %v", i, err)
				}
			}
		}
		s.close()
	}
}

func TestSpoolWritesNoNameInTheClear(t *testing.T) {
	s, name := spool{dir: t.TempDir()}, []byte("dismissal.odt")
	defer s.close()
	s.add(bytes.Repeat(name, spoolMemory/len(name)))
	s.add(name)
	onDisk := make([]byte, s.written)
	_, err := s.file.ReadAt(onDisk, 0)
	if err != nil || len(onDisk) == 0 || bytes.Contains(onDisk, name) {
		t.Errorf("the file of %d bytes shows the name, or cannot be read: %v", len(onDisk), err)
	}
}

func TestALogThatHasFailedGivesItsRoomBack(t *testing.T) {
	l, piece := newWalkLog(t.TempDir()), make([]byte, spoolMemory)
	l.spool.add(piece)
	l.spool.add(piece)
	inMemory := spooled{At: l.spool.written, Size: 1}
	must(t, l.spool.file.Close())
	l.add(loggedFolder{})
	if l.failure() == nil || l.spool.file != nil {
		t.Errorf("it has its file still: %v", l.failure())
	}
	if l.open(inMemory, nil); l.readError == nil { // a merge reads the log while it adds to it
		t.Error("it can still be read")
	}
}
