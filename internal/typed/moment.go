package typed

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// ErrMoment says that a text is neither a day, nor an instant, nor a duration from now on.
var ErrMoment = errors.New("not a time")

// days are the forms of a day that mean one day everywhere: 01/02/2027 is not among them.
var days = []string{"2006-1-2", "2006/1/2", "2006.1.2", "20060102", "2.1.2006", "2 Jan 2006", "2 January 2006", "Jan 2, 2006", "January 2, 2006"}

// instants are those of a time of the day, on the clock of this machine.
var instants = []string{"2006-1-2 15:04", "2006-1-2 15:04:05", "2006-1-2T15:04", "2006-1-2T15:04:05"}

// ParseMoment reads an end in time: a day, which is over at its midnight, an instant, or a
// duration from now on. The error is ErrMoment.
func ParseMoment(s string, now time.Time) (time.Time, error) { return parseMoment(s, now, 1) }

// ParsePast reads the end of a past period: the last moment of a day or of a second, or a duration before
// now, with or without "ago". The error is ErrMoment.
func ParsePast(s string, now time.Time) (time.Time, error) {
	s = strings.TrimSuffix(Plain(s), " ago")
	for _, form := range days {
		if t, err := time.ParseInLocation(form, s, now.Location()); err == nil {
			return t.AddDate(0, 0, 1).Add(-time.Nanosecond), nil
		}
	}
	t, err := parseMoment(s, now, -1)
	if err == nil && t.Nanosecond() == 0 {
		t = t.Add(time.Second - time.Nanosecond) // times are printed without their fractions
	}
	return t, err
}

func parseMoment(s string, now time.Time, direction time.Duration) (time.Time, error) {
	text := Plain(s)
	for _, form := range days {
		if t, err := time.ParseInLocation(form, text, now.Location()); err == nil {
			return t.AddDate(0, 0, 1), nil
		}
	}
	for _, form := range instants {
		if t, err := time.ParseInLocation(form, text, now.Location()); err == nil {
			return t, nil
		}
	}
	if t, err := time.Parse(time.RFC3339, text); err == nil {
		return t, nil
	}
	d, err := ParseDuration(text, Refused)
	if errors.As(err, new(unclear)) {
		return time.Time{}, fmt.Errorf("%w: %w", ErrMoment, err)
	}
	if err != nil {
		return time.Time{}, fmt.Errorf("%w: %q (write 2026-12-10, 2026-12-10T18:00:00Z, 6h or 30d)", ErrMoment, s)
	}
	return now.Add(direction * d), nil
}
