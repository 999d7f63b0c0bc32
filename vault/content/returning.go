package content

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
)

// This file holds the rule of reading what has just been taken out of the trash.
//
// SPEC: Holders do not serve their trash, and learn of an undo with a delay. So for two hours after an undo,
// refusal 12 proves no loss of its segments.

const (
	returnWait  = 20 * time.Second // so long after an undo a reader waits: members act within seconds
	returnLimit = 2 * time.Hour    // other holders ask for undos at least once an hour
	returnEvery = 250 * time.Millisecond
)

// returningHolder is a holder that may still have shards in its trash.
type returningHolder struct {
	shardrpc.Holder
	undone map[ident.CID]time.Time // by segment
	now    func() time.Time
}

// holderAfterUndo returns the way to the holders for a restore.
func (fet *Fetcher) holderAfterUndo() func(ident.PublicKey) shardrpc.Holder {
	undone := fet.Releases.UndoneSince(fet.Options.Now().Add(-returnLimit))
	if len(undone) == 0 {
		return fet.Holder
	}
	return func(node ident.PublicKey) shardrpc.Holder {
		return returningHolder{fet.Holder(node), undone, fet.Options.Now}
	}
}

// Get implements shardrpc.Holder.
func (h returningHolder) Get(ctx context.Context, ref shardrpc.Ref, want ident.CID, size int64, dst []byte) ([]byte, error) {
	return h.read(ctx, ref, func() ([]byte, error) { return h.Holder.Get(ctx, ref, want, size, dst) })
}

// Range implements shardrpc.Holder.
func (h returningHolder) Range(ctx context.Context, ref shardrpc.Ref, want ident.CID, size, off, n int64, dst []byte) ([]byte, error) {
	return h.read(ctx, ref, func() ([]byte, error) { return h.Holder.Range(ctx, ref, want, size, off, n, dst) })
}

func (h returningHolder) read(ctx context.Context, ref shardrpc.Ref, ask func() ([]byte, error)) ([]byte, error) {
	for {
		p, err := ask()
		at, returning := h.undone[ref.Segment]
		if !returning || !errors.Is(err, shardrpc.ErrNotFound) {
			return p, err
		}
		if h.now().Sub(at).Abs() >= returnWait {
			return nil, fmt.Errorf("%w: the shard is not back from its trash yet", shardrpc.ErrInternal)
		}
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-time.After(returnEvery):
		}
	}
}
