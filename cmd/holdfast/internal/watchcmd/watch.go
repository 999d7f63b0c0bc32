package watchcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/access"
	"holdfast/cmd/holdfast/internal/announce"
	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/guarding"
	"holdfast/cmd/holdfast/internal/notifying"
	"holdfast/cmd/holdfast/internal/statustext"
	"holdfast/cmd/holdfast/internal/unattended"
	"holdfast/internal/format/prose"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/internal/typed"
	"holdfast/internal/vault/bucketview"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/news"
)

// WatchFlags are the flags of `watch`.
type WatchFlags struct {
	Place  access.PlaceFlags
	every  time.Duration
	wait   time.Duration // for the network
	once   bool
	Tell   notify.Config
	config configFile
}

func (f *WatchFlags) add(c *cobra.Command) {
	f.Place.Add(c)
	notifying.RouteFlags(c, &f.Tell)
	f.config.add(c)
}

func WatchCommand(a *cli.App) *cobra.Command {
	var f WatchFlags
	c := &cobra.Command{
		Use: "watch", Short: "forward a vault's news to a command, a webhook or by mail", GroupID: cli.GroupMerchant, Args: cli.Exactly(0),
		Long: "Checks a vault for news at regular intervals, prints it, and forwards it. It runs on any\n" +
			"machine, including a guardian's: it needs the vault's ID and the address of a node, but no read\n" +
			"rights. A failed delivery is retried at the next check. It also reports when the vault has been\n" +
			"unreachable for a day, and sends a reminder before a cooling-off or trash period ends. It\n" +
			"reports each drill, and repeats daily that one has failed or is overdue.\n\n" +
			"Without --mail, --webhook or --exec it uses the [notify] table of holdfast.toml. A webhook can be\n" +
			"that of Slack, Discord, Teams, Telegram, ntfy, DingTalk, WeCom, Feishu or Healthchecks; any other\n" +
			"receives each event as JSON. The --exec command receives that JSON on standard input, and\n" +
			"HOLDFAST_NEWS_KIND, _OPEN, _TEXT, _VAULT and _MACHINE in its environment.",
		Example: "  holdfast watch --mail anna@example.org --smtp localhost:25\n" +
			"  holdfast watch --once --vault VAULT --bootstrap ADDR --exec 'wall \"$HOLDFAST_NEWS_TEXT\"'\n  holdfast watch install --mail anna@example.org",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := checkRouteFlags(f.Tell); err != nil {
				return err
			}
			return watchEach(c.Context(), a, f, func(f WatchFlags) error {
				w, err := newWatcher(a, f)
				if err != nil {
					return cannotWatch(c.Context(), a, f, err)
				}
				if !f.once && c.Flags().Changed("every") {
					warnInterval(c.Context(), a, f)
				}
				if where, err := access.Lookup(a, f.Place); err == nil {
					unattended.AwaitVault(c.Context(), a, where, f.wait)
				}
				return w.run(c.Context(), f.once, f.every)
			})
		},
	}
	f.add(c)
	cli.SpanFlag(c, &f.every, "every", 15*time.Minute, "time between checks, such as 15m")
	c.Flags().BoolVar(&f.once, "once", false, "check once, then exit")
	unattended.WaitFlag(c, &f.wait)
	c.AddCommand(guarding.Learning(a, watchInstall(a), false), watchTest(a), watchRemove(a))
	return guarding.Learning(a, c, false)
}

// watcher looks at one vault.
type watcher struct {
	*cli.App
	where  string // the flags with which a guardian's command finds the vault on any machine
	tell   notify.Config
	config *configFile // whose [notify] is used; nil if the flags name a route
	vault  ident.CID
	look   announce.Look
	passed news.SeenFile
	now    func() time.Time
}

// BlindAfter is how long nobody may answer before that is told.
const BlindAfter = 24 * time.Hour

