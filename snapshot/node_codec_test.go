package snapshot

import (
	"bytes"
	"math"
	"math/rand/v2"
	"reflect"
	"testing"

	"holdfast/internal/wire"
)

// fillRandomly sets every kind of field that a node has, so that a new field cannot be forgotten.
func fillRandomly(t testing.TB, rng *rand.Rand, v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Uint8:
		v.SetUint(rng.Uint64N(256))
	case reflect.Int64:
		edges := []int64{0, 23, 24, 255, 256, 65535, 65536, math.MaxUint32, math.MaxUint32 + 1, math.MaxInt64}
		v.SetInt(edges[rng.IntN(len(edges))] ^ -rng.Int64N(2))
	case reflect.String:
		v.SetString([]string{"file", "dir", "jürgen", "a name of more than 23 bytes"}[rng.IntN(4)])
	case reflect.Slice, reflect.Array:
		n := []int{1, 2, 24, 40}[rng.IntN(4)]
		if v.Kind() == reflect.Slice {
			v.Set(reflect.MakeSlice(v.Type(), n, n))
		}
		for i := range v.Len() {
			fillRandomly(t, rng, v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if rng.IntN(3) > 0 {
				fillRandomly(t, rng, v.Field(i))
			}
		}
	default:
		t.Fatalf("a node has a field of type %v", v.Type())
	}
}

func TestNodesAreCodedAsWireDoes(t *testing.T) {
	rng := newRandom(t)
	for round := range 200 {
		nodes := make([]Node, round%30)
		got := appendHead([]byte(nodesStart), cborArray, uint64(len(nodes)))
		for i := range nodes {
			fillRandomly(t, rng, reflect.ValueOf(&nodes[i]).Elem())
			got = appendNode(got, &nodes[i])
		}
		if want := wire.MustEncode(nodesObject(treeVersion, nodes)); !bytes.Equal(got, want) {
			t.Fatalf("%x, not %x", got, want)
		}
		if !decodesAsWireDoes(t, got) {
			t.Fatalf("not read: %x", got)
		}
		for range 10 {
			changed := bytes.Clone(got)
			changed[rng.IntN(len(changed))] ^= 1 << rng.IntN(8)
			decodesAsWireDoes(t, changed)
			decodesAsWireDoes(t, got[:rng.IntN(len(got))])
		}
	}
}

// decodesAsWireDoes reports whether decodeOwnNodes takes some bytes, and fails if it reads them differently.
func decodesAsWireDoes(t *testing.T, p []byte) bool {
	nodes, ok := decodeOwnNodes(p)
	if !ok {
		return false
	}
	var o treeObject
	err := wire.DecodeVersion(p, treeVersion, &o)
	onlyOneAccepts := err != nil && checkNodes(nodes) == nil
	differs := err == nil && !reflect.DeepEqual(*o.Nodes, nodes)
	if onlyOneAccepts || differs {
		t.Fatalf("%x is read as %+v: %v", p, nodes, err)
	}
	return true
}

func FuzzDecodeOwnNodes(f *testing.F) {
	n := goodFile()
	f.Add(wire.MustEncode(nodesObject(1, []Node{n})))
	n.Xattrs, n.Extents, n.Link = []Xattr{{Name: []byte("user.a")}}, []int64{0, n.Size}, [2]int64{-1, 7}
	f.Add(wire.MustEncode(nodesObject(1, []Node{n, n})))
	f.Fuzz(func(t *testing.T, p []byte) { decodesAsWireDoes(t, p) })
}
