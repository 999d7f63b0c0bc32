//go:build slow

package ipfs_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"holdfast/bucket/table"
	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
)

// lending counts reads, and spoils each plaintext after its use.
type lending struct {
	table.Reader
	reads int
}

func (l *lending) Read(ctx context.Context, chunks []table.Chunk, f func(int, []byte) error) error {
	l.reads++
	return l.Reader.Read(ctx, chunks, func(i int, plain []byte) error {
		lent := bytes.Clone(plain)
		defer clear(lent)
		return f(i, lent)
	})
}

func leaf(n, size int) dag.Block { return raw(strings.Repeat(fmt.Sprintf("%8d", n), size/8)) }

func TestLongRunOfLeavesIsOneRead(t *testing.T) {
	var leaves []dag.Block
	for i := range 80 {
		leaves = append(leaves, leaf(i, 256<<10))
	}
	s, car := &tabletest.Memory{}, carOf(append([]dag.Block{list(leaves...)}, leaves...)...)
	from, out := &lending{Reader: s}, new(bytes.Buffer)
	check(t, dag.Export(t.Context(), ipfs.Blocks(from), store(t, s, car).Root, out))
	if !bytes.Equal(out.Bytes(), car) || from.reads != 2 {
		t.Errorf("%d reads have given %d bytes of %d", from.reads, out.Len(), len(car))
	}
}

// The invariant: a walk visits the same blocks, and ends with the same error, whether or not its source streams.
func TestStreamsChangeNoWalk(t *testing.T) {
	blocks := []dag.Block{leaf(0, 0), leaf(1, 800)}
	for i := range 14 {
		blocks = append(blocks, leaf(i, []int{table.ChunkSize, table.ChunkSize + 8, dag.MaxBlock}[i%3]))
	}
	blocks = append(blocks, list(blocks[3:9]...))
	s := &tabletest.Memory{}
	store(t, s, carOf(blocks...))
	for seed := range uint64(8) {
		draw := rand.New(rand.NewPCG(seed, 1))
		var links []dag.Block
		for range 12 {
			links = append(links, blocks[draw.IntN(len(blocks))])
		}
		if seed%4 == 0 {
			links[draw.IntN(len(links))] = raw("absent")
		}
		root := list(links...)
		_, _ = ipfs.Import(t.Context(), s, bytes.NewReader(carOf(root)), "", dag.Limits{}) // an incomplete root is stored too
		visits := func(w dag.Walker) (text string) {
			if seed%2 == 0 {
				w.Seen = dag.Set{}
			}
			err := w.Walk(t.Context(), func(b dag.Block) error {
				text += b.CID.String() + " "
				return dag.Verify(b.CID, b.Data)
			}, root.CID)
			return fmt.Sprint(text, err)
		}
		source := ipfs.Blocks(&lending{Reader: s})
		got, want := visits(dag.Walker{Source: source}), visits(dag.Walker{Source: struct{ dag.Source }{source}})
		if got != want || !strings.HasPrefix(got, root.CID.String()) {
			t.Errorf("seed %d: got %s, not %s", seed, got, want)
		}
	}
}
