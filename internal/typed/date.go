package typed

import (
	"strconv"
	"strings"
	"time"

	"holdfast/internal/lazy"
)

// dateUnit is the smallest part that a date names.
type dateUnit int

const (
	seconds dateUnit = iota
	minutes
	days
	months
	years
)

// date is a place in the calendar.
type date struct {
	start time.Time
	unit  dateUnit
}

// dateForms are the forms that mean the same everywhere: 01/02/2027 is not among them. A zone may follow each.
var dateForms = [...][]string{
	seconds: {
		"2006-1-2 15:04:05", "2006-1-2T15:04:05", "2.1.2006 15:04:05",
		"2006-01-02T15-04-05", "20060102T150405", // in names of folders and files
		"Mon, 2 Jan 2006 15:04:05", "Mon 2006-01-02 15:04:05", // in mail and HTTP; by systemd
	},
	minutes: {"2006-1-2 15:04", "2006-1-2T15:04", "2.1.2006 15:04", "2 Jan 2006, 15:04", "2006年1月2日 15:04"},
	days:    {"2006-1-2", "2006/1/2", "2006.1.2", "20060102", "2.1.2006", "2 Jan 2006", "2 January 2006", "Jan 2, 2006", "January 2, 2006"},
	months:  {"2006-1", "January 2006", "Jan 2006"},
	years:   {"2006"},
}

var (
	// withOffset is a time of day and its offset from UTC. Go adds the name of the zone.
	withOffset = lazy.Regexp(`^(.*\d:\d\d(?:[.,]\d+)?) ?(?:UTC)?([+-])([01]\d|2[0-3])(?::?([0-5]\d))?(?: [A-Z]{3,5}| [+-]\d{2,4})?$`)
	// withUTC is a time in UTC. A folder of mount may have a mark and an ID behind it.
	withUTC = lazy.Regexp(`(?i)^(.*\d) ?(?:UTC|GMT|Z(?:-partial)?(?:-[0-9a-f]{8,64})?)$`)
	// unixTime is the form of metrics: seconds since 1970.
	unixTime = lazy.Regexp(`^(?:@\d{1,11}|\d{10})$`)
)

// readDate reads every form in which holdfast shows a time. Without a zone it is on the clock of now.
func readDate(text string, now time.Time) (date, bool) {
	if unixTime().MatchString(text) {
		n, err := strconv.ParseInt(strings.TrimPrefix(text, "@"), 10, 64)
		return date{time.Unix(n, 0).In(now.Location()), seconds}, err == nil
	}
	text, zone := cutZone(Hours24(text), now.Location())
	if d, ok := readIn(withoutWords(text, now.In(zone)), zone); ok {
		return d, true
	}
	// Abbreviations are ambiguous, so only that of this machine's zone at that time is known.
	i := strings.LastIndexByte(text, ' ')
	d, ok := readIn(text[:max(i, 0)], zone)
	for _, near := range []time.Duration{0, -time.Hour, time.Hour} { // an hour repeats when summer time ends
		t := d.start.Add(near)
		if name, _ := t.Zone(); ok && name == text[i+1:] && t.Format(time.DateTime) == d.start.Format(time.DateTime) {
			return date{t, d.unit}, true
		}
	}
	return date{}, false
}

func cutZone(text string, local *time.Location) (string, *time.Location) {
	if m := withOffset().FindStringSubmatch(text); m != nil {
		offset, _ := time.ParseDuration(m[2] + m[3] + "h0" + m[4] + "m")
		return m[1], time.FixedZone("", int(offset.Seconds()))
	}
	if m := withUTC().FindStringSubmatch(text); m != nil {
		return m[1], time.UTC
	}
	return text, local
}

// withoutWords replaces today or yesterday at the start of a text by that day.
func withoutWords(text string, now time.Time) string {
	word, _, _ := strings.Cut(text, " ")
	back, known := map[string]int{"today": 0, "yesterday": 1}[strings.ToLower(word)]
	if !known {
		return text
	}
	y, m, d := now.Date()
	return time.Date(y, m, d-back, 0, 0, 0, 0, time.UTC).Format(time.DateOnly) + text[len(word):]
}

func readIn(text string, zone *time.Location) (date, bool) {
	for i, forms := range dateForms {
		for _, form := range forms {
			if unit := dateUnit(i); unit < days {
				if t, err := time.ParseInLocation(form, text, zone); err == nil {
					return date{t, unit}, true
				}
			} else if t, err := time.Parse(form, text); err == nil {
				return date{dayStart(t, zone), unit}, true
			}
		}
	}
	return date{}, false
}

// dayStart returns when the day of t begins in a zone. Where summer time begins at midnight, that is at 01:00.
func dayStart(t time.Time, zone *time.Location) time.Time {
	start := time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, zone)
	if start.Day() != t.Day() {
		_, start = start.ZoneBounds()
	}
	return start
}

// last returns the last moment of a date. A time of day stands for its second, since times are shown
// without their fractions.
func (d date) last() time.Time {
	y, m, n := d.start.Date()
	switch {
	case d.unit == years:
		y++
	case d.unit == months:
		m++
	case d.unit == days:
		n++
	case d.start.Nanosecond() == 0:
		return d.start.Add(time.Second - time.Nanosecond)
	default:
		return d.start
	}
	return dayStart(time.Date(y, m, n, 0, 0, 0, 0, time.UTC), d.start.Location()).Add(-time.Nanosecond)
}
