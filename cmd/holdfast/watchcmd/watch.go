package watchcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/health"
	"holdfast/health/newstext"
	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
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
	unattended.RouteFlags(c.Flags(), &f.Tell)
	f.config.add(c)
}

func WatchCommand(a *cli.App) *cobra.Command {
	var f WatchFlags
	c := &cobra.Command{
		Use: "watch", Short: "forward a vault's news to a command, a webhook or by mail", Args: cli.Exactly(0),
		Long: "Checks a vault for news at regular intervals, prints it, and forwards it. It runs on any\n" +
			"machine, including a guardian's: it needs the vault's ID and the address of a node, but no read\n" +
			"rights. A failed delivery is retried at the next check. It reports each drill, and sends a\n" +
			"reminder before a cooling-off or trash period ends.\n\n" +
			"It also sends what needs a person: once, again while it lasts, and when it ends. On one of the\n" +
			"vault's own machines, that includes a verdict that is not safe, and overdue backups. A proven loss\n" +
			"is sent at once, and an absence after a day. The exit code says only whether the check and the\n" +
			"deliveries have worked; holdfast status --exit-code says whether the vault needs attention.\n\n" +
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
				check, byTimer := thisstore.Runner(a).BeginCheck("watch", a.VaultRef()), f.once && f.wait > 0
				canWait := func() bool { return check.SparesSleep(c.Context()) || thisstore.Rests(a, a.VaultRef()) }
				if byTimer && canWait() {
					return nil
				}
				w, err := newWatcher(a, f)
				if err != nil {
					return cannotWatch(c.Context(), a, f, err)
				}
				if !f.once && c.Flags().Changed("every") {
					warnInterval(c.Context(), a, f)
				}
				if where, err := access.Lookup(a, f.Place); err == nil {
					thisstore.Runner(a).AwaitVault(c.Context(), where, f.wait)
				}
				err = w.run(c.Context(), f.once, f.every)
				if byTimer && err == nil {
					check.Done()
				}
				return err
			})
		},
	}
	f.add(c)
	cli.SpanFlag(c.Flags(), &f.every, "every", 15*time.Minute, "time between checks, such as 15m")
	c.Flags().BoolVar(&f.once, "once", false, "check once, then exit")
	unattended.WaitFlag(c, &f.wait)
	c.AddCommand(guarding.Learning(a, watchInstall(a), false), watchTest(a), watchRemove(a))
	return guarding.Learning(a, c, false)
}

// watcher looks at one vault.
type watcher struct {
	*cli.App
	where  []string // the flags with which a guardian's command finds the vault on any machine
	tell   notify.Config
	config *configFile // whose [notify] is used; nil if the flags name a route
	vault  ident.CID
	look   look
	passed news.SeenFile
	now    func() time.Time
	teller concern.Teller
}

func newWatcher(a *cli.App, f WatchFlags) (*watcher, error) {
	where, err := access.Lookup(a, f.Place)
	if err != nil {
		return nil, err
	}
	h, err := cli.Home()
	if err != nil {
		return nil, err
	}
	w := &watcher{App: a, vault: where.Vault, passed: news.Watched(h, where.Vault), now: a.Clock}
	w.look = func(ctx context.Context) (health.Facts, error) {
		access.HintsForVisit(a, where, f.Place)
		return w.lookAsVisitor(ctx, h, where)
	}
	names := health.Profiles(h, where.Vault)
	if named, err := h.Find(a.VaultRef()); err == nil && slices.Contains(names, named) {
		names = []string{named}
	}
	if len(names) > 0 { // a device knows the others' names, and can ask the holders
		w.look = lookOn(a, func(ctx context.Context) (health.Facts, error) { return w.lookAsAny(ctx, h, names) }, w.look)
	}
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
	return &watcher{App: a, vault: id, passed: news.Watched(h, id), now: a.Clock}
}

// cannotWatch counts a watch that cannot start as a failed check, and returns why. Under a timer,
// the warning after a day is the only sign of a removed file of addresses or a damaged profile.
func cannotWatch(ctx context.Context, a *cli.App, f WatchFlags, why error) error {
	if w := watcherWithoutLook(a); w != nil {
		w.use(f)
		if err := w.pass(ctx, w.now(), w.unreached(ctx, why), why); err != nil {
			a.Warn("%v", err)
		}
	}
	return why
}

