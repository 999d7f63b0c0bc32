//go:build slow

package backuprun

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/snapshot/archiver"
	"holdfast/vault/catalog"
)

// Several objects are one snapshot, each is found by its CID, and only what was added since
// the last time is opened for it; a cache that was lost or damaged hides none.
func TestManyObjects(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	const count = 6
	text := func(i int) string { return strings.Repeat(fmt.Sprint("object ", i, "\n"), i*1000) } // the first is empty
	put := func(from, to int) {
		t.Helper()
		b := Backup{Program: "test"}
		for i := to - 1; i >= from; i-- {
			b.Objects = append(b.Objects, archiver.NamedStream{Name: fmt.Sprint(i), Open: func() (io.ReadCloser, error) {
				return io.NopCloser(strings.NewReader(text(i))), nil
			}})
		}
		r, err := Run(t.Context(), s, b)
		if err != nil || r.Snapshot.Stats.Files != int64(to-from) || r.Snapshot.Objects[to-from-1] != ident.SumRaw([]byte(text(from))) {
			t.Fatalf("%+v, %v", r.Snapshot, err)
		}
	}
	find := func(i int) {
		t.Helper()
		cid := ident.SumRaw([]byte(text(i)))
		snap, err := s.Catalog.FindObject(t.Context(), cid)
		if err != nil {
			t.Fatal(err)
		}
		v, err := s.Catalog.Read(t.Context(), snap, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer v.Close()
		var back bytes.Buffer
		if err := v.WriteObject(t.Context(), cid, &back); err != nil || back.String() != text(i) {
			t.Errorf("object %d: %d bytes came back, %v", i, back.Len(), err)
		}
		if size, err := v.ObjectSize(t.Context(), cid); err != nil || size != int64(back.Len()) {
			t.Errorf("object %d is said to have %d bytes, %v", i, size, err)
		}
	}
	put(0, 3)
	find(1)
	put(3, count)
	for i := range count {
		find(i)
	}
	at, err := s.Replica.Index.Listed(s.Replica.Device())
	if err != nil || at.Height != s.Replica.History.Height(s.Replica.Device()) {
		t.Errorf("looked through up to %+v, %v", at, err)
	}
	head, _ := s.Replica.History.Head(s.Replica.Device())
	entries, err := s.Replica.Index.Objects(ident.SumRaw([]byte(text(0))))
	if err != nil || len(entries) != 1 || entries[0] == head.CID {
		t.Errorf("the first object is in %v, %v", entries, err)
	}
	s.Close()
	if err := os.Remove(filepath.Join(m.home.Cache, s.Replica.Vault().Hex(), "index.db")); err != nil {
		t.Fatal(err)
	}
	s = m.begin(t)
	find(4)
	all, err := s.Catalog.Snapshots(t.Context(), catalog.Filter{})
	if err != nil || len(all) != 0 {
		t.Errorf("objects are among the snapshots: %v, %v", all, err)
	}
}
