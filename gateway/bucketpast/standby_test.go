//go:build slow

package bucketpast

import (
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketloss"
)

func TestAGatewayThatWritesAgainKnowsWhatTheOtherHasDecided(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.stop()
		cutOff := w.memory.Client(1)
		own, err := tablestore.Open(t.Context(), tablestore.Config{Ledger: cutOff, Device: w.Device, Dir: t.TempDir(), Standby: true})
		w.check(err)
		defer own.Close(t.Context())
		first := New(own, w)
		w.Keeper = first
		w.put("a", "content")
		w.look()
		w.skip(day)
		w.put("b", "more content")
		w.look()
		w.remove("a", "b")
		if len(w.look().Losses) != 1 {
			t.Fatal("the loss is not found")
		}

		cutOff.CrashAfter(0)
		other := w.memory.Client(1)
		s, err := tablestore.Open(t.Context(), tablestore.Config{Ledger: other, Device: w.Device, Dir: t.TempDir(), Standby: true})
		w.check(err)
		time.Sleep(15 * time.Second)
		if w.Keeper = New(s, w); len(w.look().Losses) != 1 {
			t.Error("the standby does not know the loss")
		}
		w.decide(bucketloss.Decision{Accept: true})
		cutOff.CrashAfter(-1)
		w.check(s.Close(t.Context()))
		time.Sleep(15 * time.Second)
		if w.Keeper = first; own.Defers() || len(w.look().Losses) != 0 {
			t.Errorf("the first gateway does not write, or has revived the loss: %+v", own.Stats())
		}
	})
}
