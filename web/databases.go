package web

import (
	"time"

	"holdfast/health"
)

// gapRows is how many of a database's newest gaps the overview names.
const gapRows = 5

// databaseView says which seconds of a database can be restored.
type databaseView struct {
	Name    string
	Seconds phrase
	Gaps    []phrase
}

func databaseViews(all []health.Database) (views []databaseView) {
	for _, d := range all {
		view := databaseView{Name: d.Name, Seconds: say("database_seconds", "from", secondOf(d.From), "to", secondOf(d.To))}
		if d.To.IsZero() {
			view.Seconds = say("database_no_second")
		}
		if d.Host != "" {
			view.Name += " (" + d.Host + ")"
		}
		hidden := max(0, len(d.Gaps)-gapRows)
		if hidden > 0 {
			view.Gaps = append(view.Gaps, say("database_earlier_gaps", "count", hidden))
		}
		for _, gap := range d.Gaps[hidden:] {
			view.Gaps = append(view.Gaps, say("database_gap", "from", secondOf(gap.From), "to", secondOf(gap.To)))
		}
		views = append(views, view)
	}
	return views
}

func secondOf(t time.Time) phrase {
	return say("date_time", "date", dayOf(t), "clock", t.Local().Format(time.TimeOnly))
}
