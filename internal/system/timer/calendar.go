package timer

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Times are the local times of one line of a crontab. All lists are ascending.
type Times struct {
	Minutes, Hours []int
	Months         []int // nil for all
	// Days are those of the month, and Weekdays begin with Sunday as 0. Nil is no restriction. If both are
	// given, a day that is in either counts.
	Days, Weekdays []int
}

// Calendar is the union of some Times.
type Calendar []Times

// longestGap is the most days between two equal dates: a century may lack a 29 February.
const longestGap = 8 * 366

// Next returns the first time after another, in its zone; zero if there is none. A time of day
// that occurs twice at the end of summer time is due once.
func (c Calendar) Next(after time.Time) (first time.Time) {
	for _, t := range c {
		if at := t.next(after); !at.IsZero() && (first.IsZero() || at.Before(first)) {
			first = at
		}
	}
	return first
}

func (t Times) next(after time.Time) time.Time {
	for n := 0; n <= longestGap && len(t.Hours) > 0; n++ {
		day := time.Date(after.Year(), after.Month(), after.Day()+n, 0, 0, 0, 0, time.UTC)
		if !t.hasDay(day) {
			continue
		}
		for _, minute := range t.ofDay() {
			at := time.Date(day.Year(), day.Month(), day.Day(), 0, minute, 0, 0, after.Location())
			if at.After(after) && (n > 0 || minute > after.Hour()*60+after.Minute()) {
				return at
			}
		}
	}
	return time.Time{}
}

func (t Times) hasDay(day time.Time) bool {
	if t.Months != nil && !slices.Contains(t.Months, int(day.Month())) {
		return false
	}
	return t.Days == nil && t.Weekdays == nil || slices.Contains(t.Days, day.Day()) || slices.Contains(t.Weekdays, int(day.Weekday()))
}

// ofDay lists the times of day, in minutes since midnight.
func (t Times) ofDay() (all []int) {
	for _, h := range t.Hours {
		for _, m := range t.Minutes {
			all = append(all, h*60+m)
		}
	}
	return all
}

// apart returns the same times with Days and Weekdays never given together. Only cron reads the two as alternatives.
func (c Calendar) apart() (all Calendar) {
	for _, t := range c {
		if t.Days != nil && t.Weekdays != nil {
			byWeek := t
			byWeek.Days, t.Weekdays = nil, nil
			all = append(all, byWeek)
		}
		all = append(all, t)
	}
	return all
}

// Steps lists the numbers from first to below end.
func Steps(first, step, end int) (all []int) {
	for n := first; n < end; n += step {
		all = append(all, n)
	}
	return all
}

// field lists some of all possible values; none and all are a star.
func field(format string, values []int, all int) string {
	if len(values) == 0 || len(values) == all {
		return "*"
	}
	var texts []string
	for _, v := range values {
		texts = append(texts, fmt.Sprintf(format, v))
	}
	return strings.Join(texts, ",")
}

// hourlyStep returns the longest step that divides an hour and does not exceed an interval, in minutes.
// A longer one could always fall into the hours in which the machine is off.
func hourlyStep(every time.Duration) int {
	step := max(1, int(min(every, time.Hour)/time.Minute))
	for 60%step != 0 {
		step--
	}
	return step
}

// calendarFor stands for an interval where a scheduler has none. It avoids the full hour: backups begin
// then, and are faster if they have the machine's index for themselves.
func calendarFor(every time.Duration) Calendar {
	step := hourlyStep(every)
	first := step / 2
	if step == 60 {
		first = 37
	}
	return Calendar{{Minutes: Steps(first, step, 60), Hours: Steps(0, 1, 24)}}
}
