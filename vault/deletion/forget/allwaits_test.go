//go:build slow

package forget

import (
	"testing"
	"time"

	"holdfast/ledger"
)

func TestADateCountsWhatFollowsRetention(t *testing.T) {
	const day = 24 * time.Hour
	made := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	plain := ledger.Terms{Retention: 30 * day, Cooling: 14 * day}
	expiring := plain
	expiring.Expiry = ledger.Expiry{After: 90 * 24 * 3600, Newer: 1}
	for name, c := range map[string]struct {
		terms         ledger.Terms
		early         bool
		expires, want time.Duration
	}{
		"a request follows":                {plain, false, 0, 44 * day},
		"automatic expiry follows":         {expiring, false, 90 * day, 90 * day},
		"the owner asks before that":       {expiring, true, 90 * day, 44 * day},
		"automatic expiry is over by then": {expiring, false, 30 * day, 30 * day},
	} {
		if got := (Wait{made.Add(30 * day), "retention"}).then(c.terms, made.Add(c.expires), c.early); got.Until.Sub(made) != c.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
