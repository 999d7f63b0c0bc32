package timer

import (
	"fmt"
	"time"
)

// series is evenly spaced times of one day, in minutes since midnight.
type series struct{ first, step, count int }

// seriesOf divides ascending times into series. Fewer than three times do not form one.
func seriesOf(times []int) (all []series) {
	for len(times) > 0 {
		s := series{first: times[0], count: 1}
		if len(times) >= 3 && times[1]-times[0] == times[2]-times[1] {
			for s.step = times[1] - times[0]; s.count < len(times) && times[s.count] == s.first+s.count*s.step; {
				s.count++
			}
		}
		all, times = append(all, s), times[s.count:]
	}
	return all
}

// series returns the shorter of two divisions: that of the whole day, or one for each minute of the hour.
func (t Times) series() []series {
	whole := seriesOf(t.ofDay())
	var byMinute []series
	for _, m := range t.Minutes {
		byMinute = append(byMinute, seriesOf(Times{Hours: t.Hours, Minutes: []int{m}}.ofDay())...)
	}
	if len(byMinute) < len(whole) {
		return byMinute
	}
	return whole
}

// xml returns the elements that start the series on a day. The repetition ends between the last time and the
// next step, since versions of Windows differ on whether its very end counts.
func (s series) xml(day time.Time) string {
	text := fmt.Sprintf("<StartBoundary>%sT%02d:%02d:00</StartBoundary>", day.Format(time.DateOnly), s.first/60, s.first%60)
	if s.count > 1 {
		text += fmt.Sprintf("<Repetition><Interval>PT%dM</Interval><Duration>PT%dM</Duration></Repetition>", s.step, (s.count-1)*s.step+min(s.step-1, 1))
	}
	return text
}

// taskTriggers begins every trigger after now: Windows would make up for an earlier time. What is left of a
// series that has begun today is a trigger of its own.
func taskTriggers(c Calendar, now time.Time) (triggers []string, _ error) {
	today, minute := time.Date(now.Year(), now.Month(), now.Day(), 0, 0, 0, 0, time.UTC), now.Hour()*60+now.Minute()
	needed := 0 // at the worst time of day
	for _, t := range c.apart() {
		for _, s := range t.series() {
			needed += min(s.count, 2)
			day := today
			if s.first <= minute {
				day = today.AddDate(0, 0, 1)
			}
			triggers = append(triggers, "<CalendarTrigger>"+s.xml(day)+taskDays(t)+"</CalendarTrigger>")
			if s.first > minute || s.count == 1 || !t.hasDay(today) {
				continue
			}
			if past := (minute-s.first)/s.step + 1; past < s.count {
				triggers = append(triggers, "<TimeTrigger>"+series{s.first + past*s.step, s.step, s.count - past}.xml(today)+"</TimeTrigger>")
			}
		}
	}
	if needed > mostTriggers {
		return nil, fmt.Errorf("%w: a task of Windows has at most %d triggers, and these times need %d", ErrInexpressible, mostTriggers, needed)
	}
	return triggers, nil
}

// taskDays needs Days and Weekdays apart.
func taskDays(t Times) string {
	weekdays := list("DaysOfWeek", t.Weekdays, func(d int) string { return "<" + time.Weekday(d).String() + "/>" })
	switch {
	case t.Months == nil && t.Weekdays != nil:
		return "<ScheduleByWeek><WeeksInterval>1</WeeksInterval>" + weekdays + "</ScheduleByWeek>"
	case t.Months == nil && t.Days == nil:
		return "<ScheduleByDay><DaysInterval>1</DaysInterval></ScheduleByDay>"
	case t.Months == nil:
		t.Months = Steps(1, 1, 13)
	}
	months := list("Months", t.Months, func(m int) string { return "<" + time.Month(m).String() + "/>" })
	if t.Weekdays != nil {
		const everyWeek = "<Weeks><Week>1</Week><Week>2</Week><Week>3</Week><Week>4</Week><Week>Last</Week></Weeks>"
		return "<ScheduleByMonthDayOfWeek>" + everyWeek + weekdays + months + "</ScheduleByMonthDayOfWeek>"
	}
	if t.Days == nil {
		t.Days = Steps(1, 1, 32)
	}
	return "<ScheduleByMonth>" + list("DaysOfMonth", t.Days, func(d int) string { return fmt.Sprintf("<Day>%d</Day>", d) }) + months + "</ScheduleByMonth>"
}

func list(name string, values []int, element func(int) string) string {
	text := "<" + name + ">"
	for _, v := range values {
		text += element(v)
	}
	return text + "</" + name + ">"
}
