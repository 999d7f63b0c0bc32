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

// Period is the part of a policy that is about hours, days or longer periods.
type Period struct {
	Name   string // such as daily
	Count  *int
	Within *time.Duration

	unit    string
	longest time.Duration
	period  period
	ahead   ahead
}

// Periods lists the rules of all periods, the shortest first. They point into the policy.
func (p *Policy) Periods() []Period {
	const wholeDay = 24 * time.Hour
	return []Period{
		{"hourly", &p.Hourly, &p.WithinHourly, "hour", time.Hour, hour, hoursAhead},
		{"daily", &p.Daily, &p.WithinDaily, "day", wholeDay, day, daysAhead},
		{"weekly", &p.Weekly, &p.WithinWeekly, "week", 7 * wholeDay, week, weeksAhead},
		{"monthly", &p.Monthly, &p.WithinMonthly, "month", 31 * wholeDay, month, monthsAhead},
		{"yearly", &p.Yearly, &p.WithinYearly, "year", 366 * wholeDay, year, yearsAhead},
	}
}

// rules returns the rules that are set. Durations count back from newest.
func (p Policy) rules(newest time.Time) (out []rule) {
	if p.Last != 0 {
		out = append(out, rule{count: p.Last, reason: "one of the last"})
	}
	for _, r := range p.Periods() {
		reason := "the newest of its " + r.unit
		if *r.Count != 0 {
			out = append(out, rule{*r.Count, r.period, reason, time.Time{}, 0, r.ahead})
		}
		if *r.Within > 0 {
			out = append(out, rule{All, r.period, reason, newest.Add(-*r.Within), *r.Within, r.ahead})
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
