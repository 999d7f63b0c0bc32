package timer

import (
	"errors"
	"slices"
	"strings"
	"time"

	cronlib "github.com/netresearch/go-cron"
)

// ParseCron reads the five fields of a crontab, or a word such as @daily.
func ParseCron(text string) (Times, error) {
	if strings.Contains(text, "=") {
		return Times{}, errors.New("times are this machine's local ones; leave out the time zone")
	}
	parsed, err := cronlib.MustNewParser(cronlib.Minute | cronlib.Hour | cronlib.Dom | cronlib.Month | cronlib.Dow | cronlib.Descriptor).Parse(text)
	if err != nil {
		return Times{}, err
	}
	spec, ok := parsed.(*cronlib.SpecSchedule)
	if !ok {
		return Times{}, errors.New(`it names no time of day; write an interval as "every 6h"`)
	}
	t := Times{
		Minutes: members(spec.Minute, 0, 59), Hours: members(spec.Hour, 0, 23), Months: members(spec.Month, 1, 12),
		Days: members(spec.Dom, 1, 31), Weekdays: members(spec.Dow, 0, 6),
	}
	if slices.ContainsFunc([][]int{t.Minutes, t.Hours, t.Months, t.Days, t.Weekdays}, func(f []int) bool { return f == nil }) {
		return Times{}, errors.New("a field has no value")
	}
	if err := t.dropFullLists(strings.Fields(text)); err != nil {
		return Times{}, err
	}
	if t.next(time.Unix(0, 0).UTC()).IsZero() {
		return Times{}, errors.New("these months have no such day")
	}
	return t, nil
}

// dropFullLists applies cron's rule for days: if neither field is a star, a day that is in either counts.
func (t *Times) dropFullLists(fields []string) error {
	star := func(i int) bool { return len(fields) != 5 || slices.Contains([]string{"*", "*/1", "?"}, fields[i]) }
	either := !star(2) && !star(4)
	if either && strings.ContainsAny(fields[2]+fields[4], "*?") {
		return errors.New("crons differ on whether a step such as */2 among the days narrows the weekdays or adds to them; write it as a range, such as 1-31/2, to add")
	}
	allDays, allWeekdays := len(t.Days) == 31, len(t.Weekdays) == 7
	if allDays || either && allWeekdays {
		t.Days = nil
	}
	if allWeekdays || either && allDays {
		t.Weekdays = nil
	}
	if len(t.Months) == 12 {
		t.Months = nil
	}
	return nil
}

func members(bits uint64, first, last int) (all []int) {
	for n := first; n <= last; n++ {
		if bits&(1<<n) != 0 {
			all = append(all, n)
		}
	}
	return all
}
