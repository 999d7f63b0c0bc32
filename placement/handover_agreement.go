package placement

import (
	"slices"

	"holdfast/internal/ident"
)

// HandoverAgreement compares the holders of a segment's rows in a steward's ledger with those that members name. A move
// is harmless only for the holders for which it was planned, and a move that one member counts may still spread.
//
// SPEC: The mover first asks the members by `placed`, and goes on only if q name the same holders as its ledger.
func HandoverAgreement(own []ident.PublicKey, answers [][]ident.PublicKey, quorum int) (confirmed, disputed bool) {
	same := 0
	for _, named := range answers {
		if slices.Equal(named, own) {
			same++
		} else if !slices.Contains(named, ident.PublicKey{}) { // else it lacks the segment
			disputed = true
		}
	}
	return same >= quorum, disputed
}
