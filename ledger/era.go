package ledger

import "holdfast/internal/ident"

// Era numbers a run of charters. The owner's key alone can begin a new one, and make the snapshots
// of that one worthless. So automatic expiry counts only newer snapshots of a target's own era.
type Era int

// Era returns the era of the newest charter.
func (c Chain) Era() Era { return c.last().era }

// EraOf returns the era of the entry at a height of a lane.
func (c Chain) EraOf(lane ident.PublicKey, height int64) Era { return c.under(lane, height).era }

// beginsEra reports whether new data may be sealed to a foreign key under next, or be voided later:
// if the strangers among its members lie too, two quorums need not share an honest one. Base is the
// newer base once next is in force.
//
// SPEC: A charter begins an era if it changes identity, or if it changes the members and then has at
// least 2q-n-f that the newer base lacks.
func beginsEra(base, prev, next Charter) bool {
	if next.Identity != prev.Identity {
		return true
	}
	return absent(prev, next)+absent(next, prev) > 0 && quorumsMayPart(base, next)
}

// quorumsMayPart reports whether two quorums of a charter may share only strangers and liars.
func quorumsMayPart(base, ch Charter) bool {
	shared := 2*ch.Quorum() - len(ch.Members)
	return absent(ch, base)+ch.Faults() >= shared
}
