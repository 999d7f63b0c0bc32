package web

import (
	"fmt"
	"strings"
	"time"

	"holdfast/web/overview"
)

// The measures of the drawings, in the units of their viewBox.
const (
	dayStep     = 14
	calendarTop = 16 // below the months' names
	chartWidth  = 600
	chartHeight = 120
)

// calendar has a column for each week, which begins on Monday.
type calendar struct {
	Cells  []cell
	Months []label
	Days   int // with a snapshot
}

type cell struct {
	X, Y  int
	Class string
	Title phrase
}

type label struct {
	X    int
	Text phrase
}

func calendarOf(days map[string]overview.Day, now time.Time) (c calendar) {
	y, m, d := now.Local().Date()
	today := time.Date(y, m, d, 12, 0, 0, 0, time.Local) // noon exists on every day
	count := overview.CalendarDays - 6 + (int(today.Weekday())+6)%7
	for i := range count {
		t := today.AddDate(0, 0, i+1-count)
		day := days[t.Format(time.DateOnly)]
		one := cell{i / 7 * dayStep, calendarTop + i%7*dayStep, "none", say("calendar_day", "date", dayOf(t), "n", day.Whole+day.Lacking)}
		switch {
		case day.Whole > 1:
			one.Class = "several"
		case day.Whole == 1:
			one.Class = "whole"
		case day.Lacking > 0:
			one.Class = "lacking"
		}
		if day != (overview.Day{}) {
			c.Days++
		}
		if i%7 == 0 && t.Day() <= 7 && i < count-14 {
			c.Months = append(c.Months, label{one.X, monthOf(t)})
		}
		c.Cells = append(c.Cells, one)
	}
	return c
}

// chart draws sizes over time, from zero.
type chart struct {
	Line        string // the points of a polyline
	First, Last overview.Point
	Top         int64
}

// chartOf returns nil for less than two days.
func chartOf(points []overview.Point) *chart {
	if len(points) < 2 {
		return nil
	}
	c := &chart{First: points[0], Last: points[len(points)-1], Top: 1}
	for _, p := range points {
		c.Top = max(c.Top, p.Bytes)
	}
	var b strings.Builder
	whole := max(c.Last.Day.Sub(c.First.Day).Hours(), 1)
	for _, p := range points {
		fmt.Fprintf(&b, "%.1f,%.1f ", chartWidth*p.Day.Sub(c.First.Day).Hours()/whole, chartHeight-(chartHeight-2)*float64(p.Bytes)/float64(c.Top))
	}
	c.Line = b.String()
	return c
}
