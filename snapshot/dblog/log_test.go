package dblog_test

import (
	"testing"
	"time"

	"holdfast/snapshot/dblog"
	"holdfast/snapshot/dblog/dblogtest"
)

var (
	epoch = time.Date(2027, 1, 10, 18, 0, 0, 0, time.UTC)
	mysql = dblog.Server{Product: dblog.MySQL, Major: "9.6", ID: "3e11fa47-71ca-11e1-9e33-c80aa9429562"}
)

func second(n int) time.Time { return epoch.Add(time.Duration(n) * time.Second) }

// writer makes a chain whose log has one byte for each second.
type writer struct {
	t       testing.TB
	archive *dblogtest.Archive
	host    string
	since   int
	end     dblog.Position
	prev    dblog.Link
}

func newWriter(t testing.TB, a *dblogtest.Archive, host string) *writer {
	return &writer{t: t, archive: a, host: host, end: dblog.Position{File: "binlog.000001"}}
}

// record returns the next record, with the marks of some seconds.
func (w *writer) record(first, last int) dblog.Record {
	r := dblog.Record{
		Host: w.host, Server: mysql, Prev: w.prev, Start: w.end, First: second(first).Unix(), Since: second(w.since).Unix(),
		Base:   dblog.Base{Snapshot: "base1", FirstFile: "binlog.000001"},
		Pieces: []dblog.Piece{{At: w.end, Length: int64(last - first + 1)}},
	}
	for n := first; n <= last; n++ {
		r.Data = append(r.Data, byte(n))
		w.end.Offset++
		r.Marks = append(r.Marks, w.end)
	}
	return r
}

func (w *writer) encode(r dblog.Record) dblog.Object {
	w.t.Helper()
	o, err := dblog.Encode(r)
	if err != nil {
		w.t.Fatal(err)
	}
	w.prev = o.Link()
	return o
}

func (w *writer) sendAt(first, last, arrival int) {
	o := w.encode(w.record(first, last))
	w.archive.Put(o.Key, o.Body, second(arrival))
}

// send sends a record of five seconds in time, until a second has its mark.
func (w *writer) send(first, last int) {
	for n := first; n <= last; n += 5 {
		w.sendAt(n, min(n+4, last), min(n+4, last)+1)
	}
}
