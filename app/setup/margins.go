package setup

import (
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/network"
	"holdfast/vault"
)

// EnoughOperators is the smallest number with which one may lie.
const EnoughOperators = 4

// Margins says what a new vault survives, in operators.
type Margins struct {
	Lost        int // with all their disks, and every snapshot can be restored
	Down        int // at one time, and backups go on
	Replaceable int // in the whole life of a vault without guardians
}

// MarginsOf returns the margins of a vault on so many operators; none if they are too few for a vault.
func MarginsOf(operators int) Margins {
	code, err := erasure.ForOperators(operators)
	if err != nil {
		return Margins{}
	}
	members, lost := min(operators, vault.MaxMembers), (code.N-code.K)/code.Share(operators)
	return Margins{Lost: lost, Down: min(lost, members-ledger.Quorum(members)), Replaceable: ledger.Faults(members)}
}

// Patron returns the participant, other than the founder, that stands behind more than half of some operators,
// and behind how many: itself, those that it has invited, and their guests. The count is 0 if there is none.
func Patron(chosen []Operator) (patron network.Participant, count int) {
	for _, op := range chosen {
		for _, p := range op.Inviters {
			if n := behind(p.Key, chosen); !p.InvitedBy.IsZero() && n > len(chosen)/2 && n > count {
				patron, count = p, n
			}
		}
	}
	return patron, count
}

func behind(key ident.PublicKey, chosen []Operator) (n int) {
	for _, op := range chosen {
		if op.Key == key || slices.ContainsFunc(op.Inviters, func(p network.Participant) bool { return p.Key == key }) {
			n++
		}
	}
	return n
}
