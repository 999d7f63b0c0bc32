package member

import (
	"fmt"
	"time"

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

// disownedStep is how far aboutDisowned is put ahead, so that it is seldom written.
const disownedStep = time.Hour

// disown records that this member calls segments unknown at a time of its trusted clock: holders may
// then drop the shards of all receipts that have ended. A time that a wrong clock has left is replaced.
func (v *vault) disown(now int64) error {
	noted := int64(0)
	err := v.read(func(x index) error {
		noted = x.number(aboutDisowned)
		return nil
	})
	if err != nil || now <= noted && noted <= now+ledger.LeastLeft.Milliseconds() {
		return err
	}
	return v.upkeep(func(x index) error { return x.putNumber(aboutDisowned, now+disownedStep.Milliseconds()) })
}

// votingTime returns the time at which an entry is judged. A clock that is set back would revive
// receipts whose shards are gone.
//
// SPEC: While the member doubts its clock, the receipt must also outlast its latest answer that a segment is unknown.
func (v *vault) votingTime(x index, e ledger.Entry) time.Time {
	now := v.store.cfg.Now()
	least := ledger.Time(x.number(aboutDisowned)).Add(-ledger.LeastLeft)
	if e.Kind == ledger.KindSnapshot && now.Before(least) && v.store.cfg.Doubt() != nil {
		return least
	}
	return now
}
