package move

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/vault/local"
)

// Succession says that a new vault of this machine takes the place of one that could not be moved, because it is gone.
type Succession struct {
	Home     local.Home
	Old, New ident.CID
}

// Rebind has the records of the jobs, and the timers of watches and drills, go on with the new vault. It can be repeated.
// Undone is what a person has to do by hand.
func (s Succession) Rebind(ctx context.Context) (undone []string) {
	m := &Move{}
	m.Home, m.Old, m.New = s.Home, s.Old, s.New
	return append(m.switchRecords(), m.switchTimers(ctx)...)
}
