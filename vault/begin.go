package vault

import (
	"context"
	"fmt"

	"holdfast/p2p/poll"
	"holdfast/vault/replica"
)

// Begin prepares this device to add: one writer on this machine, a view of the
// ledger that is up to date, and no loose end of an interrupted run. It also
// holds the objects that automatic expiry could take.
func (s *Session) Begin(ctx context.Context) (poll.Standing, error) {
	if !s.Replica.Rights().CanAppend() { // the owner may have enrolled it again
		st, err := s.Replica.Sync(ctx)
		if r := s.Replica.Rights(); !r.CanAppend() {
			return st, fmt.Errorf("%w: its grant says %q", replica.ErrNoRight, r)
		}
		if err != nil {
			return st, err
		}
	}
	if err := s.Replica.ClaimLane(ctx); err != nil {
		return poll.Standing{}, err
	}
	s.Holders.Prefetch()
	st, err := s.Replica.SyncPatiently(ctx)
	if err != nil {
		return st, err
	}
	if err := s.Replica.CheckGrant(); err != nil {
		return st, err
	}
	if err := s.Replica.Profile.CheckKeys(); err != nil {
		return st, err
	}
	if err := s.Replica.WarnLost(ctx); err != nil {
		return st, err
	}
	if err := s.Replica.CheckCharter(); err != nil {
		return st, err
	}
	s.Holders.LearnWeights(ctx)
	if err := s.Replica.Resume(ctx); err != nil {
		return st, err
	}
	s.holdExposed(ctx)
	return st, nil
}
