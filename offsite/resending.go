package offsite

import (
	"errors"
	"fmt"

	"holdfast/internal/prose"
)

// This file bounds what a friend can make the owner send again, by calling objects damaged or by hiding them.
//
// SPEC: Once a friend has lost over twice the vault's size and 64 MiB in one week, runs only renew locks there until that week ends.

const lostSlack = 64 << 20

// ErrKeepsLosing says that a friend's machine loses what it is sent, or says so.
var ErrKeepsLosing = errors.New("your friend's machine keeps losing what it is sent")

// beginWeek starts the count of losses anew, after a week or for a verification that was asked for.
func (m *mirror) beginWeek(depth Depth) {
	if depth > Weekly || m.now().Sub(m.inv.LostSince).Abs() >= verifyEvery {
		m.inv.Lost, m.inv.LostSince = 0, m.now()
	}
}

// checkLosses leaves room to fill a new disk after a dead one.
func (m *mirror) checkLosses(p *plan) error {
	limit := int64(lostSlack)
	for _, s := range p.Segments {
		limit += 2 * s.size()
	}
	if !m.record.Address.IsFriend() || m.inv.Lost <= limit {
		return nil
	}
	return fmt.Errorf("%w: %s within a week, so uploads pause for the rest of that week", ErrKeepsLosing, prose.FormatSize(m.inv.Lost))
}
