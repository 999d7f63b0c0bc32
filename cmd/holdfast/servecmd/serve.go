package servecmd

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/gateway"
	"holdfast/internal/prose"
	"holdfast/internal/system/ringfile"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
	"holdfast/offsite/destination"
	"holdfast/vault/local"
	"holdfast/vault/object"
)

// VaultMaker gives this machine a vault in a store, unless it has one.
type VaultMaker interface {
	// Flags adds the flags of a new vault, and returns their names.
	Flags(*cobra.Command) []string
	// Make reports whether the vault is for data that churns. The kit may be nil.
	Make(context.Context, *cli.App, thisstore.Folders, *local.Kit) (churns bool, err error)
}

// ServeCommand returns holdfast serve.
func ServeCommand(a *cli.App, makeVault VaultMaker, update UpdateCopies) *cobra.Command {
	c := &cobra.Command{
		Use: "serve", Short: "let other programs store in a vault",
		Example: "  holdfast serve s3\n  holdfast serve ipfs",
	}
	c.AddCommand(serveS3(a, makeVault, update), serveIPFS(a, update))
	return cli.Group(c)
}

// door is one protocol of the process, as its flags describe it.
type door interface {
	// open listens. Done is called when the gateway has closed.
	open(ctx context.Context, a *cli.App, g *gateway.Gateway, c gateway.Config) (d gateway.Door, done func(), err error)
	// introduce tells clients how to connect, once the gateway has started.
	introduce(ctx context.Context, a *cli.App, d gateway.Door, c gateway.Config) error
}

// process has the flags that all doors share.
type process struct {
	updateCopies UpdateCopies

	admin      string
	monitor    string
	notifyFile string
	cacheSize  string
	readOnly   bool
	standby    bool
	stop       time.Duration

	takeOver   bool
	phrase, at string
	without    []string

	disposable bool // the last commit does not matter
	churns     bool
	buckets    []string
	keys       givenKeys
}

// lasting adds the flags that a service keeps.
func (p *process) lasting(c *cobra.Command) {
	c.Flags().StringVar(&p.admin, "admin", "", "loopback address for health and metrics, such as 127.0.0.1:9001 (default: any port)")
	cli.SizeFlag(c.Flags(), &p.cacheSize, "cache-size", "1GiB", "largest `size` of the disk cache, which keeps what was read, encrypted; 0 turns it off")
	c.Flags().StringVar(&p.monitor, "metrics-listen", "", "also serve health and metrics, and nothing else, at this `address`, such as :9002")
	c.Flags().BoolVar(&p.readOnly, "read-only", false, "only read, beside the gateway that writes")
	c.Flags().BoolVar(&p.standby, "standby", false, "answer 503 while the other gateway of a pair writes, and take over when it is gone")
	c.Flags().StringVar(&p.notifyFile, "config", "",
		"file with the [notify] table for alarms (default: $"+unattended.EnvConfig+", or holdfast.toml in holdfast's home folder)")
}

func (p *process) flags(c *cobra.Command) {
	p.lasting(c)
	cli.SpanFlag(c.Flags(), &p.stop, "stop-timeout", gateways.StopTime, "how long a stop waits for running requests and the last commit")
	c.Flags().BoolVar(&p.takeOver, "take-over", false, "replace the gateway that writes now; needs the recovery kit")
	c.Flags().StringVar(&p.phrase, "phrase-file", "", "with --take-over: file with the kit or the 24 words; - for standard input")
	c.Flags().StringVar(&p.at, "at", "",
		"with --read-only: serve the state at this `time`; with --take-over: go on from it, and drop later writes")
	c.Flags().StringArrayVar(&p.without, "without", nil, "start without this `operator`, which is gone for good; writes that only it can confirm are given up")
}

func (p *process) checkFlags() error {
	switch {
	case p.readOnly && p.standby:
		return exit.Usagef("--read-only and --standby exclude each other")
	case p.readOnly && (p.takeOver || len(p.without) > 0):
		return exit.Usagef("--read-only cannot be used with --take-over or --without")
	case p.phrase != "" && !p.takeOver:
		return exit.Usagef("--phrase-file is only for --take-over")
	case p.at != "" && !p.takeOver && !p.readOnly:
		return exit.Usagef("--at needs --read-only or --take-over")
	case slices.Contains(p.without, ""):
		return exit.BadValue("without", cli.ErrEmptyValue)
	}
	return nil
}

func (p *process) config(a *cli.App) (c gateway.Config, err error) {
	if err := p.checkFlags(); err != nil {
		return c, err
	}
	if c, err = gateways.Config(a); err != nil {
		return c, err
	}
	c.Admin, c.Monitor, c.ReadOnly, c.Standby, c.Without = p.admin, p.monitor, p.readOnly, p.standby, p.without
	c.Buckets, c.Churn, c.EndsUploads = p.buckets, p.churns, p.churns && thisstore.EndsUploads(c.Home)
	if c.CacheSize, err = cacheSize(p.cacheSize); err != nil {
		return c, err
	}
	if p.at != "" {
		if c.At, err = typed.ParsePast(p.at, a.Clock()); err != nil {
			return c, exit.BadValue("at", err)
		}
	}
	if !p.takeOver {
		return c, nil
	}
	if p.phrase == "" && a.CanAsk() {
		p.phrase = "-"
	}
	c.Owner, err = gateways.Owner(a, c, p.phrase)
	return c, err
}

