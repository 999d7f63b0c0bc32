//go:build slow

package oldvault

import (
	"strings"
	"testing"
)

func TestAGapHasItsReasonAndOnlyAStepThatHelps(t *testing.T) {
	writes := Writes{Entries: 7, Undos: 1}
	moved := func(c Carried) Move { return Move{Stage: "moved", Progress: Progress{Carried: &c}} }
	if _, isOpen := moved(Carried{Writes: writes, Proven: true, Whole: true}).Gap(writes); isOpen {
		t.Error("a whole move has a gap")
	}
	for _, c := range []struct {
		move      Move
		why       string
		lateHelps bool
	}{
		{Move{}, "no record", false},
		{Move{Stage: "moved"}, "an older holdfast", true},
		{moved(Carried{Writes: writes, Whole: true, Doubt: "too few nodes answer"}), "(too few nodes answer)", true},
		{moved(Carried{Writes: Writes{Entries: 6, Undos: 2}, Proven: true, Whole: true}), "written to", true},
		{moved(Carried{Writes: Writes{Entries: 7}, Proven: true, Whole: true}), "from the trash", true},
		{moved(Carried{Writes: writes, Proven: true, NoRoom: true, LacksStates: true}), "no room", true},
		{moved(Carried{Writes: writes, Proven: true, Unread: true, Chosen: true}), "could not be carried", true},
		{moved(Carried{Writes: writes, Proven: true, Chosen: true}), "you chose", false},
		{moved(Carried{Writes: writes, Proven: true, KeepsLoss: true}), "sudden loss", false},
		{moved(Carried{Writes: writes, Proven: true, LacksStates: true, KeepsLoss: true}), "held states", false},
		{moved(Carried{Writes: writes, Proven: true}), "read back", true},
	} {
		if gap, isOpen := c.move.Gap(writes); !isOpen || !strings.Contains(gap.Why, c.why) || (gap.Late != "") != c.lateHelps {
			t.Errorf("want %q, got %+v", c.why, gap)
		}
	}
}
