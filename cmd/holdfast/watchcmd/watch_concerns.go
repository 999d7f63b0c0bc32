package watchcmd

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/internal/system/linkguard"
	"holdfast/vault/news"
)

// This file sends a vault's concerns. Watches, jobs, drills and gateways share one record of them, so that a route
// gets each once. Single events have records of their own.

// tellLimit is how long one check sends concerns. The rest waits for the next.
const tellLimit = 10 * time.Minute

// tellOwn prints the concerns that are due, and sends them on the routes of the watch's flags.
func (w *watcher) tellOwn(ctx context.Context, routes []notify.Route, began time.Time, f health.Facts) error {
	own := func(n concern.Notice) (forwardedMessage, bool) {
		m, ok := w.noticeMessage(f, n)
		return m, ok && m.Kind != health.DrillPassed && m.Kind != health.DrillDismissed // these went out as events
	}
	screen := concern.Route{Name: printOnly, Send: func(_ context.Context, n concern.Notice) error {
		if m, ok := own(n); ok {
			w.print(news.News{Time: w.now()}, m)
		}
		return nil
	}}
	return w.tellConcerns(ctx, w.passed, append(routesFor(routes, own), screen), w.concernsOf(f, began))
}

// concernsOf words the next steps with this watcher's flags.
func (w *watcher) concernsOf(f health.Facts, began time.Time) concern.Look {
	f.WatchFlags = w.where
	return f.Look(began)
}

// tellShared sends the concerns that are due on routes of holdfast.toml. A job's alarm takes that job's routes instead.
func (w *watcher) tellShared(ctx context.Context, routes []notify.Route, f health.Facts, look concern.Look) error {
	word := func(n concern.Notice) (forwardedMessage, bool) { return w.noticeMessage(f, n) }
	return w.tellConcerns(ctx, w.passed+sharedNews, routesFor(routes, word), look.Without(health.JobKinds()...))
}

func routesFor(routes []notify.Route, word func(concern.Notice) (forwardedMessage, bool)) (all []concern.Route) {
	for _, r := range routes {
		all = append(all, concern.Route{Name: r.Name, Send: func(ctx context.Context, n concern.Notice) error {
			if m, ok := word(n); ok {
				return r.Send(ctx, m.wrapped())
			}
			return nil
		}})
	}
	return all
}

// tellConcerns sends what is due. Events names the record of events that these routes have.
func (w *watcher) tellConcerns(ctx context.Context, events news.SeenFile, routes []concern.Route, look concern.Look) error {
	ctx, cancel := context.WithTimeout(ctx, tellLimit)
	defer cancel()
	w.teller.File = string(w.passed) + "-told"
	w.adoptBlind(ctx, string(events)+"-blind", routes)
	if err := w.teller.Tell(ctx, routes, look); err != nil {
		return undelivered(err)
	}
	return nil
}

// adoptBlind takes over a separate file that notes an open alarm of the kind blind, so that its end is sent.
func (w *watcher) adoptBlind(ctx context.Context, marker string, routes []concern.Route) {
	info, err := os.Stat(marker)
	if err != nil {
		return
	}
	var mute []concern.Route
	for _, r := range routes {
		mute = append(mute, concern.Route{Name: r.Name, Send: func(context.Context, concern.Notice) error { return nil }})
	}
	told := []concern.Concern{{Kind: health.Blind, Severity: concern.Critical}}
	if w.teller.Tell(ctx, mute, concern.Look{Time: info.ModTime(), Concerns: told, Judged: func(concern.Kind) bool { return false }}) == nil {
		_ = linkguard.Remove(marker) // otherwise it is taken over again
	}
}

// noticeMessage words a notice; false if it needs no message.
func (w *watcher) noticeMessage(f health.Facts, n concern.Notice) (forwardedMessage, bool) {
	kind, text := f.Message(n)
	who := f.Who(n.Concern)
	if slices.Contains(health.JobKinds(), n.Kind) {
		who = cli.Hostname()
		text = who + ": " + text
	}
	id := fmt.Sprintf("%s/%s/%d", kind, ident.SumRaw([]byte(n.Key)).Hex()[:16], w.now().UnixMilli())
	m := w.message(f, news.News{
		ID: id, Kind: news.NewsKind(kind), Time: w.now(), Who: who, Charter: f.Charter, Open: !n.Over && n.NeedsPerson(), Text: text,
	})
	m.Severity = n.Severity
	return m, kind != ""
}
