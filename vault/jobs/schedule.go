package jobs

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"holdfast/internal/lazy"
	"holdfast/internal/system/timer"
	"holdfast/internal/typed"
)

// Schedule is a set of local times. The zero value has none. A schedule that needs several lines of a crontab
// shows only the first in its fields; Next and Calendar know all.
type Schedule struct {
	Hours, Minutes []int // ascending
	Weekdays       []int // 0 is Sunday; nil for all
	Days           []int // of the month; nil for all. With Weekdays, a day that is in either counts.
	Months         []int // nil for all
	others         timer.Calendar
	text           string
}

// Calendar returns the times for a timer.
func (s Schedule) Calendar() timer.Calendar {
	return append(timer.Calendar{{Minutes: s.Minutes, Hours: s.Hours, Months: s.Months, Days: s.Days, Weekdays: s.Weekdays}}, s.others...)
}

// Next returns the first time after another, in its zone; zero without a schedule. A time of day
// that occurs twice at the end of summer time is due once.
func (s Schedule) Next(after time.Time) time.Time { return s.Calendar().Next(after) }

func (s Schedule) String() string { return s.text }

// IsZero reports whether there is no schedule.
func (s Schedule) IsZero() bool { return s.text == "" }

// MarshalText implements encoding.TextMarshaler.
func (s Schedule) MarshalText() ([]byte, error) { return []byte(s.text), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *Schedule) UnmarshalText(text []byte) (err error) {
	*s, err = ParseSchedule(string(text))
	return err
}

// Hourly is the schedule for one minute of each hour.
func Hourly(minute int) Schedule {
	return Schedule{Hours: timer.Steps(0, 1, 24), Minutes: []int{minute}, text: fmt.Sprintf("hourly :%02d", minute)}
}

// longestSchedule limits the bytes of a schedule, and so the lines of a crontab.
const longestSchedule = 1000

const timeOfDay = `([01]?\d|2[0-3]):([0-5]\d)`

var (
	hourlyAt   = lazy.Regexp(`^hourly(?: :([0-5]\d))?$`)
	daysAt     = regexp.MustCompile(`^(?:(.+?) )??(?:at )?(` + timeOfDay + `(?:(?:, ?| and | )` + timeOfDay + `)*)$`)
	oneTime    = regexp.MustCompile(timeOfDay)
	cronFields = lazy.Regexp(`^@|^\S*=|^[\d*][^:]* [^:]*$`)

	errNoForm = errors.New(`write "daily 03:30", "daily 03:30, 15:30", "mon-fri 22:00", "monthly 1 04:00" (days 1 to 28), "hourly :15", ` +
		`"every 6h" with a step that divides an hour or a day, or a cron expression such as "30 3 * * 1-5"`)
)

// ParseSchedule reads a schedule, or several with semicolons between them. Its error lists the forms.
func ParseSchedule(text string) (Schedule, error) {
	plain := strings.Join(strings.Fields(strings.ToLower(typed.Hours24(typed.Plain(text)))), " ")
	if len(plain) > longestSchedule {
		return Schedule{}, fmt.Errorf("the schedule is longer than %d bytes; a cron expression may be shorter", longestSchedule)
	}
	if m := hourlyAt().FindStringSubmatch(plain); m != nil {
		return Hourly(number(m[1])), nil
	}
	var all timer.Calendar
	for part := range strings.SplitSeq(plain, ";") {
		c, err := parseCalendar(strings.TrimSpace(part))
		if err != nil {
			return Schedule{}, fmt.Errorf("%q is not a schedule: %w", text, err)
		}
		all = append(all, c...)
	}
	t := all[0]
	return Schedule{Hours: t.Hours, Minutes: t.Minutes, Weekdays: t.Weekdays, Days: t.Days, Months: t.Months, others: all[1:], text: plain}, nil
}

func parseCalendar(text string) (timer.Calendar, error) {
	if m := hourlyAt().FindStringSubmatch(text); m != nil {
		return Hourly(number(m[1])).Calendar(), nil
	}
	if m := daysAt.FindStringSubmatch(text); m != nil {
		days, err := parseDays(m[1])
		return atTimes(days, m[2]), err
	}
	if step, found := strings.CutPrefix(text, "every "); found {
		return parseStep(step)
	}
	if cronFields().MatchString(text) {
		t, err := timer.ParseCron(text)
		return timer.Calendar{t}, err
	}
	return nil, errNoForm
}

// number is 0 for a text that is none.
func number(text string) int {
	n, _ := strconv.Atoi(strings.TrimSpace(text))
	return n
}

func ascending(values []int) []int { return slices.Compact(slices.Sorted(slices.Values(values))) }

// atTimes puts times of day that have the same minute together.
func atTimes(days timer.Times, list string) (c timer.Calendar) {
	var hours [60][]int
	for _, m := range oneTime.FindAllStringSubmatch(list, -1) {
		hours[number(m[2])] = append(hours[number(m[2])], number(m[1]))
	}
	for minute, h := range hours {
		if h != nil {
			days.Minutes, days.Hours = []int{minute}, ascending(h)
			c = append(c, days)
		}
	}
	return c
}

func parseStep(text string) (timer.Calendar, error) {
	d, err := typed.ParseDuration(text, typed.Minutes)
	switch {
	case err != nil || d <= 0:
	case d%time.Minute == 0 && time.Hour%d == 0:
		return timer.Calendar{{Hours: timer.Steps(0, 1, 24), Minutes: timer.Steps(0, int(d/time.Minute), 60)}}, nil
	case d%time.Hour == 0 && 24*time.Hour%d == 0:
		return timer.Calendar{{Hours: timer.Steps(0, int(d/time.Hour), 24), Minutes: []int{0}}}, nil
	}
	return nil, errNoForm
}

func parseDays(text string) (t timer.Times, _ error) {
	if text == "" || text == "daily" {
		return t, nil
	}
	if days, ok := strings.CutPrefix(text, "monthly "); ok {
		for day := range strings.SplitSeq(days, ",") {
			if number(day) < 1 || number(day) > 28 {
				return t, errNoForm
			}
			t.Days = ascending(append(t.Days, number(day)))
		}
		return t, nil
	}
	for part := range strings.SplitSeq(strings.TrimPrefix(text, "weekly "), ",") {
		from, to, _ := strings.Cut(part, "-")
		first, last := weekday(from), weekday(cmp.Or(to, from))
		if first < 0 || last < 0 {
			return t, errNoForm
		}
		for n := range (last-first+7)%7 + 1 {
			t.Weekdays = append(t.Weekdays, (first+n)%7)
		}
	}
	t.Weekdays = ascending(t.Weekdays)
	return t, nil
}

func weekday(name string) int {
	name = strings.TrimSpace(name)
	for d := range 7 {
		if len(name) >= 3 && strings.HasPrefix(strings.ToLower(time.Weekday(d).String()), name) {
			return d
		}
	}
	return -1
}
