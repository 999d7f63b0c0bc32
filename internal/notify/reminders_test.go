package notify

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestReminders(t *testing.T) {
	const day = 24 * 60
	warning, urgent := []Condition{{Key: "disk"}}, []Condition{{Key: "disk", Urgent: true}, {Key: "disk"}}
	between := func(c []Condition, from, to int) func(int) []Condition {
		return func(minute int) []Condition {
			if minute >= from && minute < to {
				return c
			}
			return nil
		}
	}
	for name, c := range map[string]struct {
		standing func(minute int) []Condition
		blindTo  int // the minute from which conditions are judged
		deadTo   int // the minute from which the route works
		want     []string
	}{
		"a warning":    {standing: between(warning, 1, 8*day), want: []string{"1 new", "10081 reminder", "11520 over"}},
		"urgent":       {standing: between(urgent, 0, 2*day), want: []string{"0 new", "1440 reminder", "2880 over"}},
		"not judged":   {standing: between(warning, 0, 5), blindTo: 20, want: []string{"0 new", "20 over"}},
		"a dead route": {standing: between(warning, 0, 50), deadTo: 9, want: []string{"9 new", "50 over"}},
		"never sent":   {standing: between(warning, 0, 5), deadTo: 9},
		"flapping": {standing: func(m int) []Condition { return between(urgent, 0, 600)(m + m%2*600) },
			want: []string{"0 new", "1 over", "2 new", "659 over"}},
		"worse and better": {standing: func(m int) []Condition { return between([][]Condition{warning, urgent}[m%2], 0, 600)(m) },
			want: []string{"0 new", "1 new", "600 over"}},
	} {
		var got []string
		r := Reminders{}
		for minute := range 10 * day {
			now := time.Unix(1e9, 0).Add(time.Duration(minute) * time.Minute)
			for _, n := range r.Due(c.standing(minute), func(string) bool { return minute >= c.blindTo }, now) {
				if minute >= c.deadTo {
					got = append(got, fmt.Sprint(minute, " ", map[[2]bool]string{{}: "new", {true, false}: "reminder", {false, true}: "over"}[[2]bool{n.Reminder, n.Over}]))
					r.Sent(n, now)
				}
			}
		}
		if !slices.Equal(got, c.want) || len(r) > 0 {
			t.Errorf("%s: %q, with %d records left", name, got, len(r))
		}
	}
}

// A job's run and a full check share one record, and may always take turns.
func TestAPartialCheckDoesNotDelayTheEndOfAnUnsteadyCondition(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	told := Reminders{}
	check := func(judged bool, standing ...Condition) []Notice {
		now = now.Add(2 * time.Hour)
		due := told.Due(standing, func(string) bool { return judged }, now)
		for _, n := range due {
			told.Sent(n, now)
		}
		return due
	}
	away := Condition{Key: "away"}
	check(true, away)
	check(true)
	check(true, away)
	if early := append(check(true), check(false)...); len(early) > 0 {
		t.Fatalf("sent too early: %+v", early)
	}
	if due := check(true); len(due) != 1 || !due[0].Over {
		t.Errorf("want the end, got %+v", due)
	}
}
