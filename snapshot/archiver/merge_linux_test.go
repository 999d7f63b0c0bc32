package archiver

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// changingSource has a log that grows in each pass, so that no pass is clean. Files above 4 bytes are not read again.
type changingSource struct{ *busySource }

func newChangingSource(t *testing.T, files ...string) *changingSource {
	s := &changingSource{busySource: newBusySource(t, "m", "zlog/log")}
	s.archiver.limits = &passLimits{passes: 2, fileSize: 4, bytes: 1 << 20}
	for _, name := range files {
		s.write(name, name)
	}
	return s
}

func (s *changingSource) write(name, text string) { snapshottest.PutFile(s.T, s.dir+"/"+name, text) }
func (s *changingSource) move(from, to string)    { midBackup{s.T, s.dir}.move(from, to) }

// run makes each pass's change when the walk comes to m. The first waits until all before m is stored.
func (s *changingSource) run(changes ...func()) {
	stored, waiting := make(chan string, 100), map[string]bool{}
	must(s.T, fs.WalkDir(os.DirFS(s.dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() && name < "m" {
			waiting[s.dir+"/"+name] = true
		}
		return err
	}))
	s.archiver.Options.Stored = func(path string, _ *snapshot.Node) { stored <- path }
	s.backUp("m", func(pass int) {
		for len(waiting) > 0 {
			delete(waiting, <-stored)
		}
		awaitStamp(s.T, 0)
		if pass <= len(changes) {
			changes[pass-1]()
		}
		s.put("zlog/log", pass)
		awaitStamp(s.T, 0)
	})
}

// want compares the stored files, as NAME=CONTENT, without m and the log.
func (s *changingSource) want(files string) {
	s.Helper()
	var all []string
	for content, names := range storedFiles(s.T, s.store, s.root) {
		for _, name := range names {
			all = append(all, strings.TrimPrefix(name, s.dir+"/")+"="+content)
		}
	}
	if s.stats.Files != int64(len(all)) {
		s.Errorf("%d files are stored, and %d counted", len(all), s.stats.Files)
	}
	all = slices.DeleteFunc(all, func(file string) bool { return strings.HasPrefix(file, "m=") || strings.HasPrefix(file, "zlog/") })
	if slices.Sort(all); !slices.Equal(all, slices.Sorted(strings.FieldsSeq(files))) {
		s.Errorf("stored %q, want %q", all, files)
	}
}

func TestAFolderThatRestedKeepsItsWholeReading(t *testing.T) {
	s := newChangingSource(t, "db/data/table", "db/index", "db/old")
	first, _ := archive(t, s.store, Options{}, s.dir)
	s.archiver.Options.Compare = NewPrevious(s.store.Source(), first, snapshot.Span{})
	s.run(func() {
		s.write("db/data/table", "too large")
		s.write("db/index", "new")
		s.write("db/sub/added", "new")
		must(t, os.Remove(s.dir+"/db/old"))
	})
	s.want("db/data/table=db/data/table db/index=db/index db/old=db/old")
	s.wantMarks("db db/data zlog", "")
	if files := s.archiver.Changes().Files; files != (snapshot.ChangeCounts{Modified: 1, Unchanged: 4}) {
		t.Errorf("the changes are %+v", files)
	}
}

func TestAFolderThatFallsBackStillNamesWhatItLacks(t *testing.T) {
	s := newChangingSource(t, "db/table", "db/cache/.skip")
	s.archiver.Options.ExcludeIfPresent = []string{".skip"}
	s.run(func() {
		s.write("db/table", "too large")
		must(t, os.Remove(s.dir+"/db/cache/.skip"))
	})
	if omitted := snapshot.Texts(s.archiver.Omitted().Paths); !slices.Equal(omitted, []string{s.dir + "/db/cache"}) {
		t.Errorf("%q are recorded as left out", omitted)
	}
}

func TestALaterReadingAtRestReplacesTheFirst(t *testing.T) {
	s := newChangingSource(t, "db/table", "db/index")
	s.run(func() { s.write("db/table", "new"); s.write("db/index", "new") })
	s.want("db/index=new db/table=new")
	s.wantMarks("zlog", "")
}

func TestAFolderThatFallsBackGainsWhatWasMovedInUnread(t *testing.T) {
	s := newChangingSource(t, "db/table", "z/x", "z/y")
	s.run(func() {
		s.write("db/table", "too large")
		s.move("z/x", "db/sub/x")
		s.move("z/y", "db/y")
		s.write("db/y", "written")
	})
	s.want("db/sub/x=z/x db/table=db/table db/y=written")
}

