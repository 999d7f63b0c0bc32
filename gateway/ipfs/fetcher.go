package ipfs

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/ipfs/go-cid"

	"holdfast/bucket/table"
	"holdfast/gateway/ipfs/dag"
)

// silence is how long an origin may send nothing before the attempt counts as idle.
const silence = time.Second

// fetcher is a dag.Source that stores the blocks that the table lacks, and answers only from the table.
// Without origins it can still store the block of no bytes, which Kubo denies having.
type fetcher struct {
	writer
	origins []Origin // nil where one is not asked in this attempt
	records []record
	idle    func() (resume func())
}

func newFetcher(s table.Store, origins []Origin, records []record, idle func() func()) *fetcher {
	f := &fetcher{writer: writer{store: s}, origins: slices.Clone(origins), records: records, idle: idle}
	for i, r := range records {
		if !r.ready() {
			f.origins[i] = nil
		}
	}
	return f
}

func (f *fetcher) Get(ctx context.Context, cids []cid.Cid, linksOnly bool) ([]dag.Block, error) {
	for next := 0; ; {
		blocks, err := Blocks(f.store).Get(ctx, cids, linksOnly)
		if err != nil {
			return nil, err
		}
		cids = cids[:len(blocks)]
		var want []cid.Cid
		for _, b := range blocks {
			if b.Absent {
				want = append(want, b.CID)
			}
		}
		for next < len(f.origins) && f.origins[next] == nil {
			next++
		}
		switch empty := slices.IndexFunc(want, dag.Empty); {
		case empty >= 0:
			err = f.add(ctx, dag.Block{CID: want[empty]})
		case len(want) == 0 || next == len(f.origins):
			return blocks, nil
		default:
			err = f.ask(ctx, next, want)
			next++
		}
		if err := cmp.Or(err, f.flush(ctx), ctx.Err()); err != nil {
			return nil, err
		}
	}
}

// ask stores what one origin sends, and records its fault. The error is the table's.
func (f *fetcher) ask(ctx context.Context, i int, want []cid.Cid) (err error) {
	asking, cancel := context.WithCancel(ctx)
	defer cancel()
	var fault error
	arrivals := make(chan dag.Block)
	go func() {
		defer close(arrivals)
		fault = f.origins[i].Fetch(asking, want, func(c cid.Cid, data []byte) error {
			if err := dag.Verify(c, data); err != nil {
				return err
			}
			arrivals <- dag.Block{CID: c, Data: data, Size: int64(len(data))}
			return asking.Err()
		})
	}()
	added := f.added
	err = f.receive(ctx, arrivals)
	cancel()
	for range arrivals { // until the origin has returned
	}
	if err = cmp.Or(err, f.flush(ctx), ctx.Err()); err != nil {
		return err
	}
	if fault == nil || f.added != added {
		f.records[i] = record{}
	}
	if fault != nil {
		f.origins[i] = nil
		f.records[i].fail(fault)
	}
	return nil
}

// receive adds blocks until the channel is closed.
func (f *fetcher) receive(ctx context.Context, arrivals <-chan dag.Block) error {
	silent := time.NewTimer(silence)
	defer silent.Stop()
	for open := true; ; silent.Reset(silence) {
		var b dag.Block
		select {
		case b, open = <-arrivals:
		case <-silent.C:
			if err := f.flush(ctx); err != nil {
				return err
			}
			b, open = f.await(arrivals)
		}
		if !open {
			return nil
		}
		if err := f.add(ctx, b); err != nil {
			return err
		}
	}
}

func (f *fetcher) await(arrivals <-chan dag.Block) (b dag.Block, open bool) {
	if f.idle != nil {
		defer f.idle()()
	}
	b, open = <-arrivals
	return b, open
}
