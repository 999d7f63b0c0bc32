package member

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the rule of when a member has first seen an entry. It votes for backups while its
// clock is in doubt, but a retention that is dated by a clock set back would end early.
//
// SPEC: An entry that arrives while the clock is in doubt counts as first seen once the clock is trusted.

// undated is record.Seen until then.
const undated = ledger.Never

// dateStep is how many entries are dated in one transaction.
const dateStep = 4096

// firstSight returns the time in ms, or undated while the clock is in doubt.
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

// DateEntries starts the retention of the entries that arrived while the clock was in doubt, unless
// it still is, does the same for undo deadlines and overrides, and corrects a vault's beginning that was dated by a
// clock ahead. Open calls it, and the node has to call it regularly.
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

// date sets the first sight of undated entries. Some may have been dropped meanwhile.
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

// dateCases starts the waits that opine has left undated.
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
