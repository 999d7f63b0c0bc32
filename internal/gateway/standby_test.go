package gateway

import (
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/bucket/tablestore"
	"holdfast/internal/vault/bucketview"
)

func TestAStandbyRepeatsAWarningOnlyAfterAnHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		said := ""
		warn := withoutRepeats(func(text string) { said += text })
		for range 3 {
			warn("a")
			warn("b")
			time.Sleep(40 * time.Minute)
		}
		if said != "abab" {
			t.Errorf("the log has %q", said)
		}
	})
}

func TestAStandbyTellsOnlyOfChangesOfWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		home, full := t.TempDir(), well()
		waiting := Status{Stats: tablestore.Stats{Standby: true, Trouble: tablestore.ErrStandby}, Open: true}
		full.Full = true
		r := newRig(t, home)
		r.spend(t, time.Hour, waiting)
		r.spend(t, time.Minute, full, "gateway_full")
		r.noteUnheld(true)
		deposed := waiting
		deposed.Changes = []tablestore.Change{{Time: time.Now()}}
		r.spend(t, time.Hour, deposed, "gateway_changed")
		deposed.Changes = append(deposed.Changes, tablestore.Change{Time: time.Now()})
		r.spend(t, time.Hour, deposed, "gateway_changed")
		r.stop()
		r = newRig(t, home)
		defer r.stop()
		r.spend(t, 72*time.Hour, waiting) // the writer judges the room and the holds
		if all, err := bucketview.GatewayConcerns(r.cfg.Home, r.cfg.Name, time.Now()); len(all) > 0 || err != nil {
			t.Errorf("at the end, status has %+v, %v", all, err)
		}
		r.spend(t, time.Hour, Status{}, "gateway_unwritable") // it sees no writer, and cannot become one
	})
}
