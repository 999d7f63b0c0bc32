package snapshot

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
)

// awaitStamp returns when new files get a stamp that lies more than a margin after the moment of the call.
func awaitStamp(t *testing.T, margin time.Duration) {
	probe, until := t.TempDir()+"/probe", time.Now().Add(margin)
	for again := time.Tick(time.Millisecond); ; <-again {
		putFile(t, probe, "x")
		if info, err := os.Stat(probe); err != nil || info.ModTime().After(until) {
			return
		}
	}
}

// midBackup is a source with the folder a, which is stored when the change begins, and z, which is not listed yet.
type midBackup struct {
	*testing.T
	dir string
}

func (b midBackup) write(name string) {
	putFile(b.T, filepath.Join(b.dir, "tmp"), "new")
	b.move("tmp", name)
}

func (b midBackup) move(from, to string) {
	must(b.T, os.MkdirAll(filepath.Dir(filepath.Join(b.dir, to)), 0o700))
	must(b.T, os.Rename(filepath.Join(b.dir, from), filepath.Join(b.dir, to)))
}

// run returns each stored file as NAME=FIRST NAME, and the folders that are named as mixed.
func (b midBackup) run(change func(midBackup)) (files, mixed string) {
	m, read := newMemStore(), make(chan bool, 100)
	a := Archiver{Sink: m, Options: ArchiveOptions{Stored: func(string, *Node) { read <- true }}}
	a.Options.Excludes = when(b.dir+"/m", func() {
		<-read
		<-read
		awaitStamp(b.T, 0)
		change(b)
	})
	root, stats, _, err := a.Paths(b.Context(), []string{b.dir})
	must(b.T, err)
	var all []string
	for content, names := range storedFiles(b.T, m, root) {
		for _, name := range names {
			all = append(all, name+"="+content)
		}
	}
	if slices.Sort(all); stats.Files != int64(len(all)) || stats.Unread > 0 {
		b.Errorf("%d files are stored: %+v", len(all), stats)
	}
	short := func(all []string) string { return strings.ReplaceAll(strings.Join(all, " "), b.dir+"/", "") }
	return short(all), short(texts(a.Notes().Mixed))
}

func TestLaterFilesStayOutAndMovedOnesComeIn(t *testing.T) {
	const unchanged = "a/1=a/1 a/2=a/2 z/x=z/x"
	cases := map[string]struct {
		change       func(b midBackup)
		files, mixed string
	}{
		"a later state of a database": {func(b midBackup) { b.write("a/3"); b.write("a/1"); b.write("a/sub/deep/4") }, unchanged, ""},
		"logs are rotated":            {func(b midBackup) { b.move("a/1", "a/2"); b.write("a/1") }, unchanged, ""},
		"moved in":                    {func(b midBackup) { b.move("z/x", "a/x"); b.write("a/3") }, "a/1=a/1 a/2=a/2 a/x=z/x", ""},
		"moved into a new folder":     {func(b midBackup) { b.move("z/x", "a/sub/deep/x") }, "a/1=a/1 a/2=a/2 a/sub/deep/x=z/x", ""},
		"moved onto a stored name":    {func(b midBackup) { b.move("z/x", "a/1") }, "a/1=z/x a/2=a/2", ""},
		"the stored file makes way":   {func(b midBackup) { b.move("a/1", "a/3"); b.move("z/x", "a/1") }, "a/1=z/x a/2=a/2 a/3=a/1", ""},
		"and replaces the next":       {func(b midBackup) { b.move("a/1", "a/2"); b.move("z/x", "a/1") }, "a/1=z/x a/2=a/1", ""},
		"linked and unlinked": {func(b midBackup) {
			must(b.T, os.Link(b.dir+"/z/x", b.dir+"/a/x"))
			must(b.T, os.Remove(b.dir+"/z/x"))
		}, "a/1=a/1 a/2=a/2 a/x=z/x", ""},
		"moved from another disk": {func(b midBackup) {
			putOld(b.T, b.dir+"/a/x")
			must(b.T, os.Remove(b.dir+"/z/x"))
		}, "a/1=a/1 a/2=a/2 a/x=a/x", "a"},
	}
	dirs := map[string]string{}
	for name := range cases {
		dirs[name] = t.TempDir()
		needLocalDisk(t, dirs[name])
		must(t, os.Mkdir(dirs[name]+"/m", 0o700))
		for _, file := range []string{"a/1", "a/2", "z/x"} {
			putOld(t, filepath.Join(dirs[name], file))
		}
	}
	awaitStamp(t, fineStamp)
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			if files, mixed := (midBackup{t, dirs[name]}).run(c.change); files != c.files || mixed != c.mixed {
				t.Errorf("stored %q, want %q; mixed %q, want %q", files, c.files, mixed, c.mixed)
			}
		})
	}
}

