//go:build slow

package bucketpast

import (
	"testing"

	"holdfast/bucket"
	"holdfast/vault/deletion/longpast"
)

func TestAnErasureNamesTheHeldStatesAndLeavesThem(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.rule = longpast.Default()
		w.put("11/a", "stays")
		w.upkeep()
		w.put("12/a", "goes")
		w.put("13/a", "stays")
		w.nextMonth(day)
		w.upkeep()
		w.remove("12/a")
		plan, err := w.PlanErasure(t.Context())
		w.check(err)
		if len(plan.States) != 2 || plan.States[0].Deleted != 0 || plan.States[1].Deleted != 1 || !plan.LockedUntil.IsZero() {
			t.Fatalf("the plan is %+v", plan)
		}
		if until := plan.States[1].Until; !plan.Last.After(until) || !plan.Unheld.Before(until) {
			t.Errorf("the dates are %+v", plan)
		}
		w.check(w.store.Erase(t.Context(), plan.Erasure))
		w.heldStates(2)
	})
}

func TestAnErasureNamesALockThatSharesALog(t *testing.T) {
	inWorld(t, bucket.Settings{Locking: true, Versioning: bucket.Versioned}, func(t *testing.T, w *world) {
		until := w.Now().Add(400 * day)
		w.put("11/a", noise(100<<10))
		w.put("12/a", "goes")
		w.lock("11/a", bucket.Lock{Mode: bucket.Governance, Until: until})
		w.upkeep()
		w.edit(func(e *bucket.Editor) error { return dropLatest(e, "12/a") })
		if plan, err := w.PlanErasure(t.Context()); err != nil || plan.LockedUntil.Before(until) || plan.Last.Before(until) {
			t.Errorf("the plan is %+v: %v", plan, err)
		}
	})
}
