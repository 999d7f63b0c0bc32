package ipfs

import (
	"context"
	"fmt"
	"iter"

	"github.com/ipfs/go-cid"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/gateway/ipfs/dag"
)

// leastStreamed is the size of the smallest block in a stream. Get fetches smaller ones across several folders at once.
const leastStreamed = 16 << 10

// leafRun is blocks without links that follow each other in a walk.
type leafRun struct {
	blocks []dag.Block // without their data
	chunks []table.Chunk
	size   int64
}

// Stream implements dag.Streamer. It leaves a short run to Get.
func (s source) Stream(ctx context.Context, cids iter.Seq[cid.Cid], visit func(dag.Block) error) error {
	run, err := s.leadingLeaves(ctx, cids)
	if err != nil || run.size <= table.ShortRead {
		return err
	}
	if table.CachingOf(ctx) == table.Cached {
		ctx = table.WithCaching(ctx, table.Streaming)
	}
	var gathered []byte // of a block that has several chunks
	var failed error    // of a visit
	err = s.table.Read(ctx, run.chunks, func(_ int, plain []byte) error {
		b := run.blocks[0]
		b.Data = plain
		if int64(len(plain)) < b.Size {
			gathered = append(gathered, plain...)
			b.Data = gathered
		}
		if int64(len(b.Data)) == b.Size {
			failed = visit(b)
			run.blocks, gathered = run.blocks[1:], gathered[:0]
		}
		return failed
	})
	if err != nil && failed == nil {
		return fmt.Errorf("read blocks: %w", err)
	}
	return failed
}

func (s source) leadingLeaves(ctx context.Context, cids iter.Seq[cid.Cid]) (run leafRun, err error) {
	err = view(ctx, s.table, func(b *bucket.Bucket) error {
		for c := range cids {
			o, err := s.find(ctx, b, c)
			if err != nil || o == nil || o.Size < leastStreamed || !isLeaf(c, o) || sizeOf(o.Chunks) != o.Size {
				return err
			}
			run.blocks = append(run.blocks, dag.Block{CID: c, Size: o.Size})
			run.chunks, run.size = append(run.chunks, o.Chunks...), run.size+o.Size
		}
		return nil
	})
	if err != nil {
		return leafRun{}, fmt.Errorf("read blocks: %w", err)
	}
	return run, nil
}

func sizeOf(chunks []table.Chunk) (size int64) {
	for _, c := range chunks {
		size += int64(c.Size)
	}
	return size
}
