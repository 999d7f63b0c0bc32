package cli

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/app/messages"
	"holdfast/health"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/holders"
	"holdfast/vault/news"
)

// NewsLeaving is the kind of the event that an operator leaves.
const NewsLeaving = news.NewsKind(health.OperatorLeaving)

// The kinds of the events that an operator has given notice of evicting the vault, and has evicted it.
const (
	newsEviction news.NewsKind = "eviction_notice"
	newsEvicted  news.NewsKind = "evicted"
)

// AskEnds begins to ask what threatens this machine's backups. Tell waits for the answers and warns of it,
// and must be called. Status tells of other devices.
func (a *App) AskEnds(ctx context.Context, s *vault.Session) (tell func()) {
	if ctx.Err() != nil {
		return func() {}
	}
	answered := s.Inspector.AskEnds(ctx)
	return func() {
		if ends := answered(); ctx.Err() == nil {
			a.tellEnds(ctx, s, ends)
		}
	}
}

func (a *App) tellEnds(ctx context.Context, s *vault.Session, ends []holders.End) {
	ends = slices.DeleteFunc(ends, func(e holders.End) bool { return e.Kind == holders.EndGrant && e.Key != s.Replica.Device() })
	for _, n := range health.NoticesOf(ends) {
		a.WarnAs(messages.WarnEnding, "%v", n.Line(s.Replica.Charter()))
	}
	if a.Forward != nil && len(ends) > 0 {
		a.Forward(ctx, s.Replica.Vault(), EndNews(ends, s.Replica.Charter(), s.Replica.Council().Now()))
	}
}

// End is a node certificate, an allowance or a grant that has expired or will soon, or an operator that leaves or evicts the vault.
type End struct {
	Kind    holders.EndKind `json:"kind"`           // certificate, allowance, grant, departure or eviction
	Name    string          `json:"name"`           // of the operator or device
	Key     string          `json:"key"`            // of the operator or device
	Until   Time            `json:"until,omitzero"` // when it ends
	Expired bool            `json:"expired"`        // that time has passed
	Message string          `json:"message"`        // what follows from it, and the command that renews
}

// EndsOf returns ends in their JSON form; never nil.
func EndsOf(ends []holders.End, ch ledger.Charter) []End {
	out := []End{}
	for _, e := range ends {
		out = append(out, End{Kind: e.Kind, Name: e.Name, Key: e.Key.String(), Until: Time(e.At), Expired: e.Over, Message: health.EndNotice{e}.Line(ch).String()})
	}
	return out
}

// EndNews has each end once in each stage of its notice. They are open, since a first look passes over
// what is not. An ID has only the month, so that a node cannot make news by moving its date.
func EndNews(ends []holders.End, ch ledger.Charter, now time.Time) (all []news.News) {
	const month = "2006-01"
	for _, e := range ends {
		n := news.News{Kind: news.NewsKind(e.Kind + "_expires"), Time: now, Who: e.Name, Charter: ch, Open: true, Until: e.At, Text: health.EndNotice{e}.Text() + "; ", Step: health.EndNotice{e}.Next(ch)}
		stage := fmt.Sprintf("%s/%d", e.At.UTC().Format(month), noticeStage(e.At.Sub(now)))
		switch {
		case e.Kind == holders.EndDeparture: // it is news again once there is a remedy, and when a request for that has passed
			n.Kind, stage = NewsLeaving, fmt.Sprintf("%s/%d", now.UTC().Format(month), min(len(e.Remedy.Steps), 1))
			if p := e.Remedy.Pending; p.Passed {
				stage += "/" + p.Request[:8]
			}
		case e.Kind == holders.EndEviction && e.Over:
			n.Kind, n.Until, stage = newsEvicted, time.Time{}, now.UTC().Format(month)
		case e.Kind == holders.EndEviction:
			n.Kind = newsEviction
		case e.Over:
			n.Kind, n.Until, stage = news.NewsKind(e.Kind+"_expired"), time.Time{}, now.UTC().Format(month)
		}
		n.ID = fmt.Sprintf("%s/%s/%s", n.Kind, e.Key.Short(), stage)
		all = append(all, n)
	}
	return all
}

// noticeStage returns the shortest of the periods, in days, within which an end lies.
//
// SPEC: again 30 days, 7 days and one day before the end, and monthly after it
func noticeStage(left time.Duration) int {
	const day = 24 * time.Hour
	for _, days := range []int{1, 7, 30} {
		if left < time.Duration(days)*day {
			return days
		}
	}
	return int(ledger.Notice / day)
}
