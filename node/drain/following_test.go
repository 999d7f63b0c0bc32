//go:build slow

package drain

import (
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

func TestFourMembersNeedANewcomerBeforeOneLeaves(t *testing.T) {
	v := ledgertest.NewFollowingVault("street", 4)
	note := func() (s Status) {
		s.noteFollowing(v.Chain, v.Charter.Members[0].Operator, v.Now)
		return s
	}
	if s := note(); len(s.Following) != 1 || len(s.NoSuccessor) != 1 {
		t.Errorf("without a candidate: %+v", s)
	}
	v.Take(v.OwnerLane(), ledger.Step{Kind: ledger.StepAdmit, Servers: []ledger.Server{ledgertest.NewMember("newcomer").Server()}})
	if s := note(); len(s.Following) != 1 || len(s.NoSuccessor) != 0 {
		t.Errorf("with a candidate: %+v", s)
	}
}
