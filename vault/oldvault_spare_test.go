//go:build slow

package vault_test

import (
	"strings"
	"testing"
	"time"

	"holdfast/vault/oldvault"
)

func TestAGapHasItsReasonAndOnlyAStepThatHelps(t *testing.T) {
	writes := oldvault.Writes{Entries: 7, Undos: 1}
	moved := func(c oldvault.Carried) oldvault.Move {
		return oldvault.Move{Stage: "moved", Progress: oldvault.Progress{Carried: &c}}
	}
	if _, isOpen := moved(oldvault.Carried{Writes: writes, Proven: true, Whole: true}).Gap(writes); isOpen {
		t.Error("a whole move has a gap")
	}
	for _, c := range []struct {
		move      oldvault.Move
		why       string
		lateHelps bool
	}{
		{oldvault.Move{}, "no record", false},
		{oldvault.Move{Stage: "moved"}, "an older holdfast", true},
		{moved(oldvault.Carried{Writes: writes, Whole: true, Doubt: "too few nodes answer"}), "(too few nodes answer)", true},
		{moved(oldvault.Carried{Writes: oldvault.Writes{Entries: 6, Undos: 2}, Proven: true, Whole: true}), "written to", true},
		{moved(oldvault.Carried{Writes: oldvault.Writes{Entries: 7}, Proven: true, Whole: true}), "from the trash", true},
		{moved(oldvault.Carried{Writes: writes, Proven: true, NoRoom: true, LacksStates: true}), "no space", true},
		{moved(oldvault.Carried{Writes: writes, Proven: true, Unread: true, Chosen: true}), "could not be carried", true},
		{moved(oldvault.Carried{Writes: writes, Proven: true, Chosen: true}), "you chose", false},
		{moved(oldvault.Carried{Writes: writes, Proven: true, KeepsLoss: true}), "sudden loss", false},
		{moved(oldvault.Carried{Writes: writes, Proven: true, LacksStates: true, KeepsLoss: true}), "held states", false},
		{moved(oldvault.Carried{Writes: writes, Proven: true, SecondsUntil: time.Unix(2e9, 0)}), "seconds from before the move, which count until 2033-05", true},
		{moved(oldvault.Carried{Writes: writes, Proven: true}), "read back", true},
	} {
		if gap, isOpen := c.move.Gap(writes); !isOpen || !strings.Contains(gap.Why, c.why) || (gap.Late != "") != c.lateHelps {
			t.Errorf("want %q, got %+v", c.why, gap)
		}
	}
}
