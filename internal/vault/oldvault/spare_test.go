//go:build slow

package oldvault

import (
	"strings"
	"testing"
)

func TestAGapHasItsReasonAndOnlyAStepThatHelps(t *testing.T) {
	const entries = 7
	moved := func(c Carried) Move { return Move{Stage: "moved", Progress: Progress{Carried: &c}} }
	if _, isOpen := moved(Carried{Entries: entries, Proven: true, Whole: true}).Gap(entries); isOpen {
		t.Error("a whole move has a gap")
	}
	for _, c := range []struct {
		move      Move
		why       string
		lateHelps bool
	}{
		{Move{}, "no record", false},
		{Move{Stage: "moved"}, "an older holdfast", true},
		{moved(Carried{Entries: entries, Whole: true, Doubt: "too few nodes answer"}), "(too few nodes answer)", true},
		{moved(Carried{Entries: entries - 1, Proven: true, Whole: true}), "after the move", true},
		{moved(Carried{Entries: entries, Proven: true, NoRoom: true, LacksStates: true}), "no room", true},
		{moved(Carried{Entries: entries, Proven: true, Unread: true, Chosen: true}), "could not be carried", true},
		{moved(Carried{Entries: entries, Proven: true, Chosen: true}), "you chose", false},
		{moved(Carried{Entries: entries, Proven: true, KeepsLoss: true}), "sudden loss", false},
		{moved(Carried{Entries: entries, Proven: true, LacksStates: true, KeepsLoss: true}), "held states", false},
		{moved(Carried{Entries: entries, Proven: true}), "read back", true},
	} {
		if gap, isOpen := c.move.Gap(entries); !isOpen || !strings.Contains(gap.Why, c.why) || (gap.Late != "") != c.lateHelps {
			t.Errorf("want %q, got %+v", c.why, gap)
		}
	}
}
