package evicting

import (
	"context"
	"slices"
	"testing"
	"time"

	"holdfast/internal/format/eviction"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/holders"
	"holdfast/vault/poll"
)

func TestMembersSpeakForASlowNode(t *testing.T) {
	t.Parallel()
	council := poll.Council{InForce: ledgertest.NewVault("shop", 4).Charter, Now: ledgertest.Start}
	m := council.InForce.Members
	stranger := ledger.Member{Operator: ledgertest.Key("stranger").Public(), Node: ledgertest.Key("its node").Public()}
	notice := eviction.Notice{Ends: ledger.Millis(ledgertest.Start().Add(time.Hour))}
	heard := func(by, of ledger.Member, n eviction.Notice) Answer {
		return Answer{Member: by, Value: eviction.Answer{Heard: []eviction.Heard{{Node: of.Node, Operator: of.Operator, Notice: n}}}}
	}
	first, second, slow := heard(m[1], m[0], notice), heard(m[2], m[0], notice), Answer{Member: m[0], Err: context.Canceled}
	given := []holders.End{holders.EvictionEnd(m[0], notice, ledgertest.Start())}
	for name, c := range map[string]struct {
		answers []Answer
		want    []holders.End
	}{
		"its own word":           {[]Answer{{Member: m[0], Value: eviction.Answer{Own: notice}}}, given},
		"two have heard it":      {[]Answer{slow, first, second}, given},
		"it has withdrawn":       {[]Answer{{Member: m[0]}, slow, first, second}, nil},
		"one repeats itself":     {[]Answer{slow, first, first}, nil},
		"one is no member":       {[]Answer{slow, first, heard(stranger, m[0], notice)}, nil},
		"one makes it graver":    {[]Answer{slow, first, heard(m[2], m[0], eviction.Notice{Ends: 1, Evicted: true})}, given},
		"it is not of the vault": {[]Answer{heard(m[1], stranger, notice), heard(m[2], stranger, notice)}, nil},
	} {
		if got := Ends(council, c.answers); !slices.Equal(got, c.want) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
