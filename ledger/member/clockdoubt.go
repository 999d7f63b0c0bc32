package member

import (
	"fmt"

	"holdfast/ledger"
)

// checkClock returns ledger.ErrClockDoubt if no waiting time may begin now. A cooling-off or trash
// time that is dated by a clock set back would be over as soon as the clock is corrected.
//
// SPEC: A member whose clock is in doubt starts no waiting time
func (s *Store) checkClock() error {
	if err := s.cfg.Doubt(); err != nil {
		return fmt.Errorf("%w: %w", ledger.ErrClockDoubt, err)
	}
	return nil
}