func TestARotatedLogIsNotLost(t *testing.T) {
	for _, old := range []string{"a/log.1", "b/log.1"} {
		s := newChangingSource(t, "a/log", old)
		s.run(func() {
			s.move("a/log", old)
			s.write(old, "a/log and a last line")
			s.write("a/log", "new")
		})
		s.want("a/log=a/log " + old + "=" + old)
	}
}

func TestALogIsKeptUntilItsCopyIsSaved(t *testing.T) {
	empty := map[string]func(s *changingSource, log string){
		"copytruncate": func(s *changingSource, log string) { s.write(log, "") },
		"create":       func(s *changingSource, log string) { s.write("fresh", ""); s.move("fresh", log) },
		"nocreate":     func(s *changingSource, log string) { must(s.T, os.Remove(s.dir+"/"+log)) },
	}
	for how, empty := range empty {
		for _, c := range []struct{ log, old, copied string }{
			{"app.log", "app.log.1", "app.log.1"},
			{"a/app.log", "b/app.log.1.gz", "b/app.log.1.gz"},
			{"a/app.log", "b/other", "b/app.log-20270103.gz"}, // its folder falls back
		} {
			t.Run(how+" "+c.copied, func(t *testing.T) {
				s := newChangingSource(t, c.log, c.old)
				s.run(func() {
					s.write(c.old, "too large")
					s.write(c.copied, "a copy of the log")
					empty(s, c.log)
				})
				s.want(c.log + "=" + c.log + " " + c.old + "=" + c.old)
			})
		}
	}
}

func TestALogWhoseCopyIsSavedIsEmptied(t *testing.T) {
	s := newChangingSource(t, "a/log", "a/log.1")
	s.run(func() { s.write("a/log.1", "copy"); s.write("a/log", "") })
	s.want("a/log= a/log.1=copy")
}

func (s *changingSource) remove(name string) { must(s.T, os.RemoveAll(s.dir+"/"+name)) }

func TestAFileIsKeptUntilItsCopyIsSaved(t *testing.T) {
	for how, change := range map[string]func(s *changingSource){
		"copied":                    func(s *changingSource) { s.write("db/sub/new", "copy"); s.remove("in/box/scan") },
		"packed with its folder":    func(s *changingSource) { s.write("db/in.tar", "copy"); s.remove("in") },
		"edited and moved":          func(s *changingSource) { s.replace("in/box/scan", "edit"); s.move("in/box/scan", "db/new") },
		"edited and moved onto one": func(s *changingSource) { s.replace("in/box/scan", "edit"); s.move("in/box/scan", "db/old") },
		"moved onto one":            func(s *changingSource) { s.move("in/box/scan", "db/old") },
		"too large for its new name": func(s *changingSource) {
			s.replace("db/old", "a large copy")
			s.remove("in/box/scan")
		},
		"a new file has its number": func(s *changingSource) {
			s.write("db/new", "copy")
			s.remove("in/box/scan")
			s.write("in/box/next", "next")
		},
		"its folder returns as a whole": func(s *changingSource) {
			s.write("db/new", "copy")
			s.write("in/list", "done")
			s.remove("in/box/scan")
		},
	} {
		for _, passes := range []int{2, maxPasses} {
			t.Run(fmt.Sprint(how, " ", passes), func(t *testing.T) {
				s := newChangingSource(t, "db/old", "db/table", "in/box/scan", "in/list")
				s.archiver.limits.passes = passes
				s.run(func() { s.write("db/table", "too large"); change(s) })
				s.want("db/old=db/old db/table=db/table in/box/scan=in/box/scan in/list=in/list")
			})
		}
	}
}

// replace gives a name a new file, as sed -i does.
func (s *changingSource) replace(name, text string) { s.write("fresh", text); s.move("fresh", name) }

func TestARepositoryThatIsPackedAndDeletedIsKeptWhole(t *testing.T) {
	s := newChangingSource(t, "db/table", "kv/CURRENT", "kv/LOCK")
	s.run(func() {
		s.write("db/table", "too large")
		s.write("db/kv.tar", "copy")
		s.remove("kv")
	})
	s.want("db/table=db/table kv/CURRENT=kv/CURRENT kv/LOCK=kv/LOCK")
}

