package retention

import "time"

// Term says how long the rules for times and tags keep a snapshot if backups go on. The zero value is a
// snapshot that none of them keeps: Last has no term, since it depends on how often backups are made.
type Term struct {
	Until   time.Time
	Endless bool // a tag or an unlimited count keeps it, or it has long been the last copy of a file
}

func (t Term) or(u Term) Term {
	if u.Until.After(t.Until) {
		t.Until = u.Until
	}
	t.Endless = t.Endless || u.Endless
	return t
}

// ahead returns the beginning of the nth period after that of a moment.
type ahead func(t time.Time, n int) time.Time

func hoursAhead(t time.Time, n int) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour()+n, 0, 0, 0, t.Location())
}

func daysAhead(t time.Time, n int) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day()+n, 0, 0, 0, 0, t.Location())
}

func weeksAhead(t time.Time, n int) time.Time {
	sinceMonday := (int(t.Weekday()) + 6) % 7
	return time.Date(t.Year(), t.Month(), t.Day()-sinceMonday+7*n, 0, 0, 0, 0, t.Location())
}

func monthsAhead(t time.Time, n int) time.Time {
	return time.Date(t.Year(), t.Month()+time.Month(n), 1, 0, 0, 0, 0, t.Location())
}

func yearsAhead(t time.Time, n int) time.Time {
	return time.Date(t.Year()+n, 1, 1, 0, 0, 0, 0, t.Location())
}

// A count that reaches further than this is as good as unlimited.
const (
	longestTerm = 100 * 366 * 24 * time.Hour
	mostPeriods = int(longestTerm/time.Hour) + 2
)

// term returns how long the rule keeps snapshot i, for which it has so many periods left.
func (r rule) term(newestFirst []*Decision, i, left int) Term {
	if r.ahead == nil {
		return Term{}
	}
	newest := newestFirst[0].Time
	var t Term
	switch end := r.ahead(newest, min(left, mostPeriods)); {
	case r.within > 0:
		t.Until = newestFirst[i].Time.Add(r.within)
	case left == All || end.Sub(newest) > longestTerm:
		t.Endless = true
	default:
		t.Until = end
	}
	if i > 0 || len(newestFirst) == 1 {
		return t
	}
	// The next backup may take the newest one's place. It is expected after as long as the last one took.
	next := newest.Add(newest.Sub(newestFirst[1].Time) / 2 * 3)
	if t.Endless || next.Before(t.Until) {
		return Term{Until: next}
	}
	return t
}

// Beyond returns the names of the rules with a Term that keep snapshots for longer than a duration, such as "monthly".
func (p Policy) Beyond(d time.Duration) (names []string) {
	for _, r := range p.Periods() {
		if *r.Count == All || int64(*r.Count) > int64(d/r.longest) {
			names = append(names, r.Name)
		}
		if *r.Within > d {
			names = append(names, "within-"+r.Name)
		}
	}
	if p.Within > d {
		names = append(names, "within")
	}
	if len(p.Tags) > 0 {
		names = append(names, "tag")
	}
	return names
}
