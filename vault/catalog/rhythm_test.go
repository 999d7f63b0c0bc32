//go:build slow

package catalog

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"holdfast/snapshot"
)

// A source is late by its own rhythm, and no night, weekend, first day of trying out or past
// outage makes a false alarm.
func TestRhythm(t *testing.T) {
	monday := time.Date(2026, 3, 2, 2, 0, 0, 0, time.UTC)
	const day = 24 * time.Hour
	every := func(step time.Duration, count int, skip func(time.Time) bool) (out []time.Time) {
		for i := range count {
			if at := monday.Add(time.Duration(i) * step); skip == nil || !skip(at) {
				out = append(out, at)
			}
		}
		return out
	}
	weekend := func(at time.Time) bool { return at.Weekday() == time.Saturday || at.Weekday() == time.Sunday }
	for name, c := range map[string]struct {
		times          []time.Time
		after, notYet  time.Duration // since the last backup: late, and not late
		withoutARhythm bool
	}{
		"none":                         {withoutARhythm: true},
		"one":                          {times: every(day, 1, nil), withoutARhythm: true},
		"an afternoon of trying out":   {times: every(10*time.Minute, 20, nil), withoutARhythm: true},
		"two nights":                   {times: every(day, 3, nil), withoutARhythm: true},
		"every night":                  {times: every(day, 60, nil), notYet: 35 * time.Hour, after: 37 * time.Hour},
		"for a few nights":             {times: every(day, 4, nil), notYet: 35 * time.Hour, after: 37 * time.Hour},
		"tried out, then every night":  {times: append([]time.Time{monday.Add(-9 * time.Hour), monday.Add(-8 * time.Hour)}, every(day, 5, nil)...), notYet: 35 * time.Hour, after: 37 * time.Hour},
		"every night of a working day": {times: every(day, 40, weekend), notYet: 4 * day, after: 5 * day},
		"every hour":                   {times: every(time.Hour, 24*30, nil), notYet: 170 * time.Minute, after: 4 * time.Hour},
		"every hour, since yesterday":  {times: every(time.Hour, 24*4, nil), notYet: 35 * time.Hour, after: 37 * time.Hour},
		"every hour in the office": {times: every(time.Hour, 24*30, func(at time.Time) bool { return weekend(at) || at.Hour() < 8 || at.Hour() > 18 }),
			notYet: 3 * day, after: 5 * day},
		"every month":                    {times: every(30*day, 12, nil), notYet: 40 * day, after: 46 * day},
		"every night but for an outage":  {times: every(day, 40, func(at time.Time) bool { return at.Sub(monday) > 10*day && at.Sub(monday) < 20*day }), notYet: 35 * time.Hour, after: 37 * time.Hour},
		"long ago by hand, then nightly": {times: append([]time.Time{monday.Add(-300 * day), monday.Add(-200 * day)}, every(day, 70, nil)...), notYet: 35 * time.Hour, after: 37 * time.Hour},
	} {
		pause, late := rhythm(c.times)
		if c.withoutARhythm != (late == 0) || late < pause {
			t.Errorf("%s: a pause of %v, late after %v", name, pause, late)
		}
		if late > 0 && (late <= c.notYet || late >= c.after) {
			t.Errorf("%s: late after %v, not between %v and %v", name, late, c.notYet, c.after)
		}
	}
}

func TestOverdue(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		due, ended time.Duration
		want       bool
	}{{time.Hour, time.Hour, false}, {-time.Hour, time.Hour, true}, {-time.Hour, -time.Minute, false}} {
		s := Source{Due: now.Add(c.due), Ended: now.Add(c.ended)}
		if s.Overdue(now) != c.want {
			t.Errorf("due in %v, ended in %v: overdue is %v", c.due, c.ended, !c.want)
		}
	}
	if (Source{}).Overdue(now) {
		t.Error("without a rhythm it is overdue")
	}
}

