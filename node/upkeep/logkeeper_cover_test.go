//go:build slow

package upkeep_test

import (
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/nodetest"
	"holdfast/node/upkeep"
)

// A holder without the ledger believes that a segment is certified when more members say so than may lie.
func TestCoverByTheMembersWord(t *testing.T) {
	b, ctx := nodetest.NewBench(t, 4), t.Context()
	who := &nodetest.FakeWitnesses{Vault: b.Vault}
	k := &upkeep.LogKeeper{Volume: b.Volume, Charters: &members.Charters{Volume: b.Volume, Witnesses: who, Log: b.Log}, Now: b.Clock.Now, Log: b.Log}
	b.Shelf.OnClosed = k.Closed
	g := b.Gateway("device", ledger.Full)
	c, _ := nodetest.Closing(t, []byte("record"), ".")
	if err := g.Append(ctx, g.Log(1), 0, []byte("record")); err != nil {
		t.Fatal(err)
	}
	if err := g.Close(ctx, g.Log(1), c); err != nil {
		t.Fatal(err)
	}
	const certified, locked = ledger.SegmentCertified, ledger.SegmentLocked
	for i, step := range []struct {
		says      []ledger.State
		later     time.Duration
		uncovered int64
	}{
		{nil, time.Minute, 1},
		{[]ledger.State{certified, locked, locked, locked}, time.Minute, 1},
		{[]ledger.State{certified, certified}, -time.Hour, 0}, // the clock is set back
	} {
		who.Says = b.Say(step.says...)
		b.Clock.Advance(step.later)
		if err := k.Cover(ctx); err != nil || b.Stores().Logs.Total().Files != step.uncovered {
			t.Errorf("step %d: %+v, %v", i, b.Stores().Logs.Total(), err)
		}
	}
}