func newWatcher(a *cli.App, f WatchFlags) (*watcher, error) {
	where, err := access.Lookup(a, f.Place)
	if err != nil {
		return nil, err
	}
	h, err := cli.Home()
	if err != nil {
		return nil, err
	}
	visit := func(ctx context.Context) ([]news.News, error) {
		access.HintsForVisit(a, where, f.Place)
		v, err := access.Open(ctx, where)
		if err != nil {
			return nil, err
		}
		defer v.Close()
		all, err := v.News(ctx)
		drills, unsure := v.Drills(ctx, h)
		return slices.Concat(all, drillNews(drills, v.Charter()), cli.EndNews(append(v.Ends(), v.Departures(ctx)...), v.Charter(), time.Now())), cmp.Or(err, unsure)
	}
	look := visit
	if name, err := h.Find(where.Vault.Hex()); err == nil { // a device knows the others' names
		look = lookOn(a, func(ctx context.Context) ([]news.News, error) { return newsOf(ctx, a, h, name) }, visit)
	}
	look = statustext.WithJobsHere(withDrillsHere(look, h, where.Vault), where.Vault.String())
	w := &watcher{App: a, vault: where.Vault, look: look, passed: news.Watched(h, where.Vault), now: time.Now}
	w.use(f)
	w.where = whereOf(where.Vault, where.Bootstrap)
	return w, nil
}

// use takes the routes of the flags, or else those of holdfast.toml.
func (w *watcher) use(f WatchFlags) {
	if w.tell = f.Tell; !f.Tell.HasRoute() {
		w.config = &f.config
	}
}

// watcherWithoutLook returns a watcher that can only report a failed check; nil if the vault is unknown.
func watcherWithoutLook(a *cli.App) *watcher {
	id, unknown := access.VaultID(a)
	h, err := cli.Home()
	if unknown != nil || err != nil {
		return nil
	}
	return &watcher{App: a, vault: id, passed: news.Watched(h, id), now: time.Now}
}

// cannotWatch counts a watch that cannot start as a failed check, and returns why. Under a timer,
// the warning after a day is the only sign of a removed file of addresses or a damaged profile.
func cannotWatch(ctx context.Context, a *cli.App, f WatchFlags, why error) error {
	if w := watcherWithoutLook(a); w != nil {
		w.use(f)
		if err := w.pass(ctx, nil, why); err != nil {
			a.Warn("%v", err)
		}
	}
	return why
}

// lookOn looks as a device, and as somebody without one where that fails: a thief may have
// revoked the device so that nobody is told.
func lookOn(a *cli.App, device, visit announce.Look) announce.Look {
	return func(ctx context.Context) ([]news.News, error) {
		all, err := device(ctx)
		if err == nil || ctx.Err() != nil {
			return all, err
		}
		a.Warn("%v; checking without this device's key instead", err)
		seen, err := visit(ctx)
		if err == nil { // the device's drill alarms may rest on old reports
			all = slices.DeleteFunc(all, func(n news.News) bool { return n.Kind == newsDrillOverdue || n.Kind == newsDrillFailed })
		}
		return news.Merge(seen, all), err
	}
}

func newsOf(ctx context.Context, a *cli.App, h local.Home, name string) ([]news.News, error) {
	s, err := vault.Open(ctx, h, name, a.Options())
	if err != nil {
		return nil, err
	}
	defer s.Close()
	a.HintsForDevice(s)
	all, err := s.News.Look(ctx)
	if len(s.Heard()) == 0 {
		return all, err
	}
	drills, unsure := statustext.Drills(ctx, a, s)
	greetHolders(ctx, s)
	all = append(all, bucketNews(bucketview.Inspect(ctx, s.Replica), s.Charter())...)
	return slices.Concat(all, drillNews(drills, s.Charter()), cli.EndNews(s.Ends(ctx), s.Charter(), s.Council().Now())), cmp.Or(err, unsure)
}

// greetLimit is how long a look waits for the holders that are no members.
const greetLimit = 5 * time.Second

// greetHolders meets the holders that are no members, so that the session knows which of them leave.
func greetHolders(ctx context.Context, s *vault.Session) {
	if ch := s.Charter(); ch.Operators() > len(ch.Members) {
		ctx, cancel := context.WithTimeout(ctx, greetLimit)
		defer cancel()
		s.Holders.NodesUp(ctx)
	}
}

func (w *watcher) run(ctx context.Context, once bool, every time.Duration) error {
	if every < time.Second {
		return exit.Usagef("--every must be at least a second")
	}
	for {
		err := w.round(ctx)
		if once || ctx.Err() != nil {
			return err
		}
		if err != nil {
			w.Warn("%v; retrying in %s", err, prose.FormatSpan(every))
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(every):
		}
	}
}

// round looks once, and passes on what is new. It does so also if it cannot note that on a full
// disk, and if too few members answer for it to be all.
func (w *watcher) round(ctx context.Context) error {
	all, unseen := w.look(ctx)
	err := w.pass(ctx, all, unseen)
	if unseen != nil {
		return errors.Join(err, fmt.Errorf("check vault %.8s: %w", w.vault.Hex(), unseen))
	}
	return err
}

