package archiver

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// muchLater is the time of a backup at which everything had its time stamps for long.
func muchLater() snapshot.Span { return at(snapshot.TimeOf(time.Now().Add(time.Hour))) }

func at(t snapshot.Time) snapshot.Span { return snapshot.Span{From: t, To: t} }

// A file is taken over only if a change after it was read would show in its time stamps.
func TestSameSince(t *testing.T) {
	at := func(seconds, ms int64) snapshot.Time { return snapshot.Time{1e9 + seconds, ms * 1e6} }
	const day = 24 * 3600
	none := snapshot.Time{}
	for name, c := range map[string]struct {
		mtime, ctime, oldCTime snapshot.Time
		read                   snapshot.Time
		want                   bool
	}{
		"long before":                               {at(0, 7), at(0, 7), at(0, 7), at(1, 0), true},
		"in the tick of the reading":                {at(0, 7), at(0, 7), at(0, 7), at(0, 9), false},
		"after the start":                           {at(5, 7), at(5, 7), at(5, 7), at(0, 9), false},
		"whole seconds, the same one":               {at(0, 0), at(0, 0), at(0, 0), at(0, 900), false},
		"whole seconds, a server behind":            {at(0, 0), at(0, 0), at(0, 0), at(30, 0), false},
		"whole seconds, long before":                {at(0, 0), at(0, 0), at(0, 0), at(120, 0), true},
		"an old mtime that was set":                 {at(-1e6, 0), at(0, 7), at(0, 7), at(0, 9), false},
		"an old mtime, ctime long before":           {at(-1e6, 0), at(0, 7), at(0, 7), at(1, 0), true},
		"an mtime that was set ahead":               {at(1e6, 0), at(0, 7), at(0, 7), at(1, 0), true},
		"a clock that was days ahead":               {at(3*day, 5), at(3*day, 5), at(3*day, 5), at(1, 0), true},
		"a server's clock that is ahead":            {at(200, 0), at(200, 0), at(200, 0), at(1, 0), false},
		"written late in a long backup":             {at(5*day, 7), at(5*day, 7), at(5*day, 7), at(0, 9), false},
		"another ctime":                             {at(0, 7), at(0, 8), at(0, 7), at(1, 0), false},
		"no ctime here":                             {at(0, 7), none, none, at(1, 0), true},
		"no ctime here, the same tick":              {at(0, 7), none, none, at(0, 8), false},
		"none in the earlier snapshot":              {at(0, 7), at(0, 8), none, at(1, 0), true},
		"none there, and it has changed since":      {at(0, 7), at(2, 8), none, at(1, 0), false},
		"none there, and it has changed days after": {at(0, 7), at(3*day, 8), none, at(1, 0), false},
		"none here, as of a file in a cloud":        {at(0, 7), none, at(0, 7), at(1, 0), true},
	} {
		n := &snapshot.Node{Type: snapshot.File, Size: 5, MTime: c.mtime, CTime: c.ctime}
		old := &snapshot.Node{Type: snapshot.File, Size: 5, MTime: c.mtime, CTime: c.oldCTime}
		read := snapshot.Span{From: c.read, To: c.read}
		if strings.HasSuffix(name, "long backup") {
			read.To[0] += 5 * day
		}
		if got := sameSince(n, old, read); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// What is written while a backup runs is read again by the next one, whatever its time
// stamps say: they are those of one tick.
func TestWrittenDuringBackup(t *testing.T) {
	dir := t.TempDir()
	path := dir + "/f"
	snapshottest.PutFile(t, path, "balance 100")
	m := snapshottest.NewMemStore()
	start := snapshot.TimeOf(time.Now())
	first, _ := archive(t, m, Options{}, dir)
	snapshottest.PutFile(t, path, "balance 999")
	p := NewPrevious(m.Source(), first, at(start))
	sameStamps := func(ctx context.Context, name string, n *snapshot.Node) (*snapshot.Node, bool) {
		old := snapshottest.Find(t, m, first, path)
		n.MTime, n.CTime = old.MTime, old.CTime
		return p.Unchanged(ctx, name, n)
	}
	second, _ := archive(t, m, Options{Unchanged: sameStamps}, dir)
	if string(snapshottest.Find(t, m, first, path).Content) == string(snapshottest.Find(t, m, second, path).Content) {
		t.Error("the old content was taken over")
	}
}

// A clock that is changed while a backup runs makes no new file look old.
func TestReadWhileTheClockJumps(t *testing.T) {
	dir := t.TempDir()
	for _, f := range []string{"a", "b", "c"} {
		snapshottest.PutFile(t, dir+"/"+f, f)
	}
	clock := []int64{500, 100, 900}
	a := Archiver{Sink: snapshottest.NewMemStore(), Options: Options{Workers: 1, Now: func() time.Time {
		now := clock[0]
		clock = clock[1:]
		return time.Unix(now, 0)
	}}}
	want := snapshot.Span{From: snapshot.Time{100, 0}, To: snapshot.Time{900, 0}}
	if _, _, _, err := a.Paths(t.Context(), []string{dir}); err != nil || a.Read() != want {
		t.Errorf("read %v, %v", a.Read(), err)
	}
	s := snapshot.Snapshot{Time: snapshot.Time{400, 0}, End: snapshot.Time{600, 0}}
	if s.Span() != (snapshot.Span{From: s.Time, To: s.End}) {
		t.Error(s.Span())
	}
	if s.Read = [2]snapshot.Time{want.From, want.To}; s.Span() != want {
		t.Error(s.Span())
	}
}

// A program that changes a file may set its mtime back, as for an encrypted disk that is kept in it.
func TestMTimeSetBack(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "disk.hc")
	snapshottest.PutFile(t, path, "balance 100")
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	m := snapshottest.NewMemStore()
	first, _ := archive(t, m, Options{}, dir)
	snapshottest.PutFile(t, path, "balance 999")
	if err := os.Chtimes(path, info.ModTime(), info.ModTime()); err != nil {
		t.Fatal(err)
	}
	second, _ := archive(t, m, Options{Unchanged: NewPrevious(m.Source(), first, muchLater()).Unchanged}, dir)
	if string(snapshottest.Find(t, m, first, snapshot.PathIn(path)).Content) == string(snapshottest.Find(t, m, second, snapshot.PathIn(path)).Content) {
		t.Error("the old content was taken over")
	}
}
