//go:build slow

package follow

import (
	"fmt"
	"strings"
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

func TestAFollowingVaultListsWhatItsMembersDoNotSettle(t *testing.T) {
	for _, row := range []struct {
		candidate    bool
		events, want string
	}{
		{false, "joins:toys", ""},
		{false, "removed:m0", "m0 removed true"},
		{false, "joins:toys removed:m0", "m0 removed true"},
		{false, "leaves:m0", "m0 leaves true"},
		{false, "gone:m0", "m0 gone true"},
		{false, "gone:m0 lost:m0", ""},
		{true, "removed:m0", "m0 removed false"},
		{true, "leaves:m0", ""},
		{true, "gone:m0", ""},
		{true, "removed:toys", "toys removed false"},
		{true, "removed:toys gone:m0", "m0 gone true; toys removed false"},
	} {
		v := ledgertest.NewFollowingVault("shop", 4)
		s := &street{Facts{Now: v.Now}}
		for i, m := range v.Members {
			s.add(fmt.Sprint("m", i), m)
		}
		if row.candidate {
			v.Take(v.OwnerLane(), ledger.Step{Kind: ledger.StepAdmit, Servers: []ledger.Server{ledgertest.NewMember("toys").Server()}})
			s.happen("joins:toys")
		}
		s.Chain = v.Chain
		s.happen(row.events)
		var got []string
		for _, i := range s.leftByMembers() {
			got = append(got, fmt.Sprint(i.Name, " ", i.Kind, " ", i.NoSuccessor))
		}
		if strings.Join(got, "; ") != row.want {
			t.Errorf("%+v: %q", row, got)
		}
	}
}
