package snapshot

import (
	"math/rand/v2"
	"testing"

	"holdfast/internal/dev/seeded"
	"holdfast/seal"
)

func newRandom(t testing.TB) *rand.Rand { return rand.New(rand.NewPCG(seeded.Seed(t), 1)) }

func testKeys() seal.Keys {
	var k seal.Keys
	for i := range 32 {
		k.DedupData[i], k.DedupTree[i] = byte(i), byte(100+i)
	}
	return k
}

// The three tree objects, with whatever they should not hold.
func nodesObject(v uint64, nodes []Node) treeObject { return treeObject{V: v, Nodes: &nodes} }

func partsObject(v uint64, ids []seal.ChunkID) treeObject { return treeObject{V: v, Parts: &ids} }

func chunksObject(v uint64, rows []byte) treeObject { return treeObject{V: v, Chunks: &rows} }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
