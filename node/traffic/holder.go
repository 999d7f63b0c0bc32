package traffic

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/node/audit"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// Holder is another node's shelf, asked within this node's limits: what a call moves is
// waited for before the call, so that no deadline of the protocol runs meanwhile.
type Holder struct {
	shardrpc.Holder
	Throttle *Throttle
	Class    Class
	Vault    ident.CID                            // for which the tally counts what has arrived
	Report   func(ctx context.Context, good bool) // told how transfers of rows and their parts go; nil: nobody is
}

// tell passes on how a transfer went. That a node is out of reach, busy or paused is no
// fault of its transfers: audits count that. That it has not what it should, or not the
// room that it has announced, is.
func (l Holder) tell(ctx context.Context, err error) error {
	if l.Report == nil {
		return err
	}
	switch {
	case err == nil:
		l.Report(ctx, true)
	case errors.Is(err, shardrpc.ErrLied), errors.Is(err, shardrpc.ErrFull), errors.Is(err, store.ErrNotFound), errors.Is(err, store.ErrCorrupt):
		l.Report(ctx, false)
	}
	return err
}

// Put implements shardrpc.Holder.
func (l Holder) Put(ctx context.Context, nonce shardrpc.Nonce, index int, descriptor []byte, row []byte) error {
	if err := l.Throttle.Up.pay(ctx, l.Class, int64(len(row))); err != nil {
		return err
	}
	err := l.Holder.Put(ctx, nonce, index, descriptor, row)
	if err == nil {
		l.Throttle.count(l.Vault, l.Class, 0, int64(len(row)))
	}
	return l.tell(ctx, err)
}

// Send waits until the limits let a request of size bytes pass, calls send, and counts them if that succeeds.
func (t *Throttle) Send(ctx context.Context, vault ident.CID, c Class, size int64, send func() error) error {
	if err := t.Up.pay(ctx, c, size); err != nil {
		return err
	}
	err := send()
	if err == nil {
		t.count(vault, c, 0, size)
	}
	return err
}

// Get implements shardrpc.Holder.
func (l Holder) Get(ctx context.Context, ref shardrpc.Ref, want ident.CID, size int64, dst []byte) ([]byte, error) {
	resume := pace.Of(ctx).Pause()
	err := l.Throttle.Down.pay(ctx, l.Class, size)
	resume()
	if err != nil {
		return nil, err
	}
	row, err := l.Holder.Get(ctx, ref, want, size, dst)
	if err == nil {
		l.Throttle.count(l.Vault, l.Class, size, 0)
	}
	return row, l.tell(ctx, err)
}

// Range implements shardrpc.Holder.
func (l Holder) Range(ctx context.Context, ref shardrpc.Ref, want ident.CID, size, off, n int64, dst []byte) ([]byte, error) {
	if err := l.Throttle.Down.pay(ctx, l.Class, n); err != nil {
		return nil, err
	}
	part, err := l.Holder.Range(ctx, ref, want, size, off, n, dst)
	if err == nil {
		l.Throttle.count(l.Vault, l.Class, n, 0)
	}
	return part, l.tell(ctx, err)
}

// Audit implements shardrpc.Auditable. That this node's own limits leave no room for an
// answer says nothing about who would have given it.
func (l Holder) Audit(ctx context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error) {
	if err := l.Throttle.Down.pay(ctx, l.Class, int64(len(challenges))*store.GroupSize); err != nil {
		return nil, fmt.Errorf("%w: %w", audit.ErrNotAsked, err)
	}
	outcomes, err := l.Holder.Audit(ctx, challenges)
	for i, c := range challenges[:min(len(challenges), len(outcomes))] {
		if outcomes[i] == shardrpc.Proved {
			l.Throttle.count(l.Vault, l.Class, min(store.GroupSize, c.Size-c.Group*store.GroupSize), 0)
		}
	}
	return outcomes, err
}