func TestSourceGoesOnElsewhere(t *testing.T) {
	at := func(day int) time.Time { return time.Date(2026, 3, day, 0, 0, 0, 0, time.UTC) }
	all := []Source{
		{Device: "old", Host: "web", Paths: []string{"/srv"}, first: at(1), Last: at(5)},
		{Device: "new", Host: "web", Paths: []string{"/srv"}, first: at(6), Last: at(9)},
		{Device: "old", Host: "web", Paths: []string{"/etc"}, first: at(1), Last: at(5)},
		{Device: "twin 1", Host: "localhost", Paths: []string{"/srv"}, first: at(1), Last: at(5)},
		{Device: "twin 2", Host: "localhost", Paths: []string{"/srv"}, first: at(2), Last: at(9)},
		{Device: "fewer", Host: "db", Paths: []string{"/srv"}, first: at(1), Last: at(5)},
		{Device: "fewer", Host: "db", Paths: []string{"/home"}, first: at(1), Last: at(5)},
		{Device: "fewer", Host: "db", Paths: []string{"/var"}, first: at(1), Last: at(7)},
		{Device: "fewer", Host: "db", Paths: []string{"/etc", "/srv", "/var"}, first: at(6), Last: at(9)},
		{Device: "closed", first: at(1), Last: at(2)},
		{Device: "closed too", first: at(3), Last: at(4)},
	}
	left := ""
	for _, s := range withoutSucceeded(all) {
		left += s.Device + ", "
	}
	if left != "new, old, twin 1, twin 2, fewer, fewer, fewer, closed, closed too, " {
		t.Errorf("left are %s", left)
	}
}

// The nightly backups stop, and then one is made by hand, with a folder more or on a new machine:
// that the next night is missed is told all the same.
func TestOneByHandHidesNothing(t *testing.T) {
	at := func(day int) time.Time { return time.Date(2026, 3, day, 0, 0, 0, 0, time.UTC) }
	old := Source{Device: "web", Host: "web", Paths: []string{"/srv"}, first: at(1), Last: at(20), Every: 24 * time.Hour}
	old.lateAfter(36 * time.Hour)
	for name, byHand := range map[string]Source{
		"a folder more": {Device: "web", Host: "web", Paths: []string{"/etc", "/srv"}},
		"a new machine": {Device: "new", Host: "web", Paths: []string{"/srv"}},
	} {
		byHand.first, byHand.Last = at(22), at(22)
		left := withoutSucceeded([]Source{old, byHand})
		if len(left) != 1 || left[0].Last != at(22) {
			t.Fatalf("%s: left are %+v", name, left)
		}
		if got := left[0]; got.Overdue(at(23)) || !got.Overdue(at(24)) {
			t.Errorf("%s: it is overdue at %v", name, got.Due)
		}
	}
}

// Nor do two by hand, of which only the first goes on with the nightly ones.
func TestTwoByHandHideNothing(t *testing.T) {
	at := func(day int) time.Time { return time.Date(2026, 3, day, 0, 0, 0, 0, time.UTC) }
	old := Source{Device: "web", Host: "web", Paths: []string{"/srv"}, first: at(1), Last: at(20), Every: 24 * time.Hour}
	old.lateAfter(36 * time.Hour)
	same := Source{Device: "new", Host: "web", Paths: []string{"/srv"}, first: at(21), Last: at(21)}
	more := Source{Device: "new", Host: "web", Paths: []string{"/etc", "/srv"}, first: at(22), Last: at(22)}
	if left := withoutSucceeded([]Source{more, same, old}); len(left) != 1 || left[0].Overdue(at(23)) || !left[0].Overdue(at(24)) {
		t.Errorf("left are %+v", left)
	}
}

// A revoked device is never overdue, so it must not take over the source of one that is in use.
func TestRevokedDeviceHidesNoSource(t *testing.T) {
	at := func(day int) time.Time { return time.Date(2026, 3, day, 0, 0, 0, 0, time.UTC) }
	web := Source{Device: "web", Host: "web", Paths: []string{"/srv"}, first: at(1), Last: at(20), Every: 24 * time.Hour}
	web.lateAfter(36 * time.Hour)
	stolen := Source{Device: "till", Host: "web", Paths: []string{"/srv"}, first: at(21), Last: at(21), revoked: true}
	if left := withoutSucceeded([]Source{web, stolen}); len(left) != 2 || !left[0].Overdue(at(24)) || left[1].Overdue(at(24)) {
		t.Errorf("left are %+v", left)
	}
}

