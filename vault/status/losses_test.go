//go:build slow

package status

import (
	"slices"
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/vault/replica"
)

func TestOnlyAMemberThatIsDownIsReplaced(t *testing.T) {
	t.Parallel()
	st := Status{
		Voters:  replica.Voters{Members: 7, Quorum: 5, Able: 6},
		charter: ledger.Charter{Members: []ledger.Member{{Name: "bakery"}, {Name: "florist"}, {Name: "grocer"}}},
		servers: servers{
			sound: []string{"bakery", "grocer"},
			down:  []Server{{Operator: "bakery", Address: "second:1"}, {Operator: "florist", Address: "seat:1", Votes: true}, {Operator: "spare", Address: "spare:1"}},
		},
	}
	for _, c := range []struct {
		silent      []string
		kind        StepKind
		first, host string
	}{
		{[]string{"bakery"}, StepAddServer, "bakery", "second:1"},
		{[]string{"spare"}, StepAddServer, "spare", "spare:1"},
		{[]string{"bakery", "florist"}, StepReplace, "florist", "seat:1"},
	} {
		step := st.BringBackOrReplace(c.silent)
		namesHost := slices.ContainsFunc(step.Servers, func(s Server) bool { return s.Address == c.host })
		if step.Kind != c.kind || step.Names[0] != c.first || !namesHost || len(step.Servers) != len(c.silent) {
			t.Errorf("without %v: %+v", c.silent, step)
		}
	}
}

func TestAnOperatorsOtherServerTakesItsShards(t *testing.T) {
	t.Parallel()
	ch := ledgertest.NewVault("shop", 4).Charter
	operator := ch.Members[0].Operator
	st := Status{Holders: []HolderStatus{{Name: "bakery", Operator: operator, Err: p2p.ErrUnreachable}}}
	if _, stuck := st.Away(ch); !stuck {
		t.Error("three operators have room for four shards")
	}
	st.Holders = append(st.Holders, HolderStatus{Name: "bakery", Operator: operator})
	if away, stuck := st.Away(ch); stuck || len(away) != 1 {
		t.Errorf("with a second server: %v, %v", away, stuck)
	}
}