// cacheSize reads the flag --cache-size for a gateway's Config. It is empty in a command without that flag.
func cacheSize(text string) (int64, error) {
	size, err := typed.ParseSize(cmp.Or(text, "0"))
	switch {
	case err != nil:
		return 0, exit.BadValue("cache-size", err)
	case size == 0:
		return -1, nil
	case size < ringfile.MinSize:
		return 0, exit.Usagef("--cache-size %s is too small; give at least 1MiB, or 0 to turn the cache off", text)
	}
	return int64(size), nil
}

// run serves the doors until ctx ends, which is the usual end and no failure.
// If the buckets cannot be opened for lost data, it tries again after the off-site copies have given back what they have.
func (p *process) run(ctx context.Context, a *cli.App, doors ...door) error {
	err := p.runOnce(ctx, a, doors)
	if !errors.Is(err, object.ErrLost) || p.readOnly {
		return err
	}
	c, noVault := gateways.Config(a)
	if noVault != nil || !destination.Any(c.Home, c.Name) {
		return err
	}
	p.updateCopies(ctx, a, c.Name)
	if p.phrase == "-" { // the words can be read only once
		return err
	}
	return p.runOnce(ctx, a, doors)
}

func (p *process) runOnce(ctx context.Context, a *cli.App, doors []door) error {
	c, err := p.config(a)
	if err != nil {
		return err
	}
	if err := p.keys.apply(ctx, a, c); err != nil {
		return err
	}
	cli.LimitMemory(gateways.SoftMemory())
	defer shell.OutliveOutput()()
	t := &teller{a: a, takesOver: p.takeOver, at: c.At}
	c.Options.Stored = nil // the follower copies each commit, and a gateway leaves no process behind
	c.Opened, c.Changed, c.Routes = t.opened, t.changed, p.routes(a, c)
	g, err := gateway.New(ctx, c)
	if err != nil {
		return gateways.Explain(err)
	}
	t.readOnly = g.ReadOnly()
	follows := !g.ReadOnly() && !p.disposable
	following, stopFollowing := context.WithCancel(ctx)
	var followers sync.WaitGroup
	if follows {
		followers.Go(func() {
			(&follower{update: p.updateCopies, a: a, g: g, config: c, routes: p.routes(a, c)}).run(following)
		})
	}
	done, err := p.serve(ctx, g, c, t, doors)
	stopFollowing()
	followers.Wait()
	hasWritten := follows && g.Status().Writable
	if err == nil && g.Status().Writable && !p.disposable {
		a.Say("stopping; committing the last writes, for at most %s", prose.FormatSpan(p.stop))
	}
	stopping, cancel := context.WithTimeout(context.WithoutCancel(ctx), p.stop)
	defer cancel()
	closing := g.Close(stopping)
	for _, f := range done {
		f()
	}
	if !p.disposable {
		gateways.WarnUncommitted(a, closing)
	}
	if hasWritten && closing == nil {
		p.updateCopies(stopping, a, c.Name)
	}
	if err != nil && (ctx.Err() == nil || !errors.Is(err, context.Canceled)) {
		return gateways.Explain(err)
	}
	t.stopped(closing == nil)
	return nil
}

// openAll returns what is to be done at the end also beside an error.
func openAll(ctx context.Context, a *cli.App, g *gateway.Gateway, c gateway.Config, doors []door) (opened []gateway.Door, done []func(), err error) {
	for _, d := range doors {
		o, finish, err := d.open(ctx, a, g, c)
		if err != nil {
			return nil, done, err
		}
		opened, done = append(opened, o), append(done, finish)
	}
	return opened, done, nil
}

func (p *process) serve(ctx context.Context, g *gateway.Gateway, c gateway.Config, t *teller, doors []door) (done []func(), err error) {
	opened, done, err := openAll(ctx, t.a, g, c, doors)
	if err != nil {
		return done, err
	}
	status, err := g.Start(ctx, opened...)
	if err != nil {
		return done, err
	}
	for _, o := range opened {
		t.serving(c.Name, o, g.AdminURL())
	}
	for i, d := range doors {
		if err := d.introduce(ctx, t.a, opened[i], c); err != nil {
			return done, err
		}
	}
	t.started(status, cmp.Or(g.MonitorURL(), g.AdminURL()))
	if !g.ReadOnly() || c.At.IsZero() {
		p.adviseRoute(t.a)
	}
	return done, g.Wait(ctx)
}
