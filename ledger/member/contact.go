package member

import (
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// NoteContact records that this member has caught up with another one's moves at a time. It returns
// since when it has done so without a break longer than gap. Restarts are no break in themselves.
func (s *Store) NoteContact(vault ident.CID, at time.Time, gap time.Duration) (time.Time, error) {
	v, err := s.vault(vault)
	if err != nil {
		return time.Time{}, err
	}
	now, since := ledger.Millis(at), int64(0)
	err = v.upkeep(func(x index) error {
		since = x.number(aboutInTouch)
		if since == 0 || since > now || now-x.number(aboutContact) > gap.Milliseconds() {
			since = now
		}
		if err := x.putNumber(aboutInTouch, since); err != nil {
			return err
		}
		return x.putNumber(aboutContact, now)
	})
	return ledger.Time(since), err
}
