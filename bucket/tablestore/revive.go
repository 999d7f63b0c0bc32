package tablestore

import (
	"context"
	"iter"
	"maps"
	"slices"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
)

// This file holds the rule by which a rewind names old content without copying it.
//
// SPEC: A rewind names a log only while that is open, or the ledger refers to it and every later commit will.

// sharedLogs returns the logs that the differing old rows name, as far as their numbers mean the same today. A log
// that this epoch has written since the past's commit has the zero value, since it may still be open.
func (s *Store) sharedLogs(past *Snapshot, rows iter.Seq2[Difference, error]) (map[uint64]closedLog, error) {
	shared, then, now := map[uint64]closedLog{}, past.current(), s.current()
	for d, err := range rows {
		if err != nil {
			return nil, err
		}
		for _, c := range d.Then.Chunks {
			switch _, done := shared[c.Log]; {
			case done:
			case then.sameEpoch(now) && c.Log >= then.End.Log:
				shared[c.Log] = closedLog{}
			case c.Log < now.End.Log && now.Branch.shares(then.Branch, c.Log):
				old, committed := past.closedLog(c.Log)
				if present, known := s.closedLog(c.Log); committed && (!known || present == old) {
					shared[c.Log] = old
				}
			}
		}
	}
	return shared, nil
}

// revive lets rows name the logs of sharedLogs, until unpin is called.
//
// SPEC: For any other log, a rewind first makes a commit without an epoch that refers to the old segment. Only then does it give the
// log a row again.
func (e *epoch) revive(ctx context.Context, shared map[uint64]closedLog) (unpin func(), err error) {
	u := &upload{store: e.store, epoch: e}
	dropped, err := e.pinKept(ctx, u, slices.Sorted(maps.Keys(shared)))
	if err != nil || len(dropped) == 0 {
		return u.Close, err
	}
	var old []closedLog
	for _, number := range dropped {
		l, known := e.store.closedLog(number)
		if !known {
			l = shared[number]
		}
		old = append(old, l)
	}
	return u.Close, e.holding(ctx, e.lane, e.caughtUp(func(ctx context.Context) error {
		if _, err := e.aside(ctx, old, nil); err != nil {
			return err
		}
		for _, l := range old {
			e.store.remember(l)
			u.pin(l.Number)
		}
		return e.mapLogs(ctx, e.store.current().End.Log)
	}))
}

// pinKept pins the logs that mapLogs has not dropped, and returns the others. It reads their rows in a transaction,
// because a deletion that has failed may still become durable.
func (e *epoch) pinKept(ctx context.Context, u *upload, logs []uint64) (dropped []uint64, err error) {
	err = e.holding(ctx, e.mapping, func(ctx context.Context) error {
		h := e.store.current()
		return e.transact(ctx, journal.RoomForVital, e.lastTime, func(t table.Tx) error {
			for _, number := range logs {
				_, hasRow, err := t.Get(logKey(number))
				if err != nil {
					return err
				}
				_, inManifest := h.closed(number)
				awaitsRow := number >= e.mappedBelow && (inManifest || number >= h.End.Log)
				if hasRow || awaitsRow {
					u.pin(number)
				} else {
					dropped = append(dropped, number)
				}
			}
			return nil
		})
	})
	return dropped, err
}