// A device whose clock is ahead at its first backup hides neither itself nor, if it says that it has
// the paths of another machine, a backup of that machine that is missing.
func TestTimeToComeHidesNoSource(t *testing.T) {
	at := func(day int) time.Time { return time.Date(2026, 3, day, 0, 0, 0, 0, time.UTC) }
	web := Source{Device: "web", Host: "web", Paths: []string{"/srv"}, first: at(1), Last: at(20), Every: 24 * time.Hour}
	web.lateAfter(36 * time.Hour)
	liar := Source{Device: "till", Host: "web", Paths: []string{"/srv"}, first: at(20).AddDate(50, 0, 0), Last: at(10)}
	left := withoutSucceeded([]Source{web, liar})
	if len(left) != 2 || !left[0].Overdue(at(22)) || left[1].Overdue(at(22)) {
		t.Errorf("left are %+v", left)
	}
}

// growingList is the backups of 20 nights, of a list of files that grows by one each night.
func growingList(files int) (all []Source) {
	const nights = 20
	var paths []string
	for i := range files + nights {
		paths = append(paths, fmt.Sprintf("/srv/shop/photos/%08d.jpeg", i))
	}
	for i := range nights {
		at := time.Date(2026, 3, 1+i, 0, 0, 0, 0, time.UTC)
		all = append(all, Source{Device: "web", Host: "web", Paths: paths[:files+i], first: at, Last: at})
	}
	return all
}

func TestGrowingListIsOneSource(t *testing.T) {
	all := growingList(100)
	newest := all[len(all)-1].Last
	if left := withoutSucceeded(all); len(left) != 1 || !left[0].Last.Equal(newest) {
		t.Errorf("%d sources are left", len(left))
	}
}

func BenchmarkGrowingList(b *testing.B) {
	all := growingList(10_000)
	for b.Loop() {
		withoutSucceeded(slices.Clone(all))
	}
}

// The backups of a folder have stopped, and those of lists of files in it go on: it is missed.
func TestListsDoNotStandForTheirFolder(t *testing.T) {
	at := func(day int) time.Time { return time.Date(2026, 3, day, 0, 0, 0, 0, time.UTC) }
	of := func(within bool, first, last int) Source {
		snap := Snapshot{Info: snapshot.Snapshot{Host: "web", Paths: [][]byte{[]byte("/srv")}, Within: within}}
		return Source{Device: "web", Host: "web", Paths: snap.Names(), first: at(first), Last: at(last)}
	}
	left := withoutSucceeded([]Source{of(false, 1, 9), of(true, 10, 10), of(true, 11, 11)})
	if len(left) != 2 || !left[0].Last.Equal(at(9)) || !left[1].Last.Equal(at(11)) {
		t.Errorf("left are %+v", left)
	}
}

// A folder is taken out of a job, or put back. Only the job's newest paths can be overdue, and by its rhythm so far.
func TestJobWithOtherPathsIsOneSource(t *testing.T) {
	at := func(day int) time.Time { return time.Date(2026, 3, day, 0, 0, 0, 0, time.UTC) }
	old := Source{Device: "web", Host: "web", Paths: []string{"/etc", "/srv"}, first: at(5), Last: at(20), Every: 24 * time.Hour, job: "job:shop"}
	old.lateAfter(36 * time.Hour)
	for _, first := range []int{1, 21} {
		fewer := Source{Device: "web", Host: "web", Paths: []string{"/srv"}, first: at(first), Last: at(21), job: "job:shop"}
		if left := withoutSucceeded([]Source{old, fewer}); len(left) != 1 || left[0].Overdue(at(22)) || !left[0].Overdue(at(23)) {
			t.Errorf("left are %+v", left)
		}
		if fewer.job = "job:other"; len(withoutSucceeded([]Source{old, fewer})) != 2 {
			t.Error("another job hides the source")
		}
	}
}
