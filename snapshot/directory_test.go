package snapshot

import (
	"errors"
	"fmt"
	"os"
	"testing"

	"holdfast/internal/wire"
	"holdfast/seal"
)

func numbered(n int) []Node {
	out := make([]Node, n)
	for i := range out {
		out[i] = Node{Name: fmt.Appendf(nil, "%06d", i), Type: File, Mode: 0o644, MTime: Time{int64(i), 0}}
	}
	return out
}

func TestParseTreeRefuses(t *testing.T) {
	a, b := Node{Name: []byte("a"), Type: Fifo}, Node{Name: []byte("b"), Type: Fifo}
	many := numbered(maxNodes + 1)
	for name, p := range map[string][]byte{
		"nothing":         nil,
		"another version": wire.MustEncode(nodesObject(2, nil)),
		"no kind": wire.MustEncode(struct {
			V uint64 `cbor:"v"`
		}{1}),
		"two kinds": wire.MustEncode(struct {
			V uint64 `cbor:"v"`
			N []Node `cbor:"nodes"`
			C []byte `cbor:"chunks"`
		}{1, nil, nil}),
		"unsorted":       wire.MustEncode(nodesObject(1, []Node{b, a})),
		"twice":          wire.MustEncode(nodesObject(1, []Node{a, a})),
		"bad node":       wire.MustEncode(nodesObject(1, []Node{{Name: []byte(".."), Type: Fifo}})),
		"too many nodes": wire.MustEncode(nodesObject(1, many)),
		"no parts":       wire.MustEncode(partsObject(1, nil)),
		"short part": wire.MustEncode(struct {
			V uint64   `cbor:"v"`
			P [][]byte `cbor:"parts"`
		}{1, [][]byte{{1}}}),
		"long part": wire.MustEncode(struct {
			V uint64   `cbor:"v"`
			P [][]byte `cbor:"parts"`
		}{1, [][]byte{make([]byte, 33)}}),
		"empty chunk list": wire.MustEncode(chunksObject(1, nil)),
		"broken row":       wire.MustEncode(chunksObject(1, make([]byte, 37))),
		"empty row":        wire.MustEncode(chunksObject(1, make([]byte, 36))),
		"too large":        wire.MustEncode(chunksObject(1, make([]byte, MaxTree))),
	} {
		if _, err := ParseTree(p); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	if _, err := ParseTree(wire.MustEncode(nodesObject(2, nil))); !errors.Is(err, wire.ErrVersion) {
		t.Errorf("another version: %v", err)
	}
}

// Keys that this program does not know are ignored.
func TestParseTreeUnknownKeys(t *testing.T) {
	type newer struct {
		Node
		Colour string `cbor:"colour"`
	}
	p := wire.MustEncode(struct {
		V     uint64  `cbor:"v"`
		Nodes []newer `cbor:"nodes"`
		Extra string  `cbor:"extra"`
	}{1, []newer{{goodFile(), "red"}}, "x"})
	tree, err := ParseTree(p)
	if err != nil || len(tree.Nodes) != 1 || string(tree.Nodes[0].Name) != "a" {
		t.Fatal(tree, err)
	}
}

func FuzzParseTree(f *testing.F) {
	f.Add(wire.MustEncode(nodesObject(1, []Node{goodFile()})))
	f.Add(wire.MustEncode(partsObject(1, []seal.ChunkID{{1}, {2}})))
	f.Add(wire.MustEncode(chunksObject(1, AppendRow(nil, Row{Length: 7}))))
	if vector, err := os.ReadFile("testdata/directory.cbor"); err == nil {
		f.Add(vector)
	}
	f.Fuzz(func(t *testing.T, p []byte) {
		tree, err := ParseTree(p)
		if err != nil {
			return
		}
		switch tree.Kind {
		case Nodes:
			for i := range tree.Nodes {
				n := &tree.Nodes[i]
				if err := n.Validate(); err != nil {
					t.Fatal(err)
				}
				if size, err := n.dataSize(); err != nil || size < 0 {
					t.Fatal(size, err)
				}
			}
		case Parts:
			if len(tree.Parts) == 0 {
				t.Fatal("no parts")
			}
		case ChunkList:
			if _, err := SumRows(tree.Chunks); err != nil {
				t.Fatal(err)
			}
		default:
			t.Fatal("no kind")
		}
	})
}
