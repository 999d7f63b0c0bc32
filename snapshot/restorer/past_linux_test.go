package restorer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// earlierOf returns a tree as an earlier snapshot, and counts in opened how often it is opened.
func earlierOf(m *snapshottest.MemStore, root seal.ChunkID, ended time.Time, opened *int) Earlier {
	open := func(context.Context) (State, error) {
		*opened++
		return State{Source: m.Source(), Root: root, Close: func() {}}, nil
	}
	return Earlier{Ended: ended, MayHold: func(string) bool { return true }, Open: open}
}

func pastOf(all ...Earlier) *Past {
	all = slices.Clone(all)
	return PastOfSnapshots(func(context.Context) []Earlier { return all })
}

// pastOfTrees returns the Past of trees that were all stored long ago.
func pastOfTrees(m *snapshottest.MemStore, roots ...seal.ChunkID) *Past {
	var all []Earlier
	for _, root := range roots {
		all = append(all, earlierOf(m, root, time.Unix(1, 0), new(int)))
	}
	return pastOf(all...)
}

// repositoryMarks make the folder repo a set.
func repositoryMarks() []string { return []string{"repo/HEAD", "repo/objects/pack", "repo/refs/main"} }

func inRepository(files map[string]string) map[string]string {
	files = maps.Clone(files)
	maps.DeleteFunc(files, func(name, _ string) bool { return !strings.HasPrefix(name, "repo/") })
	return files
}

// People work in a folder and in its mirror, with any dates, and any snapshot is restored into either. What goes
// is in that snapshot or an earlier one, and nothing stays behind unnamed. The repository has one state.
// In the folder itself nothing goes.
func TestOnlySavedContentIsReplaced(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 2))
	names := []string{"a", "sub/a", "sub/d", "repo/packed", "repo/refs/x", "repo/objects/1/a", "repo/objects/2/b"}
	var replaced, removed, kept int
	for story := range 40 {
		m, w := snapshottest.NewMemStore(), newWorkedFolder(t, random)
		for _, name := range repositoryMarks() {
			snapshottest.PutFile(t, filepath.Join(w.dir, name), "mark")
		}
		mirror := &workedFolder{t: t, random: random, dir: t.TempDir(), date: w.date, writes: 500_000}
		w.names, mirror.names = names, names
		var roots []seal.ChunkID
		var stored []map[string]string
		for night := range 6 {
			root, _ := w.backUp(m, "")
			files, _ := fileStates(t, w.dir)
			roots, stored = append(roots, root), append(stored, files)
			chosen, target := night, mirror
			if random.IntN(4) == 0 {
				chosen = random.IntN(night + 1)
				target = []*workedFolder{w, mirror}[random.IntN(2)]
			}
			if target == w {
				w.work(true)
				w.takeBack(stored[random.IntN(night+1)])
			}
			before, _ := fileStates(t, target.dir)
			o := Options{Target: target.dir, Check: Check, MadeHere: true, Past: pastOfTrees(m, roots[:chosen]...)}
			sum := restore(t, m, roots[chosen], w.dir, o)
			after, _ := fileStates(t, target.dir)
			counted := stored[:chosen+1]
			if target == w {
				counted = stored[chosen : chosen+1]
			}
			if err := judgeRestore(before, after, counted, sum); err != nil {
				t.Fatalf("story %d, night %d, snapshot %d: %v\nbefore %v\nafter  %v\nstored %v", story, night, chosen, err, before, after, stored)
			}
			replaced, removed, kept = replaced+int(sum.Files), removed+int(sum.Deleted), kept+int(sum.Kept)
			for range 4 {
				w.work(true)
			}
			if random.IntN(3) == 0 {
				mirror.work(true)
			}
		}
	}
	if replaced == 0 || removed == 0 || kept == 0 {
		t.Errorf("the stories have written %d files, removed %d and kept %d", replaced, removed, kept)
	}
}

// takeBack gives a file the content that it once had.
func (w *workedFolder) takeBack(files map[string]string) {
	if name := w.names[w.random.IntN(len(w.names))]; files[name] != "" {
		snapshottest.PutFile(w.t, filepath.Join(w.dir, name), files[name])
	}
}

// judgeRestore checks a restore of the last of some snapshots.
func judgeRestore(before, after map[string]string, stored []map[string]string, sum Summary) error {
	wanted, isAllSaved := stored[len(stored)-1], true
	for name, content := range before {
		isSaved := slices.ContainsFunc(stored, func(files map[string]string) bool { return files[name] == content })
		isAllSaved = isAllSaved && isSaved
		if after[name] != content && !isSaved {
			return fmt.Errorf("%s was in no snapshot, and is gone", name)
		}
		if after[name] == "" && !strings.HasPrefix(name, "repo/") {
			return fmt.Errorf("%s was removed outside the repository", name)
		}
	}
	for name, content := range wanted {
		if after[name] != content && sum.Kept == 0 {
			return fmt.Errorf("%s differs, and nothing is named", name)
		}
	}
	if isAllSaved && sum.Kept > 0 {
		return fmt.Errorf("everything was saved, but %v are kept", sum.KeptPaths)
	}
	if repo := inRepository(after); !maps.Equal(repo, inRepository(before)) && !maps.Equal(repo, inRepository(wanted)) {
		return errors.New("the repository mixes two states")
	}
	return nil
}

