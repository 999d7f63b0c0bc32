package typed

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"holdfast/internal/lazy"
)

// ErrMoment says that a text is neither a day, nor an instant, nor a duration from now on.
var ErrMoment = errors.New("not a time")

// FormatTime writes a time for a person: on the clock of this machine, with its offset from UTC, as in
// 2026-03-14 18:00:05+01:00. Every reader in this package takes it back, in any zone.
func FormatTime(t time.Time) string { return formatIn(t, time.Local) }

func formatIn(t time.Time, zone *time.Location) string {
	t = t.In(zone)
	if _, offset := t.Zone(); offset%60 != 0 { // some old offsets have seconds, which the form cannot hold
		t = t.UTC()
	}
	return t.Format("2006-01-02 15:04:05-07:00")
}

// ParseMoment reads an end in time: a month or a day, which is over at its midnight, an instant, or a
// duration from now on. The error is ErrMoment.
func ParseMoment(s string, now time.Time) (time.Time, error) {
	d, ok := readDate(Plain(s), now)
	switch {
	case !ok || d.unit == years: // a number alone may be a duration that lacks its unit
		span, err := readSpan(s, Plain(s))
		if err != nil {
			return time.Time{}, err
		}
		return now.Add(span), nil
	case d.unit >= days:
		return d.last().Add(time.Nanosecond), nil
	}
	return d.start, nil
}

// ParseLeast is ParseMoment for a promise that must not end early: the years of a duration last until their anniversary.
func ParseLeast(s string, now time.Time) (time.Time, error) {
	end, err := ParseMoment(s, now)
	if span, noSpan := ParseDuration(s, Refused); noSpan == nil && namesYears().MatchString(Plain(s)) {
		return Anniversary(now, span), nil
	}
	return end, err
}

var namesYears = lazy.Regexp(`(?i)\d\s*y`)

// Anniversary adds a duration to a time, and the leap days of its whole years. It is never earlier than the plain sum.
func Anniversary(from time.Time, span time.Duration) time.Time {
	if end := from.AddDate(int(span/year), 0, 0).Add(span % year); end.After(from.Add(span)) {
		return end
	}
	return from.Add(span)
}

// ParsePast reads the end of a past period: the last moment of a month, a day or a second, or a duration
// before now, with or without "ago". The error is ErrMoment.
func ParsePast(s string, now time.Time) (time.Time, error) {
	if d, ok := readDate(Plain(s), now); ok && d.unit != years {
		return d.last(), nil
	}
	span, err := readSpan(s, strings.TrimSuffix(Plain(s), " ago"))
	if err != nil {
		return time.Time{}, err
	}
	return date{now.Add(-span), seconds}.last(), nil
}

// ParsePeriod returns the first and last moment of a year, a month, a day, a second, or the second
// that lies a duration before now. The error is ErrMoment.
func ParsePeriod(s string, now time.Time) (first, last time.Time, err error) {
	if d, ok := readDate(Plain(s), now); ok {
		return d.start.Truncate(time.Second), d.last(), nil
	}
	last, err = ParsePast(s, now)
	return last.Truncate(time.Second), last, err
}

// ParseWhole is ParsePeriod for a text that has to name a period in full. It refuses a duration and a time
// of day without seconds, which would stand for a single second.
func ParseWhole(s string, now time.Time) (first, last time.Time, err error) {
	if d, ok := readDate(Plain(s), now); !ok || d.unit == minutes {
		return first, last, fmt.Errorf("%w: %q is not a day, month or year, such as 2026-03, or a time with its seconds", ErrMoment, s)
	}
	return ParsePeriod(s, now)
}

// readSpan reads the duration in a text that was typed as s.
func readSpan(s, text string) (time.Duration, error) {
	d, err := ParseDuration(text, Refused)
	if errors.As(err, new(unclear)) {
		return 0, fmt.Errorf("%w: %w", ErrMoment, err)
	}
	if err != nil {
		return 0, fmt.Errorf("%w: %q (write 2026-12-10, 2026-12-10T18:00:00Z, 6h or 30d)", ErrMoment, s)
	}
	return d, nil
}
