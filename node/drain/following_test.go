//go:build slow

package drain

import (
	"context"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/followrpc"
)

func TestLeaverNotesWhatHoldsItsVoteBack(t *testing.T) {
	v := ledgertest.NewFollowingVault("street", 4)
	own, other := v.Charter.Members[0], v.Charter.Members[1]
	note := func(steps ...followrpc.DueStep) (s Status) {
		d := &Drainer{}
		d.Keys.Cert.Operator = own.Operator
		d.Due = func(context.Context, ident.CID) ([]followrpc.DueStep, error) { return steps, nil }
		d.noteFollowing(t.Context(), &s, v.Chain)
		return s
	}
	s := note(followrpc.DueStep{Kind: ledger.StepReplace, Operator: own.Operator, Obstacle: ledger.AwaitsZone, By: other.Operator})
	want := []HeldVote{{Vault: v.ID().String(), Obstacle: ledger.AwaitsZone, By: other.Name}}
	if len(s.Following) != 1 || len(s.NoSuccessor) != 1 || !slices.Equal(s.Held, want) {
		t.Errorf("with a candidate of the wrong zone: %+v", s)
	}
	s = note(followrpc.DueStep{Kind: ledger.StepDrop, Operator: other.Operator, Obstacle: ledger.AwaitsNewcomer}, followrpc.DueStep{Kind: ledger.StepDrop, Operator: own.Operator})
	if len(s.Following) != 1 || len(s.NoSuccessor)+len(s.Held) != 0 {
		t.Errorf("while only another member is held back: %+v", s)
	}
}
