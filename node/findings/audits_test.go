//go:build slow

package findings

import (
	"slices"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/node/audit"
	"holdfast/node/repair"
)

// What audits say of a holder, and what repair makes of it: who is only suspect is never
// gone, who is gone has no grace left, and who has said that it would be away is waited
// for.
func TestConditionOfHolders(t *testing.T) {
	t.Parallel()
	node, grace := ident.PublicKey{1}, 24*time.Hour
	for _, c := range []struct {
		state         ledger.HolderState
		down, excused time.Duration
		want          repair.Condition
	}{
		{ledger.HolderOK, 0, 0, repair.Condition{}},
		{ledger.HolderFailed, 0, 0, repair.Condition{}},
		{ledger.HolderDraining, 0, 0, repair.Condition{Leaving: true}},
		{ledger.HolderPaused, 0, 0, repair.Condition{Silent: 1}},
		{ledger.HolderSuspect, 3 * time.Hour, 0, repair.Condition{Silent: 3 * time.Hour}},
		{ledger.HolderSuspect, 30 * time.Hour, 0, repair.Condition{Silent: grace - 1}},
		{ledger.HolderSuspect, 2 * time.Hour, 50 * time.Hour, repair.Condition{Silent: 52 * time.Hour, Excused: 50 * time.Hour}},
		{ledger.HolderAway, 0, 50 * time.Hour, repair.Condition{Silent: 50*time.Hour + 1, Excused: 50 * time.Hour}},
		{ledger.HolderGone, 25 * time.Hour, time.Hour, repair.Condition{Silent: 26 * time.Hour, Excused: time.Hour}},
		{ledger.HolderGone, 0, 0, repair.Condition{Silent: grace}},
		{"a word of a later version", time.Hour, 0, repair.Condition{Silent: time.Hour}},
	} {
		a := Audits{Holders: map[ident.PublicKey]audit.Holder{node: {Node: node, State: c.state, Down: c.down, Excused: c.excused, Weight: 7}}}
		if got := a.Condition(node, grace); got != c.want {
			t.Errorf("%s for %v: %+v, want %+v", c.state, c.down, got, c.want)
		}
		if a.Weight(node) != 7 || a.Weight(ident.PublicKey{2}) != NewcomerWeight || a.Condition(ident.PublicKey{2}, grace) != (repair.Condition{}) {
			t.Error("weights, or the condition of a node that is not known")
		}
	}
}

// A shard is missing only where it is placed with the node that lacks it: one that has
// moved since is not.
func TestMissingShardsOfThoseWhoHoldThem(t *testing.T) {
	t.Parallel()
	m, s := custody.New(), ident.SumDagCBOR([]byte("s"))
	var held []int
	for i := range 4 {
		held = append(held, m.Holder(custody.Holder{Node: ident.PublicKey{byte(i + 1)}, Operator: ident.PublicKey{byte(i + 1)}}))
	}
	held[3] = custody.Nowhere
	m.Add(custody.Segment{CID: s, Code: erasure.Code{K: 2, N: 4}, RowSize: 9, Held: held})
	var a Audits
	for index, node := range map[int]byte{0: 1, 1: 3, 3: 4, 99: 1} {
		a.missing.add(custody.Shard{Segment: s, Index: index}, ident.PublicKey{node})
		a.missing.add(custody.Shard{Segment: ident.SumDagCBOR([]byte("t")), Index: index}, ident.PublicKey{node})
	}
	a.missing.sort()
	if got := a.Lost(m, s); !slices.Equal(got, []int{0}) {
		t.Errorf("missing: %v", got)
	}
	if got := a.Lost(m, ident.SumDagCBOR([]byte("t"))); got != nil {
		t.Errorf("of a segment that is not there: %v", got)
	}
}
