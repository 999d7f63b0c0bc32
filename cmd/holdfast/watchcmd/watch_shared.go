package watchcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/health"
	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/recovery/drill"
	"holdfast/vault/drillbook"
	"holdfast/vault/news"
)

// Jobs, drills and a watch all send on the routes of holdfast.toml, and share these records so that each
// event goes out once. Ends are also found without a look at the vault. They have a record of their
// own, because a record's first delivery decides which older events are passed over.
const (
	sharedNews = "-notify"
	sharedEnds = "-jobs"
)

// forwardedMessage is printed by watch, and sent on a route by watch, run, schedule check and drill, for each event
// and each concern of a vault.
type forwardedMessage struct {
	messages.News
	unattended.Origin
	Job string `json:"job,omitempty"` // whose backup has found the event

	Severity concern.Severity `json:"severity,omitempty"` // of a concern: critical, warning or note

	text string // Message for a person, who may know only disks; empty if it is the same
}

func (forwardedMessage) MessageType() string { return "news" }

func (m forwardedMessage) wrapped() notify.Message {
	return m.Wrap(string(m.Kind), m.Open, cmp.Or(m.text, m.Message), m)
}

// share sends the result of a look on routes of holdfast.toml.
func (w *watcher) share(ctx context.Context, routes []notify.Route, began time.Time, f health.Facts, unseen error) error {
	if len(routes) == 0 {
		return nil
	}
	send := func(record news.SeenFile, all []news.News) error {
		if unseen != nil && len(all) == 0 {
			return nil
		}
		return deliver(w.passed+record, all, routes, func(r notify.Route, n news.News) error { return r.Send(ctx, w.message(f, n).wrapped()) })
	}
	return errors.Join(
		w.noteLook(w.passed+sharedNews, unseen), send(sharedNews, f.Events), send(sharedEnds, endNews(f)),
		w.tellShared(ctx, routes, f, w.concernsOf(f, began)),
	)
}

// ForwardNews looks at a vault of this machine once, and sends on the routes what they have not had.
// Unseen says that the look failed, which the routes learn after a day; failed, that a delivery did.
func ForwardNews(ctx context.Context, a *cli.App, vault string, routes []notify.Route) (unseen, failed error) {
	if len(routes) == 0 || vault == "" || ctx.Err() != nil {
		return nil, nil
	}
	inner := a.Inner(a.In)
	inner.Vault, inner.JSON, inner.Quiet = vault, a.JSON, true
	if a.Hints != nil { // the caller's own hints are about its vault
		inner.Hints = &cli.HintFlags{Running: a.Hints.Running}
	}
	var f health.Facts
	began := a.Clock()
	w, unseen := newWatcher(inner, WatchFlags{})
	if unseen == nil {
		limited, cancel := context.WithTimeout(ctx, lookLimit)
		defer cancel()
		f, unseen = w.look(limited)
	} else if w = watcherWithoutLook(inner); w == nil {
		return unseen, nil
	} else {
		f = w.unreached(ctx, unseen)
	}
	if ctx.Err() != nil {
		return nil, nil
	}
	failed = w.share(ctx, routes, began, f, unseen)
	if unseen != nil {
		unseen = fmt.Errorf("cannot check vault %.8s for requests to delete: %w", w.vault.Hex(), unseen)
	}
	return unseen, failed
}

// ForwardEnds sends what a job's backup has found to run out.
func ForwardEnds(ctx context.Context, a *cli.App, job string, vault ident.CID, routes []notify.Route, ends []news.News) error {
	h, err := cli.Home()
	if err != nil || len(routes) == 0 {
		return err
	}
	return deliver(news.Watched(h, vault)+sharedEnds, ends, routes, func(r notify.Route, n news.News) error {
		m := forwardedMessage{News: announce.MessageOf(n), Origin: unattended.OriginOf(vault.String()), Job: job}
		m.Who, m.Message = m.Machine, m.Machine+": "+a.Sprintf("%s%v", n.Text, n.Step)
		return r.Send(ctx, m.wrapped())
	})
}

// tellDrill sends the alarm of a drill that has just failed, with its cause, or the end of an earlier alarm.
func tellDrill(ctx context.Context, a *cli.App, config configFile, vault ident.CID, out drill.Outcome, failure error) {
	routes := unattended.RoutesOf(config.setup(a))
	h, err := cli.Home()
	if err != nil || len(routes) == 0 || ctx.Err() != nil || !vault.Defined() { // guardians may drill where the vault is unknown
		return
	}
	if out.Result == ledger.DrillPassed {
		err = errors.Join(ForwardNews(ctx, a, vault.String(), routes))
	} else {
		w := &watcher{App: a, vault: vault, passed: news.Watched(h, vault), now: a.Clock}
		err = w.tellFailure(ctx, routes, drillbook.LookHere(ctx, h, vault, a.Clock()), out.Result, drillCause(out, failure))
	}
	if err != nil {
		a.Warn("%v", err)
	}
}

func drillCause(out drill.Outcome, failure error) string {
	text := prose.Cut(prose.Gist(fmt.Sprint(failure)), 500)
	if len(out.Failures) > 0 {
		text += "; " + prose.Cut(fmt.Sprintf("%s was not restored: %v", out.Failures[0].Path, out.Failures[0].Err), 500)
	}
	if more := notify.Cause(failure); more != "" {
		text += "; " + more
	}
	return text
}

// tellFailure sends the alarm of the last drill with a result. Only the drill itself knows the cause:
// the ledger has no names of files. A drill that a full disk kept from being recorded has an alarm too.
func (w *watcher) tellFailure(ctx context.Context, routes []notify.Route, s drillbook.Standing, result ledger.DrillResult,
	cause string) error {
	var newest drillbook.Entry
	for _, e := range s.Entries {
		if e.Result == result && e.Time >= newest.Time {
			newest = e
		}
	}
	if newest.Result != result {
		newest = drillbook.Entry{Device: cli.Hostname(), Drill: ledger.Drill{Result: result, Time: ledger.Millis(s.Now)}}
	}
	if s.Entries = []drillbook.Entry{newest}; !result.Failed() {
		return nil
	}
	c := health.OfDrill(newest, s.Now)
	c.Subject += "; cause: " + notify.Redact(cause)
	look := concern.Look{Time: w.now(), Concerns: []concern.Concern{c}, Judged: func(concern.Kind) bool { return false }}
	return w.tellShared(ctx, routes, health.Facts{Drills: s}, look)
}
