package archiver

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/restorer"
	"holdfast/snapshot/snapshottest"
)

// awaitStamp returns when new files get a stamp that lies more than a margin after the moment of the call.
func awaitStamp(t *testing.T, margin time.Duration) {
	probe, until := t.TempDir()+"/probe", time.Now().Add(margin)
	for again := time.Tick(time.Millisecond); ; <-again {
		snapshottest.PutFile(t, probe, "x")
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
	snapshottest.PutFile(b.T, filepath.Join(b.dir, "tmp"), "new")
	b.move("tmp", name)
}

func (b midBackup) move(from, to string) {
	must(b.T, os.MkdirAll(filepath.Dir(filepath.Join(b.dir, to)), 0o700))
	must(b.T, os.Rename(filepath.Join(b.dir, from), filepath.Join(b.dir, to)))
}

// run returns each stored file as NAME=FIRST NAME, and the folders that are named as mixed.
func (b midBackup) run(change func(midBackup)) (files, mixed string) {
	m, read := snapshottest.NewMemStore(), make(chan bool, 100)
	a := Archiver{Sink: m, Options: Options{Stored: func(string, *snapshot.Node) { read <- true }}}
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
	return short(all), short(snapshot.Texts(a.Notes().Mixed))
}

func TestOneChangeGivesTheStateBeforeOrAfter(t *testing.T) {
	const unchanged = "a/1=a/1 a/2=a/2 z/x=z/x"
	cases := map[string]struct {
		change       func(b midBackup)
		files, mixed string
	}{
		"a later state of a database": {func(b midBackup) { b.write("a/3"); b.write("a/1"); b.write("a/sub/deep/4") }, unchanged, ""},
		"logs are rotated":            {func(b midBackup) { b.move("a/1", "a/2"); b.write("a/1") }, unchanged, ""},
		"moved in":                    {func(b midBackup) { b.move("z/x", "a/x"); b.write("a/3") }, "a/1=a/1 a/2=a/2 a/3=new a/x=z/x", ""},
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
		}, "a/1=a/1 a/2=a/2 a/x=a/x", ""},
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
	awaitStamp(t, snapshot.FineStamp)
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
	for _, listed := range []string{"text", "text~"} {
		dir, m := t.TempDir(), snapshottest.NewMemStore()
		putOld(t, dir+"/a/first")
		putOld(t, dir+"/a/"+listed)
		putOld(t, dir+"/z")
		a := Archiver{Sink: m, Options: Options{Excludes: slices.Concat(
			when(dir+"/a/first", func() { must(t, os.Remove(dir+"/a/"+listed)) }),
			when(dir+"/z", func() { awaitStamp(t, 0); snapshottest.PutFile(t, dir+"/a/text", "edited") }),
		)}}
		root, _, _, err := a.Paths(t.Context(), []string{dir})
		if err != nil || storedFiles(t, m, root)["edited"] == nil || len(a.Notes().Mixed) > 0 {
			t.Errorf("%s was listed: %q, mixed %q, %v", listed, storedFiles(t, m, root), a.Notes().Mixed, err)
		}
	}
}

// busySource is a source in which a program writes during each pass, when the walk comes to one path.
type busySource struct {
	*testing.T
	dir      string
	store    *snapshottest.MemStore
	archiver Archiver
	passes   int
	stats    snapshot.Stats
	root     seal.ChunkID
}

func newBusySource(t *testing.T, files ...string) *busySource {
	b := &busySource{T: t, dir: t.TempDir(), store: snapshottest.NewMemStore()}
	needLocalDisk(t, b.dir)
	for _, name := range files {
		b.put(name, 0)
	}
	return b
}

func (b *busySource) put(name string, version int) {
	snapshottest.PutFile(b.T, b.dir+"/"+name, fmt.Sprint(version))
}