func TestADeletedFileStaysOutIfNoCopyOfItCanBeDropped(t *testing.T) {
	const maildir = " a/cur/1 a/new/1 a/tmp/1"
	for how, c := range map[string]struct {
		files, deleted, added string
		change                func(s *changingSource)
	}{
		"nothing is new":    {"db/table", "in/job", "", func(*changingSource) {}},
		"its copy is saved": {"db/table", "in/job", "b/new=copy", func(s *changingSource) { s.write("b/new", "copy") }},
		"an exact copy is saved": {"db/table", "in/job", "b/done=in/job", func(s *changingSource) {
			s.write("b/done", "in/job")
			s.write("db/new", "new")
		}},
		"a journal is new":   {"db/table db/x", "in/job", "", func(s *changingSource) { s.write("db/x-journal", "new") }},
		"a set has grown":    {"db/table db/CURRENT db/LOCK", "in/job", "", func(s *changingSource) { s.write("db/new", "new") }},
		"a file was renamed": {"db/table db/x", "in/job", "", func(s *changingSource) { s.move("db/x", "db/y") }},
		"it was in a set":    {"db/table in/CURRENT in/LOCK", "in/1", "", func(s *changingSource) { s.write("db/new", "new") }},
		"it was a mail":      {"db/table" + maildir, "a/cur/2", "", func(s *changingSource) { s.write("db/new", "new") }},
	} {
		t.Run(how, func(t *testing.T) {
			s := newChangingSource(t, append(strings.Fields(c.files), c.deleted)...)
			s.archiver.limits.bytes = 0
			s.run(func() { s.write("db/table", strings.Repeat("too large", 10)); c.change(s); s.remove(c.deleted) })
			want := c.added
			for name := range strings.FieldsSeq(c.files) {
				want += " " + name + "=" + name
			}
			s.want(want)
		})
	}
}

func TestAFolderThatDrainsIntoAFileIsNamed(t *testing.T) {
	for how, c := range map[string]struct{ mailbox, deleted, named string }{
		"a mail":           {"a longer mailbox", "in/queue/mail", "in/queue"},
		"the whole queue":  {"a longer mailbox", "in/queue", "in"},
		"nothing appended": {"less text", "in/queue/mail", ""},
	} {
		for _, passes := range []int{2, maxPasses} {
			t.Run(fmt.Sprint(how, " ", passes), func(t *testing.T) {
				s := newChangingSource(t, "db/mailbox", "in/queue/mail")
				s.archiver.limits.passes = passes
				s.run(func() { s.write("db/mailbox", c.mailbox); s.remove(c.deleted); s.write("in/new", "new") })
				s.want("db/mailbox=db/mailbox in/new=new")
				var named []string
				for _, folder := range s.archiver.Notes().Mixed {
					if name := strings.TrimPrefix(string(folder), s.dir+"/"); strings.HasPrefix(name, "in") {
						named = append(named, name)
					}
				}
				if !slices.Equal(named, strings.Fields(c.named)) {
					t.Errorf("%q are named, want %q", named, c.named)
				}
			})
		}
	}
}

func TestAFileIsKeptIfItsExactCopyIsDroppedInTurn(t *testing.T) {
	s := newChangingSource(t, "a/job", "b/scan", "db/table")
	s.run(func() {
		s.write("db/table", "too large")
		s.write("db/new", "b/scan")
		s.write("b/new", "a/job")
		s.remove("a/job")
		s.remove("b/scan")
	})
	s.want("a/job=a/job b/scan=b/scan db/table=db/table")
}

func TestADeletedJournalDoesNotCountAsCopied(t *testing.T) {
	s := newChangingSource(t, "db/table", "in/x", "in/x-journal")
	s.run(func() {
		s.write("db/table", "too large")
		s.write("db/new", "new")
		s.write("in/x", "done")
		s.remove("in/x-journal")
	})
	s.want("db/table=db/table in/x=done")
}

func TestADatabaseThatIsMovedIntoAFolderThatFallsBackIsKeptWhole(t *testing.T) {
	for from, want := range map[string]string{
		"a": "a/kv/CURRENT=a/kv/CURRENT a/kv/LOCK=a/kv/LOCK",
		"z": "db/kv/CURRENT=z/kv/CURRENT db/kv/LOCK=z/kv/LOCK db/kv/new=new",
	} {
		s := newChangingSource(t, "db/table", from+"/kv/CURRENT", from+"/kv/LOCK")
		s.run(func() {
			s.write("db/table", "too large")
			s.move(from+"/kv", "db/kv")
			s.write("db/kv/new", "new")
		})
		s.want("db/table=db/table " + want)
	}
}

func TestHardLinksThatAreMovedIntoAFolderThatFallsBackKeepTheirNames(t *testing.T) {
	s := newChangingSource(t, "a/1", "db/table")
	must(t, os.Link(s.dir+"/a/1", s.dir+"/a/2"))
	s.run(func() {
		s.write("db/table", "too large")
		s.move("a/1", "db/1")
		s.move("a/2", "z/2")
	})
	s.want("a/1=a/1 a/2=a/1 db/table=db/table z/2=a/1")
}

