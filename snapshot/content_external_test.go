package snapshot_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// A file of many chunks goes through chunk lists and comes back.
func TestChunkLists(t *testing.T) {
	m := snapshottest.NewMemStore()
	for _, count := range []int{0, 1, snapshot.MaxRows, snapshot.MaxRows + 1, snapshot.ListRows, 2*snapshot.ListRows + 3} {
		var rows []byte
		var size int64
		for i := range count {
			id := seal.ChunkID{1: byte(i), 2: byte(i >> 8), 3: byte(i >> 16)}
			rows = snapshot.AppendRow(rows, snapshot.Row{ID: id, Length: int64(i%snapshot.MaxChunk + 1)})
			size += int64(i%snapshot.MaxChunk + 1)
		}
		n := snapshot.Node{Name: []byte("x"), Type: snapshot.File, Size: size}
		if err := n.SetRows(t.Context(), m, rows); err != nil {
			t.Fatal(err)
		}
		if err := n.Validate(); err != nil {
			t.Fatal(err)
		}
		if inline := len(n.List) == 0; inline != (count <= snapshot.MaxRows) {
			t.Errorf("%d rows inline: %v", count, inline)
		}
		var got []byte
		err := snapshot.Rows(t.Context(), m.Source(), &n, func(rows []byte) error {
			got = append(got, rows...)
			return nil
		})
		if err != nil || !bytes.Equal(got, rows) {
			t.Errorf("%d rows came back as %d (%v)", count, len(got)/snapshot.RowSize, err)
		}
	}
}

func TestChunkListsThatLie(t *testing.T) {
	m := snapshottest.NewMemStore()
	list, err := snapshot.EncodeChunkList(snapshot.AppendRow(nil, snapshot.Row{ID: seal.ChunkID{1}, Length: 10}))
	if err != nil {
		t.Fatal(err)
	}
	id, _ := m.Tree(t.Context(), list)
	dir := m.PutTree(t)
	for name, c := range map[string]struct {
		id     seal.ChunkID
		covers uint64
	}{
		"covers less":     {id, 9},
		"covers more":     {id, 11},
		"not a list":      {dir, 10},
		"not there":       {seal.ChunkID{9}, 10},
		"directory for 0": {dir, 1},
	} {
		n := snapshot.Node{Name: []byte("x"), Type: snapshot.File, Size: int64(c.covers)}
		n.List = binary.LittleEndian.AppendUint64(append([]byte(nil), c.id[:]...), c.covers)
		err := snapshot.Rows(t.Context(), m.Source(), &n, func([]byte) error { return nil })
		if err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

// A source that gives more, less, or other pieces than asked is found out.
func TestChunksThatLie(t *testing.T) {
	m := snapshottest.NewMemStore()
	n := m.PutFile(t, "x", make([]byte, 10000))
	for id, p := range m.DataChunks {
		m.DataChunks[id] = p[:len(p)-1]
	}
	err := snapshot.Chunks(t.Context(), m.Source(), &n, func(snapshot.Row, []byte) error { return nil })
	if !errors.Is(err, snapshot.ErrContent) {
		t.Errorf("short chunks: %v", err)
	}
	err = snapshot.PlaceContent(t.Context(), silentSource{m.Source()}, &n, func(int64, []byte) error { return nil })
	if !errors.Is(err, snapshot.ErrContent) {
		t.Errorf("no chunks: %v", err)
	}
}

// silentSource calls nobody back.
type silentSource struct{ snapshot.Source }

func (silentSource) Chunks(_ context.Context, _ []byte, _ func(int, []byte) error) error { return nil }