func (b *busySource) backUp(at string, write func(pass int)) {
	b.archiver.Sink = b.store
	b.archiver.Options.Excludes = inEachPass(b.dir+"/"+at, func(pass int) {
		b.passes = pass
		write(pass)
	})
	var err error
	b.root, b.stats, _, err = b.archiver.Paths(b.Context(), []string{b.dir})
	must(b.T, err)
}

func (b *busySource) stored(name string) string {
	var text bytes.Buffer
	must(b.T, snapshot.Dump(b.Context(), b.store.Source(), b.root, b.dir+"/"+name, &text))
	return text.String()
}

func (b *busySource) wantMarks(mixed, torn string) {
	b.Helper()
	short := func(paths []string) string {
		return strings.ReplaceAll(strings.Join(slices.Sorted(slices.Values(paths)), " "), b.dir+"/", "")
	}
	notes := b.archiver.Notes()
	if short(snapshot.Texts(notes.Mixed)) != mixed || short(snapshot.Texts(notes.Torn)) != torn || b.stats.Torn != int64(len(notes.Torn)) {
		b.Errorf("the backup names %q as mixed and %q as torn", notes.Mixed, notes.Torn)
	}
	sum := restore(b.T, b.store, b.root, b.dir, restorer.Options{Target: b.TempDir()})
	if short(sum.Mixed) != mixed || short(sum.Changed) != torn {
		b.Errorf("a restore names %q as mixed and %q as torn", sum.Mixed, sum.Changed)
	}
}

func TestASourceThatWasJustWrittenTakesOnePass(t *testing.T) {
	b := newBusySource(t, "a", "dumps/shop.sql")
	b.backUp("a", func(int) {})
	b.wantMarks("", "")
	if b.passes != 1 {
		t.Errorf("%d passes", b.passes)
	}
}

func TestALargeBusyFileIsReadOnce(t *testing.T) {
	b := newBusySource(t, "a", "logs/log")
	var count snapshot.Counters
	b.archiver.Options.Counters = &count
	b.backUp("a", func(pass int) {
		if pass < 3 { // the third pass finds it at rest
			snapshottest.PutFile(t, b.dir+"/logs/log", strings.Repeat("x", maxReread+pass))
		}
	})
	b.wantMarks("logs", "")
	if count.Bytes.Load() != b.stats.Bytes || count.Files.Load() != 2 || b.passes != 3 {
		t.Errorf("%d bytes of %d files were read in %d passes", count.Bytes.Load(), count.Files.Load(), b.passes)
	}
}

func TestARepositoryThatNeverRestsHasTheObjectOfItsBranch(t *testing.T) {
	b := newBusySource(t, "git/HEAD", "git/objects/0", "git/refs/main")
	b.backUp("git/refs", func(pass int) {
		b.put(fmt.Sprint("git/objects/", pass), pass)
		b.put("git/refs/main", pass)
	})
	b.wantMarks("git/refs", "git")
	if head := b.stored("git/refs/main"); b.stored("git/objects/"+head) != head || b.passes != maxPasses {
		t.Errorf("the branch is at %s after %d passes", head, b.passes)
	}
	if sum := restore(t, b.store, b.root, b.dir+"/git", restorer.Options{Target: t.TempDir()}); len(sum.Changed) != 1 {
		t.Errorf("a restore of the repository alone names %q", sum.Changed)
	}
}

func TestADatabaseThatRestsWhileItIsReadIsWhole(t *testing.T) {
	b := newBusySource(t, "a", "db/CURRENT", "db/LOCK", "db/0.log")
	b.backUp("a", func(pass int) {
		must(t, os.Remove(fmt.Sprint(b.dir, "/db/", pass-1, ".log")))
		b.put(fmt.Sprint("db/", pass, ".log"), pass)
		b.put("db/CURRENT", pass)
		awaitStamp(t, snapshot.FineStamp)
	})
	b.wantMarks("db", "")
	if b.stored("db/CURRENT") != "4" || b.stored("db/4.log") != "4" || b.stats.Files != 4 {
		t.Errorf("stored %q", storedFiles(t, b.store, b.root))
	}
}

