package typed

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"holdfast/internal/lazy"
)

// ErrDuration says that a text is no duration.
var ErrDuration = errors.New("not a duration")

// unclear is an error about a duration that can be read in two ways.
type unclear struct{ error }

func (u unclear) Unwrap() error { return u.error }

// M is what a lone "m" stands for where a duration is read. Users of restic mean months,
// users of Go and Prometheus minutes: where the wrong one would lose something, it is
// refused.
type M int

// What "6m" is.
const (
	Refused M = iota // "write 6mo or 6min"
	Months           // how long backups are kept
	Minutes          // how often a node does something
)

const (
	day   = 24 * time.Hour
	month = 31 * day
	year  = 365 * day
)

var timeUnits = map[string]time.Duration{
	"y": year, "yr": year, "yrs": year, "year": year, "years": year,
	"mo": month, "mos": month, "mon": month, "month": month, "months": month,
	"w": 7 * day, "wk": 7 * day, "wks": 7 * day, "week": 7 * day, "weeks": 7 * day,
	"d": day, "day": day, "days": day,
	"h": time.Hour, "hr": time.Hour, "hrs": time.Hour, "hour": time.Hour, "hours": time.Hour,
	"min": time.Minute, "mins": time.Minute, "minute": time.Minute, "minutes": time.Minute,
	"s": time.Second, "sec": time.Second, "secs": time.Second, "second": time.Second, "seconds": time.Second,
	"ms": time.Millisecond, "us": time.Microsecond, "µs": time.Microsecond, "μs": time.Microsecond, "ns": time.Nanosecond,
}

// one is a number and its unit. A comma after it separates, as in 1y,6mo: it begins no decimals.
var one = lazy.Regexp(`^([0-9][0-9 '_]*[.,]?[0-9]*(?:e[0-9]+)?|[.,][0-9]+)\s*([a-zµμ]+)[\s,]*`)

// ParseDuration reads a duration as people write it: numbers with units.
//
//	30d  12h  90min  90s  1w  6mo  1y  1.5d  30 days  1 year
//	2y5m7d  1d12h  1h30m  1h 30m
//
// A year has 365 days and a month 31. Between others "m" is clear: months after years and
// before weeks or days, minutes after hours and before seconds. Alone it is what the
// caller says; so it is in 5m3h for Months. With Minutes, all that Go reads has Go's meaning, unless it is negative.
// The error is ErrDuration, with what was typed and what may be.
func ParseDuration(s string, m M) (time.Duration, error) {
	d, notGo := time.ParseDuration(s)
	isGo := notGo == nil && d >= 0
	if m == Minutes && isGo {
		return d, nil
	}
	wrong := fmt.Errorf("%w: %q (write 30d or 12h)", ErrDuration, s)
	text := strings.ToLower(strings.TrimPrefix(strings.TrimSuffix(Plain(s), "."), "+"))
	if text == "0" {
		return 0, nil
	}
	parts := partsOf(text)
	total := 0.0
	for i, p := range parts {
		unit, known := timeUnits[p.unit]
		if p.unit == "m" {
			if unit, known = m.between(parts, i), true; unit == 0 {
				return 0, unclear{fmt.Errorf("%w: %q could mean months or minutes (write %smo or %smin)", ErrDuration, s, p.number, p.number)}
			}
		}
		n, clear, ok := number(p.number)
		if !clear && unit <= time.Second && !strings.Contains(p.number, ",") { // as Go writes 1.234s
			n, clear, ok = number(p.number + "0")
		}
		if !clear {
			return 0, unclear{fmt.Errorf("%w: %q is ambiguous: the separator could mark thousands or decimals", ErrDuration, s)}
		}
		if total += n * float64(unit); !known || !ok || total >= math.MaxInt64 {
			return 0, wrong
		}
	}
	if len(parts) == 0 {
		return 0, wrong
	}
	return time.Duration(total), nil
}

// part is a number and its unit.
type part struct{ number, unit string }

// partsOf splits a duration; nothing is one that has anything else in it.
func partsOf(text string) (parts []part) {
	for text != "" {
		found := one().FindStringSubmatch(text)
		if found == nil || len(parts) > 0 && text[0] == '.' { // 1yr.6mo may mean 6 months or 0.6
			return nil
		}
		parts, text = append(parts, part{strings.TrimSpace(found[1]), found[2]}), text[len(found[0]):]
	}
	return parts
}

// between returns what the "m" of a part is, by the units beside it, or 0 if that is not
// clear.
func (m M) between(parts []part, i int) time.Duration {
	var before, after time.Duration
	if i > 0 {
		before = timeUnits[parts[i-1].unit]
	}
	if i+1 < len(parts) {
		after = timeUnits[parts[i+1].unit]
	}
	switch {
	case before == year || after >= day || m == Months && i == 0 && after == time.Hour:
		return month
	case before == time.Hour || after > 0 && after <= time.Second:
		return time.Minute
	case before != 0 || after != 0:
		return 0
	case m == Months:
		return month
	case m == Minutes:
		return time.Minute
	}
	return 0
}
