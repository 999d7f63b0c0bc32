package retention

import "time"

// period names what a moment falls into: two moments have the same number if they are
// in the same hour, day, and so on.
type period func(time.Time) int64

func hour(t time.Time) int64  { return day(t)*100 + int64(t.Hour()) }
func day(t time.Time) int64   { return month(t)*100 + int64(t.Day()) }
func month(t time.Time) int64 { return int64(t.Year())*100 + int64(t.Month()) }
func year(t time.Time) int64  { return int64(t.Year()) }

func week(t time.Time) int64 {
	year, week := t.ISOWeek()
	return int64(year)*100 + int64(week)
}

// rule keeps the newest snapshot of each of count periods.
type rule struct {
	count  int
	period period // nil: every snapshot is a period of its own
	reason string
	from   time.Time     // older snapshots are left out
	within time.Duration // how far back from is
	ahead  ahead         // nil without periods
}

// rules returns the rules that are set. Durations count back from newest.
func (p Policy) rules(newest time.Time) (out []rule) {
	for _, r := range []struct {
		count  int
		within time.Duration
		period period
		reason string
		ahead  ahead
	}{
		{p.Last, 0, nil, "one of the last", nil},
		{p.Hourly, p.WithinHourly, hour, "the newest of its hour", hoursAhead},
		{p.Daily, p.WithinDaily, day, "the newest of its day", daysAhead},
		{p.Weekly, p.WithinWeekly, week, "the newest of its week", weeksAhead},
		{p.Monthly, p.WithinMonthly, month, "the newest of its month", monthsAhead},
		{p.Yearly, p.WithinYearly, year, "the newest of its year", yearsAhead},
	} {
		if r.count != 0 {
			out = append(out, rule{r.count, r.period, r.reason, time.Time{}, 0, r.ahead})
		}
		if r.within > 0 {
			out = append(out, rule{All, r.period, r.reason, newest.Add(-r.within), r.within, r.ahead})
		}
	}
	return out
}

// keep gives the rule's reason to what it keeps of complete snapshots, newest first.
// While the rule has not found all its periods, the oldest snapshot stays too: so a
// young vault keeps what will be the newest of its period one day.
func (r rule) keep(newestFirst []*Decision) {
	left, last := r.count, int64(0)
	for i, d := range newestFirst {
		number := int64(i + 1)
		if r.period != nil {
			number = r.period(d.Time)
		}
		fresh := i == 0 || number != last
		if left == 0 || d.Time.Before(r.from) || !fresh && i < len(newestFirst)-1 {
			continue
		}
		if last = number; fresh {
			d.because(r.reason)
		} else {
			d.because("the oldest so far")
		}
		d.Term = d.Term.or(r.term(newestFirst, i, left))
		if left > 0 {
			left--
		}
	}
}