func TestSearchOfAYearIsShort(t *testing.T) {
	const nights = 365
	m, first := snapshottest.NewMemStore(), time.Now().Add(-400*24*time.Hour)
	dateOf := func(night int) time.Time { return first.Add(time.Duration(night) * 24 * time.Hour) }
	var roots []seal.ChunkID
	for night := range nights {
		var files []snapshot.Node
		for i := range 20 {
			n := m.PutFile(t, fmt.Sprintf("file%02d", i), fmt.Appendf(nil, "night %03d", night))
			n.MTime = snapshot.TimeOf(dateOf(night))
			files = append(files, n)
		}
		roots = append(roots, m.PutTree(t, files...))
	}
	for name, c := range map[string]struct {
		mirrored, mostOpened int
		clock                time.Duration // how far the dates of the backups are from those of the files
		edited               bool
	}{
		"up to date":    {mirrored: nights - 1},
		"last night":    {mirrored: nights - 2, mostOpened: 1},
		"last spring":   {mirrored: 100, mostOpened: 2},
		"a wrong clock": {mirrored: 100, mostOpened: 20, clock: 30 * 24 * time.Hour},
		"today's work":  {mirrored: nights - 2, mostOpened: newestSought, edited: true},
	} {
		o := Options{Target: t.TempDir(), Check: Check}
		restore(t, m, roots[c.mirrored], "", o)
		var wantKept int64
		for _, file := range snapshottest.ListDir(t, o.Target) {
			if c.edited {
				snapshottest.PutFile(t, filepath.Join(o.Target, file), "some work")
				wantKept++
			}
		}
		var opened int
		var earlier []Earlier
		for night, root := range roots[:nights-1] {
			earlier = append(earlier, earlierOf(m, root, dateOf(night).Add(time.Hour+c.clock), &opened))
		}
		o.Past = pastOf(earlier...)
		for _, o.DryRun = range []bool{true, false} { // the second pass knows the answers
			if sum := restore(t, m, roots[nights-1], "", o); sum.Kept != wantKept || opened > c.mostOpened {
				t.Errorf("%s: %d files are kept, and %d snapshots were opened", name, sum.Kept, opened)
			}
		}
	}
}

func TestSearchIsBounded(t *testing.T) {
	m, opened := snapshottest.NewMemStore(), 0
	o := Options{Target: t.TempDir(), Check: Check}
	var files []snapshot.Node
	for i := range 200 {
		name, date := fmt.Sprintf("file%03d", i), time.Unix(int64(1000*i), 0)
		files = append(files, m.PutFile(t, name, []byte("stored")))
		snapshottest.PutFile(t, filepath.Join(o.Target, name), "edited")
		must(t, os.Chtimes(filepath.Join(o.Target, name), date, date))
	}
	root := m.PutTree(t, files...)
	var earlier []Earlier
	for i := range 200 {
		earlier = append(earlier, earlierOf(m, root, time.Unix(int64(1000*i), 0), &opened))
	}
	o.Past = pastOf(earlier...)
	if sum := restore(t, m, root, "", o); sum.Kept != 200 || opened != mostStates {
		t.Errorf("%d files are kept, and %d snapshots were opened", sum.Kept, opened)
	}
}

// twoNights returns a mirror of one folder, and the options and the root that bring it to another. A content that
// begins with "->" makes a link.
func twoNights(t *testing.T, monday, tuesday map[string]string) (*snapshottest.MemStore, seal.ChunkID, string, Options) {
	m, w := snapshottest.NewMemStore(), &workedFolder{t: t, dir: filepath.Join(t.TempDir(), "source")}
	backUp := func(files map[string]string, target string) (seal.ChunkID, Options) {
		must(t, os.RemoveAll(w.dir))
		for name, content := range files {
			path := filepath.Join(w.dir, name)
			snapshottest.PutFile(t, path, content)
			if to, isLink := strings.CutPrefix(content, "->"); isLink {
				must(t, errors.Join(os.Remove(path), os.Symlink(to, path)))
			}
		}
		return w.backUp(m, target)
	}
	root, o := backUp(monday, t.TempDir())
	restore(t, m, root, w.dir, o)
	root, o = backUp(tuesday, o.Target)
	return m, root, w.dir, o
}

func TestMirrorFollowsLinksAndNewFolders(t *testing.T) {
	m, root, dir, o := twoNights(t,
		map[string]string{"current": "->v1", "notes": "one file", "conf": "->elsewhere"},
		map[string]string{"current": "->v2", "notes/first": "a folder", "conf": "a file"})
	sum := restore(t, m, root, dir, o)
	want, _ := fileStates(t, dir)
	got, _ := fileStates(t, o.Target)
	if to, _ := os.Readlink(filepath.Join(o.Target, "current")); to != "v2" || sum.Kept > 0 || !maps.Equal(got, want) {
		t.Errorf("the link leads to %q, and the mirror has %v; kept %v", to, got, sum.KeptPaths)
	}
}

