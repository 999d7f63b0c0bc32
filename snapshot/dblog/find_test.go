package dblog_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/snapshot/dblog"
	"holdfast/snapshot/dblog/dblogtest"
)

func TestFind(t *testing.T) {
	var a dblogtest.Archive
	w := newWriter(t, &a, "db1")
	w.send(0, 19)
	w.since = 40
	w.send(40, 49)
	w.sendAt(50, 54, 300) // after an outage
	rogue := newWriter(t, &a, "db1")
	rogue.sendAt(5, 25, 301)    // known seconds, and some of the gap
	rogue.sendAt(307, 308, 302) // the future
	a.Put("notes.txt", []byte("no record"), second(303))
	later := rogue.encode(rogue.record(60, 64))
	a.Put(later.Key, bytes.Replace(later.Body, []byte("\x61v\x01"), []byte("\x61v\x02"), 1), second(303))

	for _, c := range []struct {
		name         string
		at, want     int
		offset, late int
	}{
		{"a second within a record", 7, 7, 8, 0},
		{"the last of a span", 19, 19, 20, 0},
		{"a gap", 30, 19, 20, 0},
		{"a gap that was filled later", 22, 22, 18, 279},
		{"a late record", 52, 52, 33, 248},
		{"marks of the future", 308, 54, 35, 246},
		{"long after the end", 1e7, 54, 35, 246},
	} {
		p, err := dblog.Find(t.Context(), &a, dblog.Query{At: second(c.at).Add(time.Second / 2)})
		isRight := p.Second.Equal(second(c.want)) && p.Exact == (c.at == c.want) && p.End.Offset == int64(c.offset)
		if err != nil || !isRight || p.Late != time.Duration(c.late)*time.Second {
			t.Errorf("%s: got %v at %v, exact %t, %v late (%v)", c.name, p.Second, p.End, p.Exact, p.Late, err)
		}
	}
	if _, err := dblog.Find(t.Context(), &a, dblog.Query{At: second(-1)}); !errors.Is(err, dblog.ErrNoMark) {
		t.Errorf("a time before the log gives %v", err)
	}
	if _, err := dblog.Find(t.Context(), &dblogtest.Archive{}, dblog.Query{}); !errors.Is(err, dblog.ErrNoMark) {
		t.Errorf("an empty bucket gives %v", err)
	}
}

func TestTwoHostsNeedAName(t *testing.T) {
	var a dblogtest.Archive
	one, two := newWriter(t, &a, "db1"), newWriter(t, &a, "db2")
	one.send(0, 99)
	for n := 100; n < 200; n += 5 {
		one.send(n, n+4)
		two.send(n, n+4)
	}
	for _, at := range []time.Time{second(150), second(500), {}} {
		_, err := dblog.Find(t.Context(), &a, dblog.Query{At: at})
		if hosts, ok := errors.AsType[*dblog.HostsError](err); !ok || !slices.Equal(hosts.Hosts, []string{"db1", "db2"}) {
			t.Errorf("%v gives %v", at, err)
		}
		if p, err := dblog.Find(t.Context(), &a, dblog.Query{At: at, Host: "db2"}); err != nil || p.Host != "db2" {
			t.Errorf("%v of db2 gives %q, %v", at, p.Host, err)
		}
	}
	two.sendAt(50, 54, 200) // too late to make a known second doubtful
	if p, err := dblog.Find(t.Context(), &a, dblog.Query{At: second(50)}); err != nil || p.Host != "db1" {
		t.Errorf("a second of one host gives %q, %v", p.Host, err)
	}
}

func TestASuccessorNeedsNoName(t *testing.T) {
	var a dblogtest.Archive
	lost, successor := newWriter(t, &a, "db1"), newWriter(t, &a, "db2")
	lost.send(0, 19)
	successor.since = 40
	successor.send(40, 49)
	for _, at := range []time.Time{second(60), {}} {
		if p, err := dblog.Find(t.Context(), &a, dblog.Query{At: at}); err != nil || p.Host != "db2" {
			t.Errorf("%v gives %q, %v", at, p.Host, err)
		}
	}
}

func TestCutNeedsEveryRecord(t *testing.T) {
	for name, spoil := range map[string]func(*writer){
		"a record is missing": func(w *writer) { w.encode(w.record(10, 14)) },
		"a record has other bytes": func(w *writer) {
			o := w.encode(w.record(10, 14))
			o.Body[len(o.Body)-1]++
			w.archive.Put(o.Key, o.Body, second(15))
		},
		"bytes are missing": func(w *writer) { w.end.Offset++ },
		"the server is another": func(w *writer) {
			r := w.record(10, 14)
			r.Server.ID = "2"
			o := w.encode(r)
			w.archive.Put(o.Key, o.Body, second(15))
		},
		"the chain begins after its base": func(w *writer) { w.prev = dblog.Link{} },
	} {
		var a dblogtest.Archive
		w := newWriter(t, &a, "db1")
		w.send(0, 9)
		spoil(w)
		w.send(15, 19)
		p, err := dblog.Find(t.Context(), &a, dblog.Query{})
		if err == nil {
			_, err = p.Cut(t.Context(), &a, t.TempDir())
		}
		if !errors.Is(err, dblog.ErrBroken) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestCutPassesOverAFork(t *testing.T) {
	var a dblogtest.Archive
	w := newWriter(t, &a, "db1")
	w.send(0, 4)
	lost := *w
	lost.send(5, 9)
	w.send(10, 14)
	p, err := dblog.Find(t.Context(), &a, dblog.Query{At: second(11)})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	log, err := p.Cut(t.Context(), &a, dir)
	if err != nil || log.Records != 2 || log.Bytes != 7 {
		t.Fatalf("got %+v, %v", log, err)
	}
	if got, err := os.ReadFile(filepath.Join(dir, log.Files[0])); string(got) != "\x00\x01\x02\x03\x04\x0a\x0b" {
		t.Errorf("the cut has %q (%v)", got, err)
	}
}

// The cost of a search follows the spans, and not the records.
func TestSpansOfALongLog(t *testing.T) {
	const day = 24 * 60 * 60
	var a dblogtest.Archive
	w := newWriter(t, &a, "db1")
	send := func(first, last int) {
		w.since = first
		for n := first; n < last; n += 60 {
			w.sendAt(n, n, n+1)
		}
	}
	send(0, 5*day)
	send(5*day-59, 6*day) // the service has started again at once
	send(7*day, 14*day)
	spans, err := dblog.Spans(t.Context(), &a, "", second(day))
	want := []dblog.Span{{From: second(day), To: second(6*day - 59)}, {From: second(7 * day), To: second(14*day - 60)}}
	isSame := func(a, b dblog.Span) bool { return a.From.Equal(b.From) && a.To.Equal(b.To) }
	if err != nil || !slices.EqualFunc(spans, want, isSame) {
		t.Errorf("got %v (%v), want %v", spans, err, want)
	}
	if reads, listed := a.Reads.Load(), a.Listed.Load(); reads > 6 || listed > 2000 {
		t.Errorf("it has read %d and listed %d of %d records", reads, listed, len(a.All()))
	}
}
