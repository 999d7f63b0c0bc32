package watchcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/cmd/holdfast/internal/announce"
	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/notifying"
	"holdfast/internal/format/prose"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/ledger"
	"holdfast/vault/drill"
	"holdfast/vault/drillbook"
	"holdfast/vault/news"
)

// Jobs, drills and a watch all send on the routes of holdfast.toml, and share these records so that each
// event goes out once. Drills and ends are also found without a look at the vault. They have records of
// their own, because a record's first delivery decides which older events are passed over.
const (
	sharedNews   = "-notify"
	sharedDrills = "-drills"
	sharedEnds   = "-jobs"
)

// lookLimit is how long a job or a drill looks for news.
const lookLimit = 5 * time.Minute

// marker is an empty file that notes an alarm whose end is still to be announced.
type marker string

func (m marker) isSet() bool {
	_, err := os.Stat(string(m))
	return err == nil
}

func (m marker) set() error {
	if err := os.MkdirAll(filepath.Dir(string(m)), 0o700); err != nil {
		return err
	}
	return os.WriteFile(string(m), nil, 0o600)
}

func (m marker) clear() error {
	if !m.isSet() {
		return nil
	}
	return os.Remove(string(m))
}

// forwardedMessage is printed by watch, and sent on a route by watch, run, schedule check and drill, for each event of a vault.
type forwardedMessage struct {
	announce.NewsMessage
	notifying.Origin
	Job string `json:"job,omitempty"` // whose backup has found the event
}

func (forwardedMessage) MessageType() string { return "news" }

func (m forwardedMessage) wrapped() notify.Message {
	return m.Wrap(string(m.Kind), m.Open, m.Message, m)
}

func isDrill(n news.News) bool { return strings.HasPrefix(string(n.Kind), "drill_") }

// recordOf names the shared record for an event; none for a job's alarm, which takes that job's routes.
func recordOf(n news.News) news.SeenFile {
	switch kind := string(n.Kind); {
	case strings.HasPrefix(kind, "job_"):
		return ""
	case isDrill(n):
		return sharedDrills
	case strings.HasSuffix(kind, "_expires"), strings.HasSuffix(kind, "_expired"), n.Kind == cli.NewsLeaving:
		return sharedEnds
	}
	return sharedNews
}

// share sends the result of a look on routes of holdfast.toml.
func (w *watcher) share(ctx context.Context, routes []notify.Route, all []news.News, unseen error) error {
	if len(routes) == 0 {
		return nil
	}
	failed := w.noteLook(ctx, w.passed+sharedNews, routes, unseen)
	for _, record := range []news.SeenFile{sharedNews, sharedDrills, sharedEnds} {
		switch some := slices.DeleteFunc(slices.Clone(all), func(n news.News) bool { return recordOf(n) != record }); {
		case unseen != nil && len(some) == 0:
		case record == sharedDrills:
			failed = errors.Join(failed, w.shareDrills(ctx, routes, some, unseen == nil))
		default:
			failed = errors.Join(failed, deliver(w.passed+record, some, routes, func(r notify.Route, n news.News) error { return r.Send(ctx, w.message(n).wrapped()) }))
		}
	}
	return failed
}

// shareDrills sends alarms, and other results only to announce the end of an alarm. Complete says that
// the list has all of the vault's drills.
func (w *watcher) shareDrills(ctx context.Context, routes []notify.Route, all []news.News, complete bool) (unkept error) {
	alarmed := marker(w.passed + sharedDrills + "-alarm")
	if announce.AnyOpen(all) {
		unkept = alarmed.set()
	}
	wanted := alarmed.isSet()
	err := deliver(w.passed+sharedDrills, all, routes, func(r notify.Route, n news.News) error {
		if !n.Open && !wanted {
			return nil
		}
		return r.Send(ctx, w.message(n).wrapped())
	})
	if err == nil && complete && !announce.AnyOpen(all) {
		return alarmed.clear()
	}
	return errors.Join(err, unkept)
}

// ForwardNews looks at a vault of this machine once, and sends on the routes what they have not had.
// Unseen says that the look failed, which the routes learn after a day; failed, that a delivery did.
func ForwardNews(ctx context.Context, a *cli.App, vault string, routes []notify.Route) (unseen, failed error) {
	if len(routes) == 0 || vault == "" || ctx.Err() != nil {
		return nil, nil
	}
	inner := a.Inner(a.In, a.Args, false)
	inner.Vault, inner.JSON, inner.Quiet = vault, a.JSON, true
	if a.Hints != nil { // the caller's own hints are about its vault
		inner.Hints = &cli.HintFlags{Running: a.Hints.Running}
	}
	var all []news.News
	w, unseen := newWatcher(inner, WatchFlags{})
	if unseen == nil {
		limited, cancel := context.WithTimeout(ctx, lookLimit)
		defer cancel()
		all, unseen = w.look(limited)
	} else if w = watcherWithoutLook(inner); w == nil {
		return unseen, nil
	}
	if ctx.Err() != nil {
		return nil, nil
	}
	failed = w.share(ctx, routes, all, unseen)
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
		m := forwardedMessage{announce.MessageOf(n), notifying.OriginOf(vault.String()), job}
		m.Who, m.Message = m.Machine, m.Machine+": "+a.Hints.Complete(n.Text)
		return r.Send(ctx, m.wrapped())
	})
}

// tellDrill sends the alarm of a drill that has just failed, with its cause, or the end of an earlier alarm.
func tellDrill(ctx context.Context, a *cli.App, config configFile, vault ident.CID, out drill.Outcome, failure error) {
	routes := notifying.RoutesOf(config.setup(a))
	h, err := cli.Home()
	if err != nil || len(routes) == 0 || ctx.Err() != nil || !vault.Defined() { // guardians may drill where the vault is unknown
		return
	}
	if out.Result == ledger.DrillPassed {
		err = errors.Join(ForwardNews(ctx, a, vault.String(), routes))
	} else {
		w := &watcher{App: a, vault: vault, passed: news.Watched(h, vault), now: time.Now}
		err = w.shareDrills(ctx, routes, newestFailure(drillbook.LookHere(ctx, h, vault, time.Now()), out.Result, drillCause(out, failure)), false)
	}
	if err != nil {
		a.Warn("%v", err)
	}
}

func drillCause(out drill.Outcome, failure error) string {
	text := prose.Cut(prose.OneLine(fmt.Sprint(failure)), 500)
	if len(out.Failures) > 0 {
		text += "; " + prose.Cut(fmt.Sprintf("%s was not restored: %v", out.Failures[0].Path, out.Failures[0].Err), 500)
	}
	if more := notify.Cause(failure); more != "" {
		text += "; " + more
	}
	return text
}

// newestFailure returns the event of the last drill with a result. Only the drill itself knows the cause:
// the ledger has no names of files. A drill that a full disk kept from being recorded has an event too.
func newestFailure(s drillbook.Standing, result ledger.DrillResult, cause string) []news.News {
	var newest drillbook.Entry
	for _, e := range s.Entries {
		if e.Result == result && e.Time >= newest.Time {
			newest = e
		}
	}
	if newest.Result != result {
		newest = drillbook.Entry{Device: cli.Hostname(), Drill: ledger.Drill{Result: result, Time: ledger.Millis(s.Now)}}
	}
	s.Entries = []drillbook.Entry{newest}
	all := drillNews(s, ledger.Charter{})
	for i := range all {
		all[i].Text += "; cause: " + notify.Redact(cause)
	}
	return all
}