// An editor moves the file away while it saves. Its folder is listed just before that, or just after.
func TestAFileThatAnEditorWritesAnewIsTaken(t *testing.T) {
	for listed, mixed := range map[string]int{"text": 0, "text~": 1} {
		dir, m := t.TempDir(), newMemStore()
		putOld(t, dir+"/a/first")
		putOld(t, dir+"/a/"+listed)
		putOld(t, dir+"/z")
		a := Archiver{Sink: m, Options: ArchiveOptions{Excludes: slices.Concat(
			when(dir+"/a/first", func() { must(t, os.Remove(dir+"/a/"+listed)) }),
			when(dir+"/z", func() { awaitStamp(t, 0); putFile(t, dir+"/a/text", "edited") }),
		)}}
		root, _, _, err := a.Paths(t.Context(), []string{dir})
		if err != nil || storedFiles(t, m, root)["edited"] == nil || len(a.Notes().Mixed) != mixed {
			t.Errorf("%s was listed: %q, mixed %q, %v", listed, storedFiles(t, m, root), a.Notes().Mixed, err)
		}
	}
}

// The invariant, on a real disk: each file that was there at the start and still exists is in the snapshot. A folder
// that has only gained new files is stored without them, or is named.
func TestNoFileOfTheStartIsLeftOutAsLater(t *testing.T) {
	effort.Slow(t)
	for seed := range uint64(60) {
		random, dir, m := rand.New(rand.NewPCG(seed, 1)), t.TempDir(), newMemStore()
		needLocalDisk(t, dir)
		folders, at := []string{"b", "c", "c/deep", "d", "e"}, map[string]string{} // first names, by path
		for i := range 20 {
			path := filepath.Join(dir, folders[i%len(folders)], fmt.Sprint("old", i))
			putFile(t, path, path)
			at[path] = path
		}
		putFile(t, dir+"/a-resting/table", "table")
		waiting := slices.Sorted(maps.Keys(at))
		random.Shuffle(len(waiting), func(i, j int) { waiting[i], waiting[j] = waiting[j], waiting[i] })
		var a Archiver
		a = Archiver{Sink: m, Options: ArchiveOptions{Excludes: []func(string, *Node) bool{func(path string, _ *Node) bool {
			if len(waiting) < 2 || path < dir+"/b" || a.run.Load().log.isRead || random.IntN(3) == 0 {
				return false
			}
			putFile(t, fmt.Sprint(dir, "/a-resting/later", len(waiting)), "later")
			to := filepath.Join(dir, folders[random.IntN(len(folders))], []string{"", "", "made"}[random.IntN(3)], fmt.Sprint("moved", len(waiting)))
			waiting = disturb(t, random, at, waiting, to)
			return false
		}}}}
		root, _, _, err := a.Paths(t.Context(), []string{dir})
		must(t, err)
		stored := storedFiles(t, m, root)
		for path, first := range at {
			if stored[first] == nil {
				t.Errorf("seed %d: %s is missing, which is %s now", seed, first, path)
			}
		}
		if stored["later"] != nil && !slices.Contains(texts(a.Notes().Mixed), dir+"/a-resting") {
			t.Errorf("seed %d: mixed in silence: %q", seed, stored["later"])
		}
	}
}

// disturb moves, links or removes the first of the files that were not touched yet, and returns the others.
func disturb(t *testing.T, random *rand.Rand, at map[string]string, waiting []string, to string) []string {
	from, rest := waiting[0], waiting[1:]
	must(t, os.MkdirAll(filepath.Dir(to), 0o700))
	switch random.IntN(5) {
	case 0: // the new file may get its number
		must(t, os.Remove(from))
		putFile(t, to, "new")
		delete(at, from)
		return rest
	case 1:
		must(t, os.Link(from, to))
		must(t, os.Remove(from))
	case 2:
		to, rest = rest[0], rest[1:]
		fallthrough
	default:
		must(t, os.Rename(from, to))
	}
	at[to] = from
	delete(at, from)
	return rest
}

// The invariant, under any clock: a file from before the backup is never later. Stamps are cut to seconds or lag, and
// the clock is set before or during the backup.
func TestNoClockMakesAnOldFileLater(t *testing.T) {
	random, verdicts := rand.New(rand.NewPCG(7, 7)), map[age]int{}
	span := func() time.Duration { return time.Duration(random.Int64N(int64(1) << (20 + random.IntN(24)))) }
	jump := func() time.Duration { return span() * time.Duration(random.IntN(3)-1) }
	for range 50_000 {
		start, before, toListing, toEnd := time.Unix(2e9, 0).Add(span()), span(), span(), span()
		earlier, first, second := jump(), jump(), jump()
		born := start.Add(-before - earlier).Truncate([]time.Duration{1, 4 * time.Millisecond, time.Second}[random.IntN(3)])
		now, elapsed := start, time.Duration(0)
		c := birthClock{begun: start, now: func() (time.Time, time.Duration) { return now, elapsed }}
		c.observe(&fileSystem{traits: traits{local: true}}, TimeOf(born)) // a file of the same age
		listed := start.Add(toListing + first)
		now, elapsed = listed.Add(toEnd+second), toListing+toEnd
		verdict := c.judge(TimeOf(born), TimeOf(listed))
		if verdicts[verdict]++; verdict == later {
			t.Fatalf("born %v, begun %v, listed %v, now %v after %v", born, start, listed, now, elapsed)
		}
	}
	if c := newBirthClock(); verdicts[older] == 0 || c.judge(Time{}, Time{1, 1}) != unknownAge {
		t.Errorf("verdicts: %v", verdicts)
	}
}
