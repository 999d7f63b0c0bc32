package ipfs

import (
	"context"
	"fmt"
	"strconv"

	"github.com/ipfs/go-cid"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/gateway/ipfs/dag"
)

// readBytes is how much one call of Get reads, apart from its last block.
const readBytes = 8 << 20

// Blocks returns all blocks of a table, published or not.
func Blocks(r table.Reader) dag.Source {
	return source{r, func(_ context.Context, b *bucket.Bucket, c cid.Cid) (*bucket.Object, error) { return findBlock(b, c) }}
}

type source struct {
	table table.Reader
	find  func(context.Context, *bucket.Bucket, cid.Cid) (*bucket.Object, error)
}

func findBlock(b *bucket.Bucket, c cid.Cid) (*bucket.Object, error) { return find(b, blockKey(c)) }

// leafNote is the note of a block that has no links when it is read with the CID's codec.
func leafNote(c cid.Cid) string { return strconv.FormatUint(c.Type(), 16) }

func isLeaf(c cid.Cid, o *bucket.Object) bool {
	return c.Type() == cid.Raw || roots.Note(o) == leafNote(c)
}

func (s source) Get(ctx context.Context, cids []cid.Cid, linksOnly bool) ([]dag.Block, error) {
	var blocks []dag.Block
	var chunks []table.Chunk
	var owners []int // the block of each chunk
	err := view(ctx, s.table, func(b *bucket.Bucket) error {
		for i, size := 0, int64(0); i < len(cids) && size < readBytes; i++ {
			c := cids[i]
			o, err := s.find(ctx, b, c)
			switch {
			case err != nil:
				return err
			case o == nil:
				blocks = append(blocks, dag.Block{CID: c, Absent: true})
			case linksOnly && isLeaf(c, o):
				blocks = append(blocks, dag.Block{CID: c, Size: o.Size, Bare: true})
			default:
				blocks, size = append(blocks, dag.Block{CID: c, Size: o.Size}), size+o.Size
				for _, chunk := range o.Chunks {
					chunks, owners = append(chunks, chunk), append(owners, i)
				}
			}
		}
		return nil
	})
	if err == nil && len(chunks) > 0 {
		err = s.table.Read(ctx, chunks, func(i int, plain []byte) error {
			b := &blocks[owners[i]]
			b.Data = append(b.Data, plain...)
			return nil
		})
	}
	if err != nil {
		return nil, fmt.Errorf("read blocks: %w", err)
	}
	if blocks == nil { // no bucket yet
		blocks = []dag.Block{{CID: cids[0], Absent: true}}
	}
	return blocks, nil
}
