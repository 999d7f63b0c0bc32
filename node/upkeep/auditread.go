package upkeep

import (
	"context"
	"errors"

	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// asReader is a holder that is audited as any reader reads it: each group by the verb range,
// which clients and stewards use too. What a holder refuses to readers it cannot prove to
// members.
type asReader struct{ shardrpc.Holder }

// Audit implements shardrpc.Auditable.
func (r asReader) Audit(ctx context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error) {
	outcomes := make([]shardrpc.Outcome, len(challenges))
	serves := false
	for i, c := range challenges {
		off := c.Group * store.GroupSize
		_, err := r.Range(ctx, c.Ref, c.Shard, c.Size, off, min(store.GroupSize, c.Size-off), nil)
		if errors.Is(err, shardrpc.ErrPaused) && !serves {
			// One of its volumes is away, or the whole node is paused: that says nothing of a shard.
			if _, all := r.Info(ctx); errors.Is(all, shardrpc.ErrPaused) {
				return nil, all
			}
			serves = true
		}
		if outcomes[i], err = outcomeOf(err); err != nil && !r.admits(ctx, c, &outcomes[i]) {
			return nil, err
		}
	}
	return outcomes, nil
}

// admits reports whether a holder that breaks off says in an audit that its copy is bad, or
// not there, as one does that cannot say so in a read. That it proves it there counts for nothing.
func (r asReader) admits(ctx context.Context, c shardrpc.Challenge, word *shardrpc.Outcome) bool {
	said, err := r.Holder.Audit(ctx, []shardrpc.Challenge{c})
	if err != nil || len(said) != 1 || said[0] != shardrpc.Damaged && said[0] != shardrpc.Missing {
		return false
	}
	*word = said[0]
	return true
}

// outcomeOf says what the error of a read means for an audit. What is no word about the
// shard is an error of the whole audit.
func outcomeOf(err error) (shardrpc.Outcome, error) {
	switch {
	case err == nil:
		return shardrpc.Proved, nil
	case errors.Is(err, shardrpc.ErrLied):
		return shardrpc.Lied, nil
	case errors.Is(err, shardrpc.ErrNotFound):
		return shardrpc.Missing, nil
	case errors.Is(err, shardrpc.ErrCorrupt), errors.Is(err, shardrpc.ErrRange):
		return shardrpc.Damaged, nil
	case errors.Is(err, shardrpc.ErrPaused), errors.Is(err, rpc.ErrInternal):
		return shardrpc.Unproved, nil
	}
	return shardrpc.Unproved, err
}
