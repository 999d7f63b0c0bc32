package jobs

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"holdfast/internal/typed"
)

// Schedule is a set of local times that systemd, cron, launchd and Windows can all express.
// The zero value has none.
type Schedule struct {
	Hours, Minutes []int // ascending; evenly spaced over the day
	Weekdays       []int // 0 is Sunday; nil for all
	Days           []int // of the month; nil for all
	text           string
}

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
	return Schedule{Hours: multiples(1, 24), Minutes: []int{minute}, text: fmt.Sprintf("hourly :%02d", minute)}
}

var (
	hourlyAt = regexp.MustCompile(`^hourly(?: :([0-5]\d))?$`)
	daysAt   = regexp.MustCompile(`^(?:(.+?) )?(?:at )?([01]?\d|2[0-3]):([0-5]\d)$`)
)

// ParseSchedule reads a schedule. Its error lists the forms.
func ParseSchedule(text string) (Schedule, error) {
	s, ok := Schedule{text: strings.Join(strings.Fields(strings.ToLower(typed.Plain(text))), " ")}, false
	if m := hourlyAt.FindStringSubmatch(s.text); m != nil {
		return Hourly(number(m[1])), nil
	}
	if m := daysAt.FindStringSubmatch(s.text); m != nil {
		s.Hours, s.Minutes = []int{number(m[2])}, []int{number(m[3])}
		ok = s.setDays(m[1])
	} else if step, found := strings.CutPrefix(s.text, "every "); found {
		ok = s.setStep(step)
	}
	if !ok {
		return Schedule{}, fmt.Errorf(`%q is not a schedule: write "daily 03:30", "mon-fri 22:00", "monthly 1 04:00" (days 1 to 28), `+
			`"hourly :15", or "every 6h" with a step that divides an hour or a day`, text)
	}
	return s, nil
}

// number is 0 for a text that is none.
func number(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}

func multiples(step, below int) (all []int) {
	for n := 0; n < below; n += step {
		all = append(all, n)
	}
	return all
}

func (s *Schedule) setStep(text string) bool {
	d, err := typed.ParseDuration(text, typed.Minutes)
	switch {
	case err != nil || d <= 0:
	case d%time.Minute == 0 && time.Hour%d == 0:
		s.Hours, s.Minutes = multiples(1, 24), multiples(int(d/time.Minute), 60)
	case d%time.Hour == 0 && 24*time.Hour%d == 0:
		s.Hours, s.Minutes = multiples(int(d/time.Hour), 24), []int{0}
	}
	return s.Hours != nil
}

func (s *Schedule) setDays(text string) bool {
	if text == "" || text == "daily" {
		return true
	}
	if day, ok := strings.CutPrefix(text, "monthly "); ok {
		s.Days = []int{number(day)}
		return s.Days[0] >= 1 && s.Days[0] <= 28
	}
	for part := range strings.SplitSeq(strings.TrimPrefix(text, "weekly "), ",") {
		from, to, _ := strings.Cut(part, "-")
		first, last := weekday(from), weekday(cmp.Or(to, from))
		if first < 0 || last < 0 {
			return false
		}
		for n := range (last-first+7)%7 + 1 {
			s.Weekdays = append(s.Weekdays, (first+n)%7)
		}
	}
	slices.Sort(s.Weekdays)
	s.Weekdays = slices.Compact(s.Weekdays)
	return true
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

// Next returns the first time after another, in its zone; zero without a schedule. A time of day
// that occurs twice at the end of summer time is due once.
func (s Schedule) Next(after time.Time) time.Time {
	for n := range 32 {
		day := time.Date(after.Year(), after.Month(), after.Day()+n, 0, 0, 0, 0, time.UTC)
		if s.Weekdays != nil && !slices.Contains(s.Weekdays, int(day.Weekday())) || s.Days != nil && !slices.Contains(s.Days, day.Day()) {
			continue
		}
		for _, h := range s.Hours {
			for _, m := range s.Minutes {
				at := time.Date(day.Year(), day.Month(), day.Day(), h, m, 0, 0, after.Location())
				if at.After(after) && (n > 0 || h*60+m > after.Hour()*60+after.Minute()) {
					return at
				}
			}
		}
	}
	return time.Time{}
}
