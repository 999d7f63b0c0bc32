//go:build slow

package drill

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/vault/drillbook"
)

// The hourly job may be all that runs on its machine, and every drill may be killed.
func TestJobReportsWithoutFinishingADrill(t *testing.T) {
	effort.Slow(t)
	s := newShop(t)
	s.backup(t, map[string]string{"orders": "bread"})
	s.Every = 7 * 24 * time.Hour
	s.Progress = func(*Progress) func() {
		if st := s.reported(t); len(st.Entries) != 1 || !st.Entries[0].Overdue(st.Now.Add(24*time.Hour)) {
			t.Errorf("the members expect no drill while the first one runs: %+v", st)
		}
		return func() {}
	}
	_, err := s.Run(t.Context())
	must(t, err)

	log, err := drillbook.Open(t.Context(), s.Home, s.Profile, s.Options)
	must(t, err)
	must(t, log.Begin(s.Kind(s.Profile.Device), s.Every, time.Now()))
	log.Close() // as by a kill
	if _, err := s.Run(t.Context()); !errors.Is(err, ErrNotDue) {
		t.Fatal(err)
	}
	if alarms := s.reported(t).Alarms(); len(alarms) != 1 || alarms[0].Result != ledger.DrillUnfinished {
		t.Errorf("the members do not know of the killed drill: %+v", alarms)
	}
}

func TestEarlierScheduleCarriesOver(t *testing.T) {
	effort.Slow(t)
	s := newShop(t)
	s.backup(t, map[string]string{"orders": "bread"})
	old := Plan{Scratch: t.TempDir(), Check: "check", Every: 24 * time.Hour, Command: func(context.Context, string) error { return nil }}
	job := old
	job.Check, job.FormerCheck = "cd $DIR/db1; check", old.Check
	byHand, other := job, job
	byHand.Every, other.Check = 0, "cd $DIR/db2; check"
	wantScheduled := func(plans ...Plan) {
		t.Helper()
		got := map[ledger.DrillKind]bool{}
		for _, e := range s.reported(t).Entries {
			if e.Every > 0 {
				got[e.Kind] = true
			}
		}
		for _, p := range plans {
			if !got[p.Kind(s.Profile.Device)] || len(got) != len(plans) {
				t.Fatalf("want %q among %d schedules: %v", p.Check, len(plans), got)
			}
		}
	}
	s.run(t, old, ledger.DrillPassed)
	s.run(t, byHand, ledger.DrillPassed)
	wantScheduled(old)
	s.run(t, job, ledger.DrillPassed)
	wantScheduled(job)

	s.run(t, old, ledger.DrillPassed) // a second job, whose command has no cd
	s.Plan = job
	if _, err := s.Run(t.Context()); !errors.Is(err, ErrNotDue) {
		t.Fatal(err)
	}
	wantScheduled(job, old)

	must(t, os.RemoveAll(filepath.Join(s.Home.Dir, "drills"))) // only the members know the schedule
	s.run(t, other, ledger.DrillPassed)
	wantScheduled(job, other)
}
