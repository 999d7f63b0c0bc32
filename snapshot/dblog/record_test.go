package dblog_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"holdfast/snapshot/dblog"
	"holdfast/snapshot/dblog/dblogtest"
)

// vector is testdata/record-1.json. Bodies and files are in hexadecimal.
type vector struct {
	Records []struct {
		Key, Body string
		Arrived   time.Time
	}
	Second time.Time
	Files  []struct{ Name, Content string }
}

func readVector(t testing.TB) (v vector, bodies [][]byte) {
	text, err := os.ReadFile("testdata/record-1.json")
	if err == nil {
		err = json.Unmarshal(text, &v)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range v.Records {
		body, err := hex.DecodeString(r.Body)
		if err != nil {
			t.Fatal(err)
		}
		bodies = append(bodies, body)
	}
	return v, bodies
}

func TestVector(t *testing.T) {
	v, bodies := readVector(t)
	var a dblogtest.Archive
	for i, r := range v.Records {
		a.Put(r.Key, bodies[i], r.Arrived)
		decoded, err := dblog.Decode(r.Key, bodies[i])
		if err != nil {
			t.Fatal(err)
		}
		if o, err := dblog.Encode(decoded); !bytes.Equal(o.Body, bodies[i]) {
			t.Errorf("%s is written as %x (%v)", r.Key, o.Body, err)
		}
	}
	p, err := dblog.Find(t.Context(), &a, dblog.Query{At: v.Second})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if log, err := p.Cut(t.Context(), &a, dir); err != nil || len(log.Files) != len(v.Files) {
		t.Fatalf("got %+v, %v", log, err)
	}
	for _, f := range v.Files {
		if got, err := os.ReadFile(filepath.Join(dir, f.Name)); hex.EncodeToString(got) != f.Content {
			t.Errorf("%s has %x (%v), want %s", f.Name, got, err, f.Content)
		}
	}
}

func TestInvalidRecordsAreRefused(t *testing.T) {
	for name, spoil := range map[string]func(*dblog.Record){
		"no host":              func(r *dblog.Record) { r.Host = "" },
		"an unknown product":   func(r *dblog.Record) { r.Server.Product = "oracle" },
		"a command as version": func(r *dblog.Record) { r.Server.Major = "9;reboot" },
		"a path as file":       func(r *dblog.Record) { r.Base.FirstFile = "../binlog.000001" },
		"a flag as file":       func(r *dblog.Record) { r.Base.FirstFile = "-inlog.000001" },
		"a hole":               func(r *dblog.Record) { r.Pieces[0].At.Offset++ },
		"too few bytes":        func(r *dblog.Record) { r.Data = r.Data[1:] },
		"a negative length":    func(r *dblog.Record) { r.Pieces[0].Length = -1 },
		"a mark beyond":        func(r *dblog.Record) { r.Marks[4].Offset++ },
		"marks that fall":      func(r *dblog.Record) { r.Marks[3] = r.Marks[0] },
		"marks without a base": func(r *dblog.Record) { r.Base = dblog.Base{} },
		"a later base":         func(r *dblog.Record) { r.Base.FirstFile = "binlog.000002" },
		"a later span":         func(r *dblog.Record) { r.Since = r.First + 1 },
		"a short hash":         func(r *dblog.Record) { r.Prev = dblog.Link{Key: "a", Hash: []byte{1}} },
	} {
		r := newWriter(t, nil, "db1").record(0, 4)
		spoil(&r)
		if _, err := dblog.Encode(r); err == nil {
			t.Errorf("a record with %s is accepted", name)
		}
	}
	w := newWriter(t, nil, "db1")
	one, other := w.encode(w.record(0, 4)), w.encode(w.record(5, 9))
	if _, err := dblog.Decode(other.Key, one.Body); err == nil {
		t.Error("a record is accepted under the key of other seconds")
	}
}

func TestNextFile(t *testing.T) {
	postgresql := func(segment int64) dblog.Server { return dblog.Server{Product: dblog.PostgreSQL, SegmentSize: segment} }
	for _, c := range []struct {
		server     dblog.Server
		file, next string
	}{
		{postgresql(16 << 20), "0000000200000001000000FF", "000000020000000200000000"},
		{postgresql(1 << 20), "0000000200000001000000FF", "000000020000000100000100"},
		{postgresql(1 << 30), "000000010000000000000003", "000000010000000100000000"},
		{mysql, "db1.example-bin.000009", "db1.example-bin.000010"},
		{mysql, "binlog.999999", "binlog.1000000"},
	} {
		at := dblog.Position{File: c.file, Offset: 7}
		if got := c.server.NextFile(at); got != (dblog.Position{File: c.next}) || got.Compare(at) <= 0 {
			t.Errorf("after %s comes %v", c.file, got)
		}
	}
}

// What is accepted names no path, and can be written again.
func FuzzDecode(f *testing.F) {
	v, bodies := readVector(f)
	for i, r := range v.Records {
		f.Add(r.Key, bodies[i])
	}
	f.Fuzz(func(t *testing.T, key string, body []byte) {
		r, err := dblog.Decode(key, body)
		if err != nil {
			return
		}
		for _, p := range r.Pieces {
			if filepath.Base(p.At.File) != p.At.File || p.At.Offset < 0 {
				t.Errorf("a piece is at %v", p.At)
			}
		}
		o, err := dblog.Encode(r)
		if err != nil {
			t.Fatal(err)
		}
		if again, err := dblog.Decode(o.Key, o.Body); !reflect.DeepEqual(again, r) {
			t.Errorf("%+v has become %+v (%v)", r, again, err)
		}
	})
}
