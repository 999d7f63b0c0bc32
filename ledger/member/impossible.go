package member

import (
	"encoding/binary"
	"errors"
	"fmt"

	"holdfast/ledger"
)

// Members once promised to sign nothing below any attempt that a writer named, up to the
// last that a number can hold, and no attempt was left at that height. No clock opens such
// an attempt (see ledger.MaxAttempt): a vote there never makes a certificate that replaces
// anything, and the promise counts up to this member's clock.

// allowLanes frees the lanes that are locked at impossible attempts.
func (s *Store) allowLanes() error {
	for _, v := range s.vaults {
		var floors, locks [][]byte
		err := v.read(func(x index) error {
			floors, locks = x.impossible()
			return nil
		})
		if err != nil {
			return fmt.Errorf("read vault %s: %w", v.id, err)
		}
		if len(floors)+len(locks) == 0 {
			continue
		}
		now := number(max(ledger.Millis(s.cfg.Now()), ledger.FreeAttempts))
		err = v.upkeep(func(x index) error {
			var failed error
			for _, k := range floors {
				failed = errors.Join(failed, x.put(floorsBucket, k, now))
			}
			for _, k := range locks {
				failed = errors.Join(failed, x.bucket(locksBucket).Delete(k), x.bucket(proposalsBucket).Delete(k))
			}
			return failed
		})
		if err != nil {
			return fmt.Errorf("free lanes of vault %s: %w", v.id, err)
		}
	}
	return nil
}

// impossible returns the keys of floors and locks at attempts that no clock opens.
func (x index) impossible() (floors, locks [][]byte) {
	above := func(p []byte) bool { return len(p) == 8 && binary.BigEndian.Uint64(p) > ledger.MaxAttempt }
	c := x.bucket(floorsBucket).Cursor()
	for k, p := c.First(); k != nil; k, p = c.Next() {
		if above(p) {
			floors = append(floors, append([]byte(nil), k...))
		}
	}
	c = x.bucket(locksBucket).Cursor()
	for k, _ := c.First(); k != nil; k, _ = c.Next() {
		if len(k) > 8 && above(k[len(k)-8:]) {
			locks = append(locks, append([]byte(nil), k...))
		}
	}
	return floors, locks
}