func TestAJournalComesFromThePassOfItsDatabase(t *testing.T) {
	for lastWrite, want := range map[int]string{2: "2", maxPasses: "1"} {
		b := newBusySource(t, "a", "data/db")
		b.backUp("a", func(pass int) {
			if pass > lastWrite {
				return
			}
			b.put("data/db", pass)
			must(t, os.RemoveAll(b.dir+"/data/db-wal"))
			if pass%2 == 1 {
				snapshottest.PutFile(t, b.dir+"/data/db-wal", fmt.Sprint(snapshottest.WalStart, pass))
			}
		})
		if b.stored("data/db") != want || missing(t, b.store, b.root, b.dir+"/data/db-wal") != (want == "2") {
			t.Errorf("written until pass %d: %q", lastWrite, storedFiles(t, b.store, b.root))
		}
		if want == "1" && b.stored("data/db-wal") != snapshottest.WalStart+want {
			t.Errorf("the journal is %q", b.stored("data/db-wal"))
		}
	}
}

func TestAPassStandsIfItsSourceGoesAfterwards(t *testing.T) {
	b := newBusySource(t, "a", "logs/log", "z/invoice")
	b.backUp("a", func(pass int) {
		b.put("logs/log", pass)
		if pass == 2 {
			must(t, os.RemoveAll(b.dir))
		}
	})
	b.wantMarks("logs", "")
	if b.stats.Files != 3 || b.stats.Unread > 0 {
		t.Errorf("%+v", b.stats)
	}
}

func TestAShareWithASlowClockIsNotBelieved(t *testing.T) {
	dir, share := t.TempDir(), &filesys.FileSystem{}
	run := newArchiving(snapshottest.NewMemStore(), Options{})
	run.start = newMoment()
	run.start.wall = run.start.wall.Add(time.Hour)
	earlier := &snapshot.Node{MTime: snapshot.Time{1e9, 1}, CTime: snapshot.Time{1e9, 1}}
	witness := filesys.FolderByPath(dir)
	witness.SetOn(share)
	witness.SetListed(filesys.StampsOfNode(earlier))
	run.noteWitness(witness)
	run.checkClock()
	if !run.needsAnotherPass() || run.timingOf(share, filesys.StampsOfNode(earlier), nil) != nearPass {
		t.Error("old stamps still count as proof")
	}
	if run.timingOf(share, filesys.StampsOfNode(earlier), earlier) != beforePass {
		t.Error("stamps that two passes have seen are doubted")
	}
}

func TestAWriteInPlaceShowsASlowClock(t *testing.T) {
	dir := t.TempDir()
	snapshottest.PutFile(t, dir+"/table", "old")
	info, err := os.Stat(dir + "/table")
	must(t, err)
	run := newArchiving(snapshottest.NewMemStore(), Options{})
	run.start = newMoment()
	run.start.wall = run.start.wall.Add(time.Hour)
	in := filesys.FolderByPath(dir)
	in.SetOn(&filesys.FileSystem{})
	run.noteFileWitness(&fileJob{in: in, name: "table", info: info})
	awaitStamp(t, 0)
	snapshottest.PutFile(t, dir+"/table", "new")
	run.checkClock()
	if !run.wrongClock || !run.needsAnotherPass() {
		t.Error("the write went unnoticed")
	}
}

func TestTwoPassesNeverShareAStampOfFAT(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stamp := func() filesys.Stamps {
			return filesys.StampsOfNode(&snapshot.Node{MTime: snapshot.TimeOf(time.Now().Truncate(2 * time.Second))})
		}
		run, seen := newArchiving(snapshottest.NewMemStore(), Options{}), stamp()
		run.start.wall = time.Now()
		run.root.observe(&filesys.FileSystem{}, seen, nil)
		run.awaitNextStamp(t.Context())
		if !run.needsAnotherPass() || stamp() == seen {
			t.Error("a write during the next pass would not show")
		}
	})
}
