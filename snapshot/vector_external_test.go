package snapshot_test

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/wire"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// vectors are the structures of docs/spec/format.md, section 5, whose bytes are kept
// for ever. With HOLDFAST_WRITE_VECTORS set, missing files are written.
func vectors(t *testing.T) map[string][]byte {
	t.Helper()
	m := snapshottest.NewMemStore()
	m.PutTree(t, vectorNodes()...)
	if len(m.Trees) != 1 {
		t.Fatalf("%d objects", len(m.Trees))
	}
	out := map[string][]byte{
		"empty.cbor": wire.MustEncode(snapshottest.NodesObject(1, nil)),
	}
	for _, p := range m.Trees {
		out["directory.cbor"] = p
	}
	var err error
	if out["parts.cbor"], err = snapshot.EncodeParts([]seal.ChunkID{{1}, {2}, {3}}); err != nil {
		t.Fatal(err)
	}
	rows := snapshot.AppendRow(nil, snapshot.Row{ID: seal.ChunkID{4}, Length: 4 << 20})
	if out["chunks.cbor"], err = snapshot.EncodeChunkList(snapshot.AppendRow(rows, snapshot.Row{ID: seal.ChunkID{5}, Length: 1})); err != nil {
		t.Fatal(err)
	}
	signed, err := snapshot.SignSnapshot(snapshot.SampleLane(), snapshot.SampleSnapshot())
	if err != nil {
		t.Fatal(err)
	}
	out["snapshot.cbor"] = wire.MustEncode(signed)
	out["source.hex"] = fmt.Appendf(nil, "%x\n", snapshot.SourceID(snapshottest.Keys(), "shop-1", []string{"/srv/shop", "/etc"}))
	out["cuts.txt"] = vectorCuts(t)
	return out
}

// vectorNodes has one node of each type, with every field somewhere.
func vectorNodes() []snapshot.Node {
	id := seal.ChunkID{0xaa, 0xbb}
	time := snapshot.Time{1700000000, 123456789}
	return []snapshot.Node{
		{Name: []byte("block"), Type: snapshot.Block, Mode: 0o660, MTime: time, GID: 6, Group: "disk", Dev: 8<<32 | 1},
		{Name: []byte("char"), Type: snapshot.Char, Mode: 0o666, MTime: time, Dev: 1<<32 | 3},
		{Name: []byte("dir"), Type: snapshot.Dir, Mode: 0o1777, MTime: snapshot.Time{-1, 5}, Tree: id},
		{Name: []byte("empty"), Type: snapshot.File, Mode: 0o600, MTime: time},
		{Name: []byte("fifo"), Type: snapshot.Fifo, Mode: 0o600, MTime: time},
		{
			Name: []byte("file"), Type: snapshot.File, Mode: 0o4755, MTime: time, CTime: snapshot.Time{1700000001, 7},
			UID: 1000, GID: 100, User: "alice", Group: "users", Size: 1000, Content: snapshot.AppendRow(nil, snapshot.Row{ID: id, Length: 1000}),
			Link:   [2]int64{2049, 1234567},
			Xattrs: []snapshot.Xattr{{Name: []byte("user.a"), Value: []byte{0, 0xff}}, {Name: []byte("user.b"), Value: []byte{}}},
		},
		{Name: []byte("hole"), Type: snapshot.File, Mode: 0o600, MTime: time, Size: 1 << 30},
		{Name: []byte("large"), Type: snapshot.File, Mode: 0o600, MTime: time, Size: 1 << 33, List: append(id[:], 0, 0, 0, 0, 2, 0, 0, 0)},
		{Name: []byte("socket"), Type: snapshot.Socket, Mode: 0o755, MTime: time},
		{Name: []byte("sparse"), Type: snapshot.File, Mode: 0o600, MTime: time, Size: 9000, Content: snapshot.AppendRow(nil, snapshot.Row{ID: id, Length: 10}), Extents: []int64{0, 4, 8192, 6}},
		{Name: []byte("symlink"), Type: snapshot.Symlink, Mode: 0o777, MTime: time, Target: []byte("../\xff")},
		{Name: []byte{0xff, 0xfe}, Type: snapshot.Fifo, Mode: 0, MTime: snapshot.Time{}},
	}
}

// vectorCuts says after which names a directory of 3,000 is cut into parts.
func vectorCuts(t *testing.T) []byte {
	t.Helper()
	m := snapshottest.NewMemStore()
	top, err := snapshot.ParseTree(m.Trees[m.PutTree(t, snapshottest.Numbered(3000)...)])
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	for _, id := range top.Parts {
		part, err := snapshot.ParseTree(m.Trees[id])
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&b, "%s\n", part.Nodes[len(part.Nodes)-1].Name)
	}
	return b.Bytes()
}

func TestVectors(t *testing.T) {
	for name, got := range vectors(t) {
		file := filepath.Join("testdata", name)
		want, err := os.ReadFile(file)
		if os.IsNotExist(err) && os.Getenv("HOLDFAST_WRITE_VECTORS") != "" {
			want, err = got, os.WriteFile(file, got, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got, want) {
			t.Errorf("%s:\nwant %s\n got %s", name, hex.EncodeToString(want), hex.EncodeToString(got))
		}
		if strings.HasSuffix(name, ".cbor") && name != "snapshot.cbor" {
			if _, err := snapshot.ParseTree(want); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}