// printOnly stands for the routes of a watch whose flags name none. Its name is part of the records.
const printOnly = "\n"

// pass prints and sends the result of a look. Unseen says why the list may be incomplete.
func (w *watcher) pass(ctx context.Context, all []news.News, unseen error) (failed error) {
	routes := w.tell.Routes(notifying.ShellFor(""))
	failed = w.noteLook(ctx, w.passed, routes, unseen)
	if len(routes) == 0 {
		routes = []notify.Route{{Name: printOnly}}
	}
	printed := map[string]bool{}
	if unseen == nil || len(all) > 0 {
		failed = errors.Join(deliver(w.passed, all, routes, func(r notify.Route, n news.News) error {
			m := w.message(n)
			if !printed[n.ID] {
				w.print(n, m)
			}
			if printed[n.ID] = true; r.Name == printOnly {
				return nil
			}
			return r.Send(ctx, m.wrapped())
		}), failed)
	}
	if w.config != nil { // it is read at each check, as jobs read it at each run
		failed = errors.Join(failed, w.share(ctx, notifying.RoutesOf(w.config.setup(w.App)), all, unseen))
	}
	return failed
}

// deliver sends each event that a route has not taken, by the record in a file.
func deliver(record news.SeenFile, all []news.News, routes []notify.Route, send func(notify.Route, news.News) error) error {
	var ways []news.Route
	for _, r := range routes {
		ways = append(ways, news.Route{Name: r.Name, Pass: func(n news.News) error { return send(r, n) }})
	}
	failed, unkept := record.Deliver(all, ways)
	if failed != nil {
		failed = exit.WithHint(fmt.Errorf("not all news was forwarded: %w", failed), exit.Failed, "run the same command again: it forwards the rest")
	}
	return errors.Join(failed, unkept)
}

// message is what is passed on. Its reader may have to act from a machine that does not know the vault.
func (w *watcher) message(n news.News) forwardedMessage {
	m := forwardedMessage{NewsMessage: announce.MessageOf(n), Origin: notifying.OriginOf(w.vault.String())}
	if n.Open && n.Case != nil && len(n.Charter.Guardians) > 0 {
		m.Message = w.forAnyMachine(m.Message)
	}
	if n.Kind == news.NewsBacklog {
		m.Message += "; list the requests: holdfast guardian requests" + w.where
	}
	m.Message = w.Hints.Complete(m.Message)
	return m
}

func (w *watcher) print(n news.News, m forwardedMessage) {
	if w.JSON {
		w.Emit(m)
		return
	}
	w.Printf("%s  %s\n", announce.NewsTime(n), m.Message)
}

// noteLook records whether the vault was seen. The routes learn once a day that it has not been seen
// for that long, and once that it is seen again.
func (w *watcher) noteLook(ctx context.Context, record news.SeenFile, routes []notify.Route, unseen error) error {
	blind, now := marker(record+"-blind"), w.now()
	m := notifying.EventMessage{Time: cli.Time(now)}
	if unseen == nil {
		if err := record.Looked(now); err != nil || !blind.isSet() {
			return err
		}
		m.Kind, m.ID, m.Message = "blind_recovered", fmt.Sprint("blind_recovered/", now.UnixMilli()), fmt.Sprintf("RECOVERED: vault %.8s can be checked again", w.vault.Hex())
		return w.tellAny(ctx, routes, m, blind.clear)
	}
	since, err := record.Blind(now, BlindAfter)
	if since.IsZero() {
		return err
	}
	m.Kind, m.ID, m.Open = "blind", "blind/"+now.UTC().Format(time.DateOnly), true
	const again = "holdfast watch --once"
	m.Message = fmt.Sprintf("no check has succeeded since %s for vault %.8s: %v; a request to delete would go unnoticed; next: check this machine's network, then: %s",
		typed.FormatTime(since), w.vault.Hex(), unseen, again+w.where)
	return errors.Join(err, w.tellAny(ctx, routes, m, func() error { return errors.Join(record.ToldBlind(now), blind.set()) }))
}

// tellAny sends a message on every route, and calls told if one has accepted it.
func (w *watcher) tellAny(ctx context.Context, routes []notify.Route, m notifying.EventMessage, told func() error) (failed error) {
	m.Origin = notifying.OriginOf(w.vault.String())
	accepted := false
	for _, r := range routes {
		err := r.Send(ctx, m.Wrapped())
		failed, accepted = errors.Join(failed, err), accepted || err == nil
	}
	if !accepted {
		return failed
	}
	return errors.Join(failed, told())
}
