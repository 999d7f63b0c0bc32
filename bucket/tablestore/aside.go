package tablestore

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/store/logs"
)

// ErrContentReleased says that old content is being deleted, so no new commit can refer to it.
var ErrContentReleased = errors.New("the content is being deleted; see whether that can be undone with: holdfast trash")

// beside runs f in the turn of the commits, with e.after up to date. It refuses once the last commit has begun.
func (e *epoch) beside(ctx context.Context, f func(context.Context) error) error {
	return e.inTurn(ctx, e.caughtUp(f))
}

// caughtUp returns f with the checks of beside, for a caller that holds the lane.
func (e *epoch) caughtUp(f func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		if e.ending.Load() {
			return errRestarted
		}
		el, err := e.sync(ctx)
		if err == nil {
			err = e.catchUp(el)
		}
		if err != nil {
			return err
		}
		return f(ctx)
	}
}

// aside makes a commit that is no state of the table, and refers to committed logs. A refusal does not end the epoch.
func (e *epoch) aside(ctx context.Context, needs []closedLog, k *kept) (Commit, error) {
	h := e.store.current()
	p, err := wire.Encode(manifest{V: manifestVersion, Generation: h.Generation, Order: h.Order, Kept: k})
	if err != nil {
		return Commit{}, err
	}
	d := Draft{After: e.after, Nonce: logs.NewCommitNonce(), Manifest: p, Aside: true}
	for _, l := range needs {
		d.Needs = append(d.Needs, l.Segment)
	}
	slices.SortFunc(d.Needs, ident.CID.Compare)
	d.Needs = slices.Compact(d.Needs)
	c, err := e.store.ledger.Commit(ctx, d)
	if errors.Is(err, ErrReleased) {
		return c, ErrContentReleased
	}
	if err != nil {
		return c, fmt.Errorf("refer to old content: %w", err)
	}
	e.after = c.Entry
	return c, nil
}
