package restic

import (
	"errors"
	"fmt"
	"time"

	"holdfast/internal/typed"
)

// ErrFuture says that a snapshot was made under a clock that was far ahead.
var ErrFuture = errors.New("its time is in the future")

const mostAhead = 24 * time.Hour // allows for a wrong time zone

// checkTime returns ErrFuture, or only warns if the snapshot was named. The vault dates no snapshot after its
// commit, so old files would pass for today's backup, and displace true ones in restores and keep rules.
func (m *Import) checkTime(s Snapshot) error {
	if s.Time.Sub(m.To.Replica.Options.Now()) <= mostAhead {
		return nil
	}
	at := typed.FormatTime(s.Time)
	if !m.Named {
		return fmt.Errorf("%w (%s), so it would pass for the newest backup; correct it with restic rewrite --forget --new-time TIME %s, or name its ID to import it as of now", ErrFuture, at, s.ID.Short())
	}
	m.To.Replica.Warn("restic's snapshot %s is dated %s: latest and keep rules will treat it as a backup made now", s.ID.Short(), at)
	return nil
}
