package gateway

import (
	"testing"
	"testing/synctest"
	"time"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/tablestore"
	"holdfast/vault/buckets/bucketview"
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
		if all, err := bucketview.IdleGateway(r.cfg.Home, r.cfg.Name, time.Now()); len(all) > 0 || err != nil {
			t.Errorf("at the end, the standby is idle: %+v, %v", all, err)
		}
		r.spend(t, time.Hour, Status{}, "gateway_unwritable") // it sees no writer, and cannot become one
	})
}

func TestAPairTellsOfMissingOrDifferentKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, set := newRig(t, t.TempDir()), &accesskeys.Set{}
		defer r.stop()
		r.cfg.Standby, r.accessKeys = true, func() *accesskeys.Set { return set }
		same := Status{Stats: tablestore.Stats{Standby: true, Trouble: tablestore.ErrStandby}, Open: true}
		other := same
		other.OtherKeys = true
		r.spend(t, 5*time.Minute, same, "gateway_keys")
		set, _ = accesskeys.NewSet(accesskeys.Generate("old"))
		r.spend(t, time.Hour, same, "gateway_keys over")
		r.spend(t, 2*time.Minute, other) // the file is being copied
		r.spend(t, time.Hour, same)
		r.spend(t, 5*time.Minute, other, "gateway_keys")
		r.spend(t, time.Hour, well()) // it has taken over with those keys
		set, _ = accesskeys.NewSet(accesskeys.Generate("new"))
		r.spend(t, time.Hour, well(), "gateway_keys over")
	})
}
