//go:build slow

package mailer

import (
	"context"
	"testing"

	"holdfast/internal/ident"
	"holdfast/placement/margin"
)

func TestGuardiansHearOfTheMargin(t *testing.T) {
	o := newOffice(t)
	var found margin.Report
	find := func(backups, data int, level margin.Level, mend margin.Mend) {
		found = margin.Report{Margin: margin.Margin{BackupsStopAfter: backups, DataGoneAfter: data}, Level: level, Mend: mend}
	}
	o.Margin = func(context.Context, ident.CID) (margin.Report, error) { return found, nil }
	find(1, 3, margin.Whole, "")
	o.confirmed("en")
	o.wantNone(day)
	find(1, 3, margin.Critical, margin.Follow)
	o.wantOne(day, "is in danger", "Backups stop after 1 more loss.", "gone after 3 more losses", "--follow-network")
	o.wantNone(29 * day)
	o.wantOne(day, "is in danger")
	find(0, 2, margin.Critical, margin.Move)
	o.wantOne(day, "No backup is possible without", "started again", "holdfast vault move")
	find(2, 4, margin.Whole, "")
	o.wantNone(day)
	find(1, 3, margin.Critical, margin.Follow)
	o.wantNone(day)
	o.wantOne(marginSettles, "is in danger")
}
