package members

import (
	"time"

	"holdfast/ledger"
	"holdfast/p2p"
)

// KnownPeers returns what this node remembers of others, their clocks among it. Nil knows
// nobody.
type KnownPeers func() []p2p.Node

// Expired reports whether a grant is over.
//
// SPEC: If most of a vault's other members, and more than f, say that a node's clock is wrong, a device's grant
// has expired there only if it has by their clocks too.
func (known KnownPeers) Expired(g ledger.Grant, charter ledger.Charter, now time.Time) bool {
	if g.ValidAt(now) == nil {
		return false
	}
	if known == nil {
		return true
	}
	var ahead []time.Duration
	for _, n := range known() {
		if _, member := charter.MemberByNode(n.Certificate.Node); member && !n.Seen.IsZero() {
			ahead = append(ahead, n.Skew)
		}
	}
	return g.ValidAt(now.Add(ledger.VouchedOffset(ahead, charter.Faults()))) != nil
}