func (w *watcher) run(ctx context.Context, once bool, every time.Duration) error {
	if every < time.Second {
		return exit.Usagef("--every must be at least a second")
	}
	for {
		err := w.round(ctx)
		if once {
			return err
		}
		if ctx.Err() != nil {
			return nil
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
	if err := w.RefuseUnmounted(w.vault.String()); err != nil {
		return err
	}
	began := w.now()
	f, unseen := w.look(ctx)
	if ctx.Err() != nil { // the facts say only that it was interrupted
		return ctx.Err()
	}
	err := w.pass(ctx, began, f, unseen)
	if unseen != nil {
		return errors.Join(err, fmt.Errorf("check vault %.8s: %w", w.vault.Hex(), unseen))
	}
	return err
}

// printOnly stands for the routes of a watch whose flags name none. Its name is part of the records.
const printOnly = "\n"

// pass prints and sends the result of a look. Unseen says why it may be incomplete. Events go first: a stolen key
// can cause many alarms of drills, and they must not keep a request to delete from a route.
func (w *watcher) pass(ctx context.Context, began time.Time, f health.Facts, unseen error) (failed error) {
	own, all := w.tell.Routes(unattended.ShellFor("")), slices.Concat(f.Events, drillNews(f), endNews(f))
	routes := own
	if len(routes) == 0 {
		routes = []notify.Route{{Name: printOnly}}
	}
	failed = w.noteLook(w.passed, unseen)
	printed := map[string]bool{}
	if unseen == nil || len(all) > 0 {
		failed = errors.Join(deliver(w.passed, all, routes, func(r notify.Route, n news.News) error {
			m := w.message(f, n)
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
		failed = errors.Join(failed, w.share(ctx, unattended.RoutesOf(w.config.setup(w.App)), began, f, unseen))
	}
	return errors.Join(failed, w.tellOwn(ctx, own, began, f))
}

// noteLook records whether the vault was seen, so that a watch whose first looks fail passes over no event of that time.
func (w *watcher) noteLook(record news.SeenFile, unseen error) error {
	if unseen == nil {
		return record.Looked(w.now())
	}
	_, err := record.Blind(w.now(), concern.Patience)
	return err
}

// deliver sends each event that a route has not taken, by the record in a file.
func deliver(record news.SeenFile, all []news.News, routes []notify.Route, send func(notify.Route, news.News) error) error {
	var ways []news.Route
	for _, r := range routes {
		ways = append(ways, news.Route{Name: r.Name, Pass: func(n news.News) error { return send(r, n) }})
	}
	failed, unkept := record.Deliver(all, ways)
	if failed != nil {
		failed = undelivered(failed)
	}
	return errors.Join(failed, unkept)
}

// undelivered explains the errors of routes. A route that is down fails alike for every message, which is said once.
func undelivered(failed error) error {
	var causes []string
	for cause := range strings.SplitSeq(failed.Error(), "\n") {
		if !slices.Contains(causes, cause) {
			causes = append(causes, cause)
		}
	}
	err := errors.New("not all news was forwarded: " + strings.Join(causes, "\n"))
	return exit.WithHint(err, exit.Failed, "run the same command again: it forwards the rest")
}

// message is what is passed on. Its reader may have to act from a machine that does not know the vault.
func (w *watcher) message(f health.Facts, n news.News) forwardedMessage {
	m := forwardedMessage{News: announce.MessageOf(n), Origin: unattended.OriginOf(w.vault.String())}
	m.Message, m.text = w.withAdvice(n, newstext.Voice{}.Text(n)), w.withAdvice(n, f.Voice().Text(n))
	return m
}

func (w *watcher) withAdvice(n news.News, text remedy.Remedy) string {
	isOpen := n.Open && n.Case != nil
	if isOpen && len(n.Charter.Guardians) > 0 {
		text = text.Each(w.forAnyMachine)
	}
	isOwnersRequest := isOpen && n.Kind == news.NewsRequest && n.Case.Request.By == n.Charter.Owner
	if n.Kind == news.NewsEnrolled || isOwnersRequest {
		text = text.Then("; that took the recovery kit, so if the owner did not do it, the kit is stolen, and the way out is: %v", health.HintMove())
	}
	if n.Kind == news.NewsBacklog {
		text = text.Then("; list the requests: %v", remedy.Command{"guardian", "requests"}.With(w.where...))
	}
	return w.Sprintf("%v", text)
}

func (w *watcher) print(n news.News, m forwardedMessage) {
	w.Report(m, func() {
		text := m.Message
		if !w.WantsDetails() {
			text = m.text
		}
		w.Printf("%s  %s\n", announce.NewsTime(n), text)
	})
}