func TestACheckpointHasTheMergedPass(t *testing.T) {
	s := newChangingSource(t, "db/table", "db/index")
	s.archiver.limits.passes = 3
	change := func() { s.write("db/table", "too large"); s.write("db/index", "new") }
	s.run(change, func() {}, func() {
		var err error
		s.root, s.stats, _, err = s.archiver.Partial(t.Context())
		must(t, err)
		s.want("db/index=db/index db/table=db/table")
	})
	if s.passes != 3 {
		t.Errorf("%d passes", s.passes)
	}
}

func TestAFileThatGetsPastTheWalkKeepsItsFirstName(t *testing.T) {
	s := newChangingSource(t, "a/order", "b/other")
	s.run(func() { s.move("a/order", "z/order") }, func() { s.move("z/order", "b/order") })
	s.want("a/order=a/order b/other=b/other")
}

func TestAFileWhoseSecondNameVanishesKeepsItsFirst(t *testing.T) {
	s := newChangingSource(t, "a")
	putOld(t, s.dir+"/b")
	s.run(func() { s.move("b", "x") }, func() { s.move("x", "y") })
	s.want("a=a b=" + s.dir + "/b")
	if s.stats.Vanished > 0 {
		t.Errorf("%q are said to have vanished", s.archiver.Notes().Vanished)
	}
}

func TestAFolderThatIsRenamedInEachPassIsStoredOnce(t *testing.T) {
	b := newBusySource(t, "z/0/file")
	b.backUp("z", func(pass int) {
		awaitStamp(t, 0)
		midBackup{t, b.dir}.move(fmt.Sprint("z/", pass-1), fmt.Sprint("z/", pass))
	})
	if names := storedFiles(t, b.store, b.root)["0"]; len(names) != 1 || b.stats.Files != 1 {
		t.Errorf("it is stored as %q", names)
	}
}

func TestADatabaseServerIsNeverMadeOfTwoReadings(t *testing.T) {
	b := newBusySource(t, "pg/PG_VERSION", "pg/base/1", "pg/global/control", "pg/pg_wal/1")
	b.backUp("pg/base", func(pass int) {
		b.put("pg/pg_wal/1", pass)
		b.put(fmt.Sprint("pg/base/", pass+1), pass)
	})
	if b.stored("pg/pg_wal/1") != "1" || b.stats.Files != 5 || b.stats.Torn != 1 {
		t.Errorf("stored %q", storedFiles(t, b.store, b.root))
	}
}

func TestDeliveriesDoNotTearAMaildir(t *testing.T) {
	for folder, torn := range map[string]int64{"new": 0, "cur": 1} {
		b := newBusySource(t, "a", "mail/cur/0", "mail/new/0", "mail/tmp/0")
		b.backUp("mail/cur", func(pass int) {
			b.put("mail/tmp/mail", pass)
			must(t, os.Rename(b.dir+"/mail/tmp/mail", fmt.Sprint(b.dir, "/mail/", folder, "/", pass)))
		})
		if b.stats.Torn != torn || b.passes != 2+2*int(torn) {
			t.Errorf("mails arrive in %s: %d passes, %+v", folder, b.passes, b.stats)
		}
	}
}

func TestALaterPassAsksTheServerOfAShare(t *testing.T) {
	server, share := t.TempDir(), t.TempDir()
	if out, err := exec.Command("bindfs", "-o", "attr_timeout=60,entry_timeout=60", server, share).CombinedOutput(); err != nil {
		t.Skipf("needs bindfs and FUSE: %v: %s", err, out)
	}
	t.Cleanup(func() { must(t, exec.Command("fusermount", "-u", "-z", share).Run()) })
	s := &changingSource{busySource: &busySource{T: t, dir: server, store: snapshottest.NewMemStore()}}
	for _, name := range []string{"a/debit", "m", "z/credit"} {
		s.write(name, "0")
	}
	awaitStamp(t, snapshot.FineStamp)
	read := make(chan bool, 10)
	s.dir, s.archiver.Options.Stored = share, func(string, *snapshot.Node) { read <- true }
	s.backUp("m", func(pass int) {
		if pass == 1 {
			<-read
			snapshottest.PutFile(t, server+"/a/debit", "1")
			snapshottest.PutFile(t, server+"/z/credit", "1")
		}
	})
	s.want("a/debit=1 z/credit=1")
}
