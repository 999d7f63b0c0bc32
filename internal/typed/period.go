package typed

import (
	"strings"
	"time"
)

// ParsePeriod returns the first and last moment of a year, a month, a day, a second, or the second
// that lies a duration before now. The error is ErrMoment.
func ParsePeriod(s string, now time.Time) (first, last time.Time, err error) {
	s = strings.TrimSuffix(Plain(s), " ago")
	for _, unit := range []struct {
		forms        []string
		months, days int
	}{{[]string{"2006"}, 12, 0}, {[]string{"2006-1", "January 2006", "Jan 2006"}, 1, 0}, {days, 0, 1}} {
		for _, form := range unit.forms {
			if t, err := time.ParseInLocation(form, s, now.Location()); err == nil {
				return t, t.AddDate(0, unit.months, unit.days).Add(-time.Nanosecond), nil
			}
		}
	}
	for _, form := range []string{"2006-1-2 15:04:05 -0700", "2.1.2006 15:04", "2.1.2006 15:04:05", "2.1.2006 15:04:05 -0700"} {
		if t, err := time.ParseInLocation(form, s, now.Location()); err == nil {
			return t, t.Add(time.Second - time.Nanosecond), nil
		}
	}
	last, err = ParsePast(s, now)
	return last.Truncate(time.Second), last, err
}