func TestEarlierFileThatIsEditedMeanwhileStays(t *testing.T) {
	m, root, dir, o := twoNights(t, map[string]string{"prices": "monday"}, map[string]string{"prices": "friday"})
	path := filepath.Join(o.Target, "prices")
	o.Progress = func(e snapshot.Event) {
		if e.Action == snapshot.Started {
			snapshottest.PutFile(t, path, "new work")
		}
	}
	sum, err := (&Restorer{Source: m.Source(), Options: o}).Restore(t.Context(), root, dir)
	if err != nil || sum.Failed != 1 {
		t.Errorf("%+v, %v", sum, err)
	}
	snapshottest.WantFile(t, path, "new work")
}

func TestSavedJournalIsNotSetAside(t *testing.T) {
	m, root, dir, o := twoNights(t,
		map[string]string{"db": snapshottest.DatabasePage("old"), "db-wal": snapshottest.WalStart + "old"},
		map[string]string{"db": snapshottest.DatabasePage("new")})
	wal := filepath.Join(o.Target, "db-wal")
	snapshottest.PutFile(t, wal, snapshottest.WalStart+"a sale")
	if sum := restore(t, m, root, dir, o); sum.Kept == 0 {
		t.Fatal("a database with a new transaction was replaced")
	}
	snapshottest.PutFile(t, wal, snapshottest.WalStart+"old")
	restore(t, m, root, dir, o)
	snapshottest.WantFile(t, filepath.Join(o.Target, "db"), snapshottest.DatabasePage("new"))
	if names := snapshottest.ListDir(t, o.Target); len(names) != 1 {
		t.Errorf("the mirror has %q", names)
	}
}

// git gc has packed the objects, and the pack is left out.
func TestSetKeepsObjectsOfGit(t *testing.T) {
	loose := "objects/ab/" + strings.Repeat("c", 38)
	oldPack := "objects/pack/pack-" + strings.Repeat("d", 40) + ".pack"
	monday := map[string]string{"HEAD": "main", "refs/tag": "1", "refs/old": "1", loose: "1", oldPack: "1"}
	tuesday := map[string]string{"HEAD": "main", "refs/tag": "2", "objects/info/packs": "2"}
	m, root, dir, o := twoNights(t, monday, tuesday)
	sum := restore(t, m, root, dir, o)
	got, _ := fileStates(t, o.Target)
	if got[loose] != "1" || got[oldPack] != "1" {
		t.Errorf("objects are gone: the mirror has %v", got)
	}
	if got["refs/tag"] != "2" || got["refs/old"] != "" || sum.KeptSet {
		t.Errorf("the references are not updated: the mirror has %v; kept %v", got, sum.KeptPaths)
	}
}

func TestSetLosesOnlyWhatDeleteWould(t *testing.T) {
	monday := map[string]string{"HEAD": "main", "objects/pack": "1", "refs/tag": "1", "refs/old/branch": "1"}
	tuesday := map[string]string{"HEAD": "main", "objects/pack": "2", "refs/tag": "1"}
	for name, c := range map[string]struct {
		prepare        func(o *Options, source string)
		updated, stale bool
	}{
		"plain":        {func(*Options, string) {}, true, false},
		"a dry run":    {func(o *Options, _ string) { o.DryRun = true }, false, true},
		"after a loss": {func(o *Options, _ string) { o.KeepOlder = true }, false, true},
		"after a yes":  {func(o *Options, _ string) { o.Overwrite, o.WholeSets = IfChanged, true }, true, false},
		"excluded":     {func(o *Options, _ string) { o.Exclude = snapshottest.Matcher(t, "branch") }, true, true},
		"unread":       {func(o *Options, source string) { o.Unread = []string{source + "/refs/old"} }, true, true},
		"partial":      {func(o *Options, _ string) { o.of = &snapshot.Snapshot{Partial: true} }, false, true},
		"a new file":   {func(o *Options, _ string) { snapshottest.PutFile(t, o.Target+"/refs/mine", "3") }, false, true},
		"an old object": {func(o *Options, _ string) {
			snapshottest.PutFile(t, o.Target+"/objects/ab/"+strings.Repeat("c", 38), "3")
		}, true, false},
		"a new folder": {func(o *Options, _ string) { must(t, os.Mkdir(o.Target+"/branches", 0o700)) }, true, false},
	} {
		m, root, dir, o := twoNights(t, monday, tuesday)
		c.prepare(&o, dir)
		sum := restore(t, m, root, dir, o)
		got, _ := fileStates(t, o.Target)
		updated, stale := got["objects/pack"] == "2", got["refs/old/branch"] != ""
		mustBeNamed := !c.updated && !o.DryRun
		if updated != c.updated || stale != c.stale || sum.KeptSet != mustBeNamed {
			t.Errorf("%s: the mirror has %v; kept %v", name, got, sum.KeptPaths)
		}
	}
}
