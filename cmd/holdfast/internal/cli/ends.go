package cli

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/format/prose"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/holders"
	"holdfast/vault/news"
)

func HintRenewDevice(ref string) string {
	return "the owner runs: holdfast vault device renew " + ref + " --expires 1y --phrase-file KIT"
}

// endNotice is what is said of ends of one kind, the earliest first, that are all over or all ahead.
type endNotice []holders.End

// NoticesOf groups ends, so that twenty nodes that were set up in one week take one line.
func NoticesOf(ends []holders.End) (all []endNotice) {
	for _, e := range ends {
		if i := slices.IndexFunc(all, func(n endNotice) bool { return n[0].Kind == e.Kind && n[0].Over == e.Over }); i >= 0 {
			all[i] = append(all[i], e)
		} else {
			all = append(all, endNotice{e})
		}
	}
	return all
}

// Text says what ends when, and what follows from that.
func (n endNotice) Text() string {
	var names []string
	for _, e := range n {
		names = append(names, e.Name)
	}
	slices.Sort(names)
	first, several := n[0], len(n) > 1
	var what, effect string
	switch first.Kind {
	case holders.EndDeparture:
		return departureText(names)
	case holders.EndCertificate:
		what, effect = "the node certificate"+prose.Mark(several, "s")+" of ", "a node without one takes no backups and no repairs, and still serves what it has"
	case holders.EndAllowance:
		what, effect = "this vault's allowance"+prose.Mark(several, "s")+" at ", "a node without one takes no backups and no repairs, and keeps what it has"
	case holders.EndGrant:
		what, effect = "the grant"+prose.Mark(several, "s")+" of device"+prose.Mark(several, "s")+" ", "a device without one can neither back up nor restore"
	}
	verb := "expire" + prose.Mark(!several, "s")
	if first.Over {
		verb = "expired"
	}
	return fmt.Sprintf("%s%s %s%s on %s: %s", what, prose.Some(names), verb, prose.Mark(several, ", the first"), first.At.Local().Format(time.DateOnly), effect)
}

// Next is the one command that renews.
func (n endNotice) Next(ch ledger.Charter) string {
	switch {
	case n[0].Kind == holders.EndDeparture:
		return departureNext(n[0], ch)
	case n[0].Kind == holders.EndCertificate:
		return "the operator renews it while the node runs: holdfast operator certify --key FILE --dir DIR"
	case n[0].Kind == holders.EndAllowance:
		return fmt.Sprintf("the operator runs: holdfast node allow %s --quota SIZE --until 1y --dir DIR", ch.ID())
	case len(n) > 1:
		return HintRenewDevice("DEVICE")
	}
	return HintRenewDevice(n[0].Name)
}

func (n endNotice) line(ch ledger.Charter) string { return n.Text() + "; " + n.Next(ch) }

// AskEnds begins to ask what threatens this machine's backups. Tell waits for the answers and warns of it,
// and must be called. Status tells of other devices.
func (a *App) AskEnds(ctx context.Context, s *vault.Session) (tell func()) {
	if ctx.Err() != nil {
		return func() {}
	}
	answered := s.AskEnds(ctx)
	return func() {
		if ends := answered(); ctx.Err() == nil {
			a.tellEnds(ctx, s, ends)
		}
	}
}

func (a *App) tellEnds(ctx context.Context, s *vault.Session, ends []holders.End) {
	ends = slices.DeleteFunc(ends, func(e holders.End) bool { return e.Kind == holders.EndGrant && e.Key != s.Device() })
	for _, n := range NoticesOf(ends) {
		a.Warn("%s", n.line(s.Charter()))
	}
	if a.Forward != nil && len(ends) > 0 {
		a.Forward(ctx, s.Vault(), EndNews(ends, s.Charter(), s.Council().Now()))
	}
}

func (a *App) PrintEnds(ends []holders.End, ch ledger.Charter) {
	for _, n := range NoticesOf(ends) {
		a.PrintSentence("ATTENTION: " + n.line(ch))
	}
}

// End is a node certificate, an allowance or a grant that has expired or will soon, or an operator that leaves.
type End struct {
	Kind    holders.EndKind `json:"kind"` // certificate, allowance, grant or departure
	Name    string          `json:"name"` // of the operator or device
	Key     string          `json:"key"`
	Until   Time            `json:"until,omitzero"`
	Expired bool            `json:"expired"`
	Message string          `json:"message"` // what follows from it, and the command that renews
}

// EndsOf returns ends in their JSON form; never nil.
func EndsOf(ends []holders.End, ch ledger.Charter) []End {
	out := []End{}
	for _, e := range ends {
		out = append(out, End{Kind: e.Kind, Name: e.Name, Key: e.Key.String(), Until: Time(e.At), Expired: e.Over, Message: endNotice{e}.line(ch)})
	}
	return out
}

// EndNews has each end once in each stage of its notice. They are open, since a first look passes over
// what is not. An ID has only the month, so that a node cannot make news by moving its date.
func EndNews(ends []holders.End, ch ledger.Charter, now time.Time) (all []news.News) {
	const month = "2006-01"
	for _, e := range ends {
		n := news.News{Kind: news.NewsKind(e.Kind + "_expires"), Time: now, Who: e.Name, Charter: ch, Open: true, Until: e.At, Text: endNotice{e}.line(ch)}
		stage := fmt.Sprintf("%s/%d", e.At.UTC().Format(month), noticeStage(e.At.Sub(now)))
		switch {
		case e.Kind == holders.EndDeparture: // it is news again once there is a remedy
			n.Kind, stage = NewsLeaving, fmt.Sprintf("%s/%d", now.UTC().Format(month), min(len(e.Remedy.Steps), 1))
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
