package member

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file decides from when a member counts the retention of an entry: from when it first saw the entry.
// A member still votes for backups while it doubts its own clock, but it must not record that clock's time.
// For example, a clock that is a year behind would date today's backup last year. Once the clock is corrected,
// a retention of 30 days would seem to be over. So such an entry stays undated until the clock is trusted again.
//
// SPEC: An entry that arrives while the clock is in doubt counts as first seen once the clock is trusted.

// undated is the value of record.Seen, and of other start times, until the clock is trusted.
const undated = ledger.Never

// dateStep is how many entries are dated in one transaction.
const dateStep = 4096

// firstSight returns the time to record for something that arrives now: in ms, or undated while the clock is in doubt.
func (s *Store) firstSight() int64 {
	now := ledger.Millis(s.cfg.Now())
	if s.cfg.Doubt() != nil {
		return undated
	}
	return now
}

// orNow returns a time in ms, or now in place of an undated one.
func orNow(at int64, now time.Time) int64 {
	if at == undated {
		return ledger.Millis(now)
	}
	return at
}

// DateEntries gives the present time to everything that was left undated, which starts its wait: the retention of
// entries, the trash time of releases, and the waits of requests. It also corrects a vault's start times that lie
// in the future because the clock was ahead. It does nothing while the clock is still in doubt.
// Open calls it, and the node must call it regularly.
func (s *Store) DateEntries() (err error) {
	for _, id := range s.All() {
		v, failed := s.vault(id)
		if failed == nil {
			failed = errors.Join(v.correctBeginnings(), v.dateEntries(), v.dateWaits())
		}
		if failed != nil && !errors.Is(failed, ErrUnknownVault) {
			err = errors.Join(err, fmt.Errorf("date the entries of vault %s: %w", id, failed))
		}
	}
	return err
}

func (v *vault) dateEntries() error {
	for {
		var keys [][]byte
		err := v.read(func(x index) error {
			c := x.bucket(undatedBucket).Cursor()
			for k, _ := c.First(); k != nil && len(keys) < dateStep; k, _ = c.Next() {
				keys = append(keys, bytes.Clone(k))
			}
			return nil
		})
		if err != nil || len(keys) == 0 {
			return err
		}
		now := v.store.firstSight()
		if now == undated {
			return nil
		}
		if err := v.upkeep(func(x index) error { return x.date(keys, now) }); err != nil {
			return err
		}
	}
}

// date records now as the time at which these undated entries were first seen. It skips those that were dropped meanwhile.
func (x index) date(keys [][]byte, now int64) error {
	for _, k := range keys {
		id, err := ident.CIDFromBytes(k)
		if err != nil {
			return err
		}
		rec, known, err := x.entry(id)
		if err == nil && known && rec.Seen == undated {
			rec.Seen = now
			err = x.putEntry(id, rec)
		}
		if err := errors.Join(err, x.bucket(undatedBucket).Delete(k)); err != nil {
			return err
		}
	}
	return nil
}

// dateCases starts the wait of each request that reached enough approvals while the clock was in doubt.
func (x index) dateCases(now int64) error {
	requests, err := x.requests()
	if err != nil {
		return err
	}
	for _, id := range requests {
		rec, err := x.caseOf(id)
		if err == nil && rec.Approved == undated {
			rec.Approved = now
			err = x.putCase(rec)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
