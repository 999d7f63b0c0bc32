package move

import (
	"context"
	"fmt"
	"time"

	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/recovery/dbrestore"
)

// This file holds which seconds of databases stay in the old vault. They are the past of a bucket, which no move carries.

// usualHistory is how long seconds count in a vault without automatic expiry.
const usualHistory = 90 * 24 * time.Hour

// Seconds are those of one database that only the old vault can restore.
type Seconds struct {
	Database string    `json:"database"` // its name
	From     time.Time `json:"from"`     // the first
	To       time.Time `json:"to"`       // the last
	Until    time.Time `json:"until"`    // when the old vault would have let the last expire
}

func (s Seconds) String() string {
	return fmt.Sprintf("the seconds of database %s from %s to %s", s.Database, typed.FormatTime(s.From), typed.FormatTime(s.To))
}

// surveySeconds finds the seconds that still count. If they cannot be listed, the move proves nothing.
func (s *source) surveySeconds(ctx context.Context) {
	src := dbrestore.AtNodes(s.Catalog, s.standing)
	defer src.Close()
	all, err := src.List(ctx)
	if err != nil {
		s.Doubts = append(s.Doubts, "the seconds of its databases cannot be listed; "+err.Error())
	}
	s.seconds = secondsOf(all, s.Charter.Terms(), s.Now)
}

func secondsOf(all []dbrestore.Database, t ledger.Terms, now time.Time) (counting []Seconds) {
	history := max(t.Retention, time.Duration(t.Expiry.After)*time.Second)
	if t.Expiry == (ledger.Expiry{}) {
		history = max(history, usualHistory)
	}
	for _, d := range all {
		if len(d.Spans) == 0 {
			continue
		}
		last := d.Spans[len(d.Spans)-1].To
		if until := last.Add(history); until.After(now) {
			counting = append(counting, Seconds{d.Name, d.Spans[0].From, last, until})
		}
	}
	return counting
}

// lastUntil returns when the last of some seconds stops counting; zero without any.
func lastUntil(all []Seconds) (until time.Time) {
	for _, s := range all {
		if s.Until.After(until) {
			until = s.Until
		}
	}
	return until
}
