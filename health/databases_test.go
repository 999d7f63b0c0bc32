//go:build slow

package health_test

import (
	"testing"
	"time"

	"holdfast/health"
	"holdfast/health/healthtest"
	"holdfast/health/lossalarm"
	"holdfast/internal/concern"
	"holdfast/snapshot/dblog"
	"holdfast/vault/jobs"
)

func TestADatabaseHasOneConcernAtMost(t *testing.T) {
	now := healthtest.Now()
	listed := func(age time.Duration) health.Database {
		return health.Database{Name: "orders", From: now.AddDate(0, 0, -9), To: now.Add(-age), IsListed: true}
	}
	service := func(f *health.Facts, s dblog.Status) {
		s.Database = "orders"
		f.Jobs[0].Following = jobs.Following{Log: &s, LogHeard: now, LogRuns: true}
	}
	for name, c := range map[string]struct {
		database health.Database
		change   func(*health.Facts)
		want     concern.Kind
	}{
		"it is sent":         {listed(299 * time.Second), func(*health.Facts) {}, ""},
		"it is silent":       {listed(5 * time.Minute), func(*health.Facts) {}, lossalarm.LogSilent},
		"that is accepted":   {listed(time.Hour), func(f *health.Facts) { f.Databases[0].IsEnded = true }, ""},
		"it has no second":   {health.Database{Name: "orders", IsListed: true}, func(*health.Facts) {}, health.LogNoBase},
		"its chain is new":   {listed(time.Hour), func(f *health.Facts) { service(f, dblog.Status{}) }, health.LogNoBase},
		"a base is running":  {listed(time.Hour), func(f *health.Facts) { service(f, dblog.Status{}); f.Jobs[0].Open = true }, ""},
		"at its standby":     {listed(time.Hour), func(f *health.Facts) { service(f, dblog.Status{Standby: true}) }, lossalarm.LogSilent},
		"it has just failed": {listed(time.Hour), func(f *health.Facts) { service(f, dblog.Status{Error: "no login", FailingSince: now}) }, health.LogInterrupted},
		"it keeps failing": {listed(time.Hour), func(f *health.Facts) {
			service(f, dblog.Status{Error: "no login", FailingSince: now.Add(-time.Hour)})
		}, health.JobFailed},
		"a gateway says so": {listed(time.Hour), func(f *health.Facts) {
			f.Reported = []concern.Concern{lossalarm.Silent("orders", lossalarm.LastWrite{Time: now})}
		}, lossalarm.LogSilent},
	} {
		f := healthtest.Healthy()
		f.Now, f.Databases = now, []health.Database{c.database}
		c.change(&f)
		if all := f.Concerns(); len(all) > 1 || append(all, concern.Concern{})[0].Kind != c.want {
			t.Errorf("%s: %v", name, all)
		}
	}
}
