package drill

import (
	"errors"
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/vault/drillbook"
)

// The hourly job may be all that runs on its machine, and every drill may be killed.
func TestJobReportsWithoutFinishingADrill(t *testing.T) {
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
