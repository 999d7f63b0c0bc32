//go:build slow

package holders

import (
	"context"
	"slices"
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/notice/eviction"
	"holdfast/p2p/poll"
)

func TestMembersSpeakForASlowNode(t *testing.T) {
	t.Parallel()
	council := poll.Council{InForce: ledgertest.NewVault("shop", 4).Charter, Now: ledgertest.Start}
	m := council.InForce.Members
	stranger := ledger.Member{Operator: ledgertest.Key("stranger").Public(), Node: ledgertest.Key("its node").Public()}
	notice := eviction.Notice{Ends: ledger.Millis(ledgertest.Start().Add(time.Hour))}
	heard := func(by, of ledger.Member, n eviction.Notice) EvictionAnswer {
		return EvictionAnswer{Member: by, Value: eviction.Answer{Heard: []eviction.Heard{{Node: of.Node, Operator: of.Operator, Notice: n}}}}
	}
	first, second, slow := heard(m[1], m[0], notice), heard(m[2], m[0], notice), EvictionAnswer{Member: m[0], Err: context.Canceled}
	given := []End{EvictionEnd(m[0], notice, ledgertest.Start())}
	for name, c := range map[string]struct {
		answers []EvictionAnswer
		want    []End
	}{
		"its own word":           {[]EvictionAnswer{{Member: m[0], Value: eviction.Answer{Own: notice}}}, given},
		"two have heard it":      {[]EvictionAnswer{slow, first, second}, given},
		"it has withdrawn":       {[]EvictionAnswer{{Member: m[0]}, slow, first, second}, nil},
		"one repeats itself":     {[]EvictionAnswer{slow, first, first}, nil},
		"one is no member":       {[]EvictionAnswer{slow, first, heard(stranger, m[0], notice)}, nil},
		"one makes it graver":    {[]EvictionAnswer{slow, first, heard(m[2], m[0], eviction.Notice{Ends: 1, Evicted: true})}, given},
		"it is not of the vault": {[]EvictionAnswer{heard(m[1], stranger, notice), heard(m[2], stranger, notice)}, nil},
	} {
		if got := EvictionEnds(council, c.answers); !slices.Equal(got, c.want) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
