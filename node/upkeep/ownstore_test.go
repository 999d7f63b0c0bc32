//go:build slow

package upkeep

import (
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/p2p"
)

func TestOnlyAStoreRepairsPromptly(t *testing.T) {
	const own, other = "own-3fa2b1c9/disk-1", "own-00000000/disk-1"
	for zones, want := range map[[3]string]bool{
		{own, own, "own-3fa2b1c9/disk-2"}: true, {own, own, ""}: false, {own, own, other}: false, {"", own, own}: false,
	} {
		var w Steward
		w.Keys.Cert.Zone = zones[0]
		if w.isOwnStore(ledger.Charter{Members: []ledger.Member{{Zone: zones[1]}, {Zone: zones[2]}}}) != want {
			t.Errorf("%q: want %v", zones, want)
		}
	}
}

func TestAFullSeatIsTriedAgainWhenItHasRoom(t *testing.T) {
	t.Parallel()
	b, w, _ := newSteward(t)
	seat, vault := p2p.Node{Certificate: w.Keys.Cert}, b.Vault.ID()
	at, operator := target{vault, seat.Certificate.Node}, operatorIn{vault, seat.Certificate.Operator}
	isPausedWith := func(space int64) bool {
		seat.Space = space
		w.endPausesWithRoom(vault, []p2p.Node{seat})
		return w.targetBackedOff(at) || w.operatorPaused(operator)
	}
	isPausedWith(1 << 30)
	w.targetBackoff[at], w.operatorPause[operator] = w.Now().Add(time.Hour), operatorPause{since: w.Now(), length: time.Hour}
	if !isPausedWith(2<<20) || !isPausedWith(3<<20) {
		t.Error("a full seat is tried at every look")
	}
	if isPausedWith(100 << 20) {
		t.Error("a seat with room is still left alone")
	}
}
