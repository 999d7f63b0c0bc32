package tablestore

import (
	"context"
	"time"

	"holdfast/bucket/journal"
)

// AwaitEarlier returns a time such that each later View has every transaction that is dated before it. The clock
// alone does not give such a time: a transaction is dated when it begins, and shows only once it is durable.
// The time is that of the call, or an earlier one while writes are stalled.
//
// SPEC: A look first waits for the transactions that have begun, so its time covers no write that it has not seen.
func (s *Store) AwaitEarlier(ctx context.Context) time.Time {
	now := s.ledger.Now()
	if e := s.epoch.Load(); e == nil || !e.awaitBegun(ctx) {
		return time.UnixMilli(max(s.awaited.Load(), s.local.durable.Load().Time))
	}
	s.awaited.Store(now.UnixMilli())
	return now
}

// awaitBegun reports whether the transactions that have begun are durable. Full nodes refuse the wait even if there are none.
func (e *epoch) awaitBegun(ctx context.Context) bool {
	return e.journal.Transact(ctx, func(*journal.Batch) {}) == nil || e.begun.Load() <= e.store.Transactions()
}
