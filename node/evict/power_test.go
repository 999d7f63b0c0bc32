//go:build slow

package evict

import (
	"testing"

	"holdfast/internal/dev/powercut"
	"holdfast/ledger"
)

// A cancelled eviction that came back after a power cut would go on to erase the vault's shards.
func TestEachStageSurvivesAPowerCut(t *testing.T) {
	disk, w := powercut.New(t), newWorld(t)
	w.Evictor.Dir = disk.Dir
	for _, action := range []Action{GiveNotice, Confirm, Cancel} {
		must(t, w.order(action))
		after := w.Evictor.Config
		after.Dir = disk.Image(t, powercut.Cut{Step: disk.Now()})
		if got := Open(after).Of(w.Vault.ID()).Stage; got != w.stage() || got == "" {
			t.Errorf("after %s, a power cut leaves the stage %q, want %q", action, got, w.stage())
		}
		if action == GiveNotice {
			w.pass(ledger.Notice)
		}
	}
}
