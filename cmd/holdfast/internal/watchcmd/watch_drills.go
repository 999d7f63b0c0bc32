package watchcmd

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/cmd/holdfast/internal/announce"
	"holdfast/cmd/holdfast/internal/statustext"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/drillbook"
	"holdfast/vault/local"
	"holdfast/vault/news"
)

// The kinds of news about drills. Only watch forwards them; status lists the drills themselves.
const (
	newsDrillPassed    news.NewsKind = "drill_passed"
	newsDrillFailed    news.NewsKind = "drill_failed"
	newsDrillOverdue   news.NewsKind = "drill_overdue"
	newsDrillDismissed news.NewsKind = "drill_dismissed"
)

// drillNews has each drill once, and each alarm once a day.
func drillNews(s drillbook.Standing, ch ledger.Charter) (all []news.News) {
	for _, e := range s.Entries {
		n := news.News{Time: ledger.Time(e.Time), Who: e.Device, Charter: ch, Open: e.Alarm(s.Now), Text: statustext.DrillText(e, s.Now)}
		when := fmt.Sprint(e.Time)
		switch {
		case e.Result.Failed():
			n.Kind = newsDrillFailed
		case n.Open:
			n.Kind = newsDrillOverdue
		case e.Result == ledger.DrillPassed:
			n.Kind = newsDrillPassed
		case e.Result == ledger.DrillDismissed:
			n.Kind = newsDrillDismissed
		default:
			continue
		}
		if n.Open {
			n.Text += "; " + statustext.DrillNext(e)
			day := s.Now.UTC().Format(time.DateOnly)
			if when += "/" + day; e.Result == ledger.DrillNetwork { // it is repeated every hour
				when = day
			}
		}
		n.ID = fmt.Sprintf("%s/%s/%s", n.Kind, ident.SumRaw(fmt.Append(nil, e.By, e.Kind)).Hex()[:16], when)
		all = append(all, n)
	}
	return all
}

// withDrillsHere adds this machine's failed drills to a look that failed: a drill that found no
// network could not enter its report.
func withDrillsHere(inner announce.Look, h local.Home, vault ident.CID) announce.Look {
	return func(ctx context.Context) ([]news.News, error) {
		all, err := inner(ctx)
		if err == nil {
			return all, nil
		}
		for _, n := range drillNews(drillbook.LookHere(ctx, h, vault, time.Now()), ledger.Charter{}) {
			if !slices.ContainsFunc(all, func(have news.News) bool { return have.ID == n.ID }) {
				all = append(all, n)
			}
		}
		return all, err
	}
}
