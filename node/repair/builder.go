package repair

import (
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
)

// builderMemory is room for two builds of a full segment coded 2/4.
//
// SPEC: All builds together hold at most 100 MiB of rows.
const builderMemory = 100 << 20

// Builder makes single rows of segments that no entry names yet. Unlike a Crew it asks exactly the sources that
// it is given, once each, and reports to no one: the writer still has the row. It is safe for concurrent use.
type Builder struct {
	memory rowRoom
	rows   buffers
}

// NewBuilder makes a builder.
func NewBuilder() *Builder { return &Builder{memory: newRowRoom(builderMemory)} }

// Build waits for memory, fetches the sources' rows, and calls keep with a row that matches the descriptor.
// The row is valid until keep returns.
func (b *Builder) Build(ctx context.Context, order shardrpc.Build, holder func(ident.PublicKey) shardrpc.Holder, keep func(row []byte) error) error {
	d, err := order.Parse()
	if err != nil {
		return err
	}
	coder, err := erasure.NewCoder(d.Code())
	if err != nil {
		return err
	}
	size := min(int64(len(order.Sources)+1)*d.RowSize(), b.memory.size)
	if err := b.memory.Acquire(ctx, size); err != nil {
		return fmt.Errorf("wait for memory: %w", err)
	}
	defer b.memory.Release(size)
	rows, segment := make([][]byte, d.N), ident.SumDagCBOR(order.Descriptor)
	defer func() { b.rows.put(rows...) }()
	group, fetching := errgroup.WithContext(ctx)
	for _, s := range order.Sources {
		group.Go(func() (err error) {
			ref := shardrpc.Ref{Segment: segment, Index: s.Row}
			rows[s.Row], err = holder(s.Node).Get(fetching, ref, d.Shards[s.Row], d.RowSize(), b.rows.get(d.RowSize()))
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return fmt.Errorf("%w: %w", ErrSources, err)
	}
	rows[order.Index] = b.rows.get(d.RowSize())
	if err := compute(coder, d, rows, []int{order.Index}); err != nil {
		return err
	}
	return keep(rows[order.Index])
}
