package gateway

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
	"holdfast/gateway/bucketvault"
	"holdfast/gateway/revocations"
	"holdfast/internal/bg"
	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/failure"
	"holdfast/vault/local"
)

const (
	retryEvery = 3 * time.Second // between two attempts to open the store
	watchEvery = time.Second
	// drainTime is how long requests may go on when the gateway stops.
	drainTime = 5 * time.Second
	// pairDrainTime is shorter, because the standby takes over only afterwards.
	pairDrainTime = time.Second
)

// Config names a profile, and says how it is served. Only Home and Name are required.
type Config struct {
	Home    local.Home
	Name    string
	Options local.Options // Wait is for another command that is the writer; Warn is called by several goroutines
	Program string        // is recorded in commits

	ReadOnly bool // a device that may only read implies it
	Standby  bool // it writes whenever no other process of its device does, and answers 503 otherwise
	Succession
	Only table.Selection // the rows that the tasks of a Client with ReadOnly need

	CommitEvery time.Duration // how long a write may stay uncommitted; 0 is an hour
	CacheSize   int64         // of the disk cache, as in tablestore.Config

	Buckets []string // are made at the start if they are missing
	// Churn is for a vault without retention: no sudden loss keeps a state, and upkeep follows short times closely.
	Churn bool
	// EndsUploads aborts the unfinished uploads that have got no part for a day.
	EndsUploads bool

	Admin string // the loopback address of health, metrics and the control channel; any port if empty
	// Monitor is a second address of health and metrics, which other machines may reach. It may be empty.
	Monitor string
	// Errors are sentinels that errors.Is still finds in a task's error after the control channel.
	Errors []error

	Opened  func(Facts)  // is told when the store has opened; may be nil
	Changed func(Status) // is told of each state after the one that Start has returned with; may be nil
	// Routes returns where the gateway's concerns are sent. It is called about every minute, and may be nil.
	Routes func() []concern.Route

	vault   ident.CID
	trustee bool // it is a gateway that reads the present, and so looks for sudden losses itself
}

// Gateway is one process's service of a vault. It is made by New, started once, and closed once.
type Gateway struct {
	cfg     Config
	unlock  func() // of the profile's gateway lock
	meters  *meters
	admin   *admin
	monitor *admin // nil without Config.Monitor
	doors   []*entrance
	tasks   []anyTask

	accessKeys func() *accesskeys.Set // as their file has them; nil without a door for S3
	revoked    *revocations.Keeper
	public     *aclSearch // nil unless that door serves requests without a key
	wasPublic  []string   // the buckets that the last gateway of the profile has named as public

	store    atomic.Pointer[bucketvault.Store]    // nil until it has opened
	present  atomic.Pointer[bucketvault.Store]    // follows the writer while store shows the past; otherwise nil
	why      atomic.Pointer[string]               // the store has not opened
	strict   atomic.Int64                         // the charter's limit of strict holds, in nanoseconds
	expires  atomic.Bool                          // the charter has automatic expiry
	lapse    atomic.Pointer[failure.LapseError]   // nil while the device has its rights
	logs     atomic.Pointer[map[string]time.Time] // the last write of each database's log, unless its silence is accepted
	stopping atomic.Bool

	board        *board
	telling      *bg.Loop
	saving       sync.Mutex // of the report, and guards the three fields below
	unheld       time.Time  // since when locked versions wait for their holds
	lost         []bucketview.Lost
	lostRestarts uint64 // that lost has counted
	met          metLosses
	refusals     refusals

	requests sync.RWMutex // shared by each request that may use the store
	servers  sync.WaitGroup
	work     bg.Group
	failed   chan error
}

// New checks the profile and opens the admin listener. It uses no network. If another gateway of the profile
// writes on this machine, a writer gets a *RunningError.
func New(ctx context.Context, c Config) (_ *Gateway, err error) {
	if c, err = c.checked(); err != nil {
		return nil, err
	}
	g := &Gateway{cfg: c, unlock: func() {}, tasks: tasks(), failed: make(chan error, 1)}
	if g.revoked, err = revocations.NewKeeper(c.BookFile(), c.Options.Now); err != nil {
		return nil, err
	}
	g.revoked.OnlyOwn = c.OnReadDevice()
	g.work.Log = slog.New(slog.DiscardHandler)
	g.work.Inherit(ctx)
	g.notOpen("the gateway is starting")
	if !c.ReadOnly {
		var running *place
		if g.unlock, running, err = c.enter(ctx); err != nil {
			return nil, err
		} else if running != nil {
			return nil, &RunningError{running.Process}
		}
	}
	g.loadReport()
	g.meters = newMeters(g.Status, c.Program)
	if err = g.listenAdmin(ctx); err != nil {
		g.unlock()
		return nil, err
	}
	return g, nil
}

// checked returns the configuration as it applies to the profile's device.
func (c Config) checked() (Config, error) {
	p, err := c.Home.Load(c.Name)
	if err != nil {
		return c, err
	}
	c.ReadOnly = c.ReadOnly || c.OnReadDevice() && !c.asked() && !c.Standby
	c.Options, c.vault, c.trustee = c.Options.WithDefaults(), p.Vault, c.ReadOnly && c.At.IsZero()
	return c, nil
}

// OnReadDevice reports whether the profile's device may only read.
func (c Config) OnReadDevice() bool {
	p, err := c.Home.Load(c.Name)
	if err != nil {
		return false
	}
	g, err := ledger.ReadGrant(p.Grant)
	return err == nil && g.Rights == ledger.Read
}

// ReadOnly reports whether the gateway was meant not to write.
func (g *Gateway) ReadOnly() bool { return g.cfg.ReadOnly }

// AdminURL returns where health and metrics are served.
func (g *Gateway) AdminURL() string { return "http://" + g.admin.listener.Addr().String() }

// MonitorURL returns where other machines find health and metrics, or "".
func (g *Gateway) MonitorURL() string {
	if g.monitor == nil {
		return ""
	}
	return "http://" + g.monitor.listener.Addr().String()
}

// Store returns the store; nil while the network has been away since the start.
func (g *Gateway) Store() *bucketvault.Store { return g.store.Load() }

// Start serves the doors, whose listeners it then owns, and tries to open the store. If the network is
// away it returns all the same, and keeps trying; the doors answer 503 meanwhile. Close is needed in any case.
func (g *Gateway) Start(ctx context.Context, doors ...Door) (Status, error) {
	for _, d := range doors {
		g.doors = append(g.doors, g.serveDoor(d))
	}
	g.serveAdmin()
	if err := g.announce(); err != nil {
		return Status{}, err
	}
	if err := g.tryOpen(ctx); err != nil {
		return Status{}, err
	}
	s := g.Status()
	g.work.Go("watch", func(ctx context.Context) error { return g.watch(ctx, s.State) })
	g.work.Go("open", g.keepOpening)
	if g.cfg.trustee {
		g.work.Go("losses", g.watchAsTrustee)
	}
	if (!g.cfg.ReadOnly || g.cfg.trustee) && g.cfg.Routes != nil {
		g.work.Go("tell", g.telling.Run)
	}
	return s, nil
}

// tryOpen returns nil if the store has opened, or may open later.
func (g *Gateway) tryOpen(ctx context.Context) error {
	s, err := g.open(ctx)
	if err != nil {
		if ctx.Err() != nil || !mayPass(err) {
			return err
		}
		g.notOpen(err.Error())
		return nil
	}
	if g.cfg.Opened != nil {
		g.cfg.Opened(g.cfg.facts(s))
	}
	g.copyCharter(s)
	g.makeBuckets(ctx, s)
	_ = g.revoked.Save(ctx) // open may have added to the file; keepRevocations tells of a failure
	for _, d := range g.doors {
		if work := d.admit(g.shown(s)); work != nil {
			g.work.Go("door", func(ctx context.Context) error { work(ctx); return nil })
		}
	}
	g.store.Store(s)
	g.work.Go("charter", func(ctx context.Context) error { return g.followCharter(ctx, s) })
	g.work.Go("read back", func(ctx context.Context) error {
		return every(ctx, "read lost data again", readBackEvery, func() { g.readBack(ctx, s.Vault) }, bg.AtOnce())
	})
	g.work.Go("revocations", func(ctx context.Context) error { return g.keepRevocations(ctx, s) })
	g.work.Go("public", func(ctx context.Context) error { return g.watchPublic(ctx, s) })
	if !g.cfg.ReadOnly || g.cfg.trustee {
		g.work.Go("logs", func(ctx context.Context) error { return g.watchLogs(ctx, s) })
	}
	if g.cfg.trustee {
		g.work.Go("long past", func(ctx context.Context) error { return g.checkLongPast(ctx, s) })
	}
	if !g.cfg.ReadOnly {
		g.work.Go("lifecycle", func(ctx context.Context) error { return g.expire(ctx, s) })
		g.work.Go("upkeep", func(ctx context.Context) error { return g.keep(ctx, s) })
		g.work.Go("unheld", func(ctx context.Context) error { return g.watchUnheld(ctx, s) })
		g.work.Go("losses", func(ctx context.Context) error { return g.watchLosses(ctx, s) })
		g.work.Go("device quota", func(ctx context.Context) error { return g.watchDeviceQuota(ctx, s) })
		g.work.Go("collect", func(ctx context.Context) error { return g.collect(ctx, s) })
	}
	return nil
}

func (g *Gateway) notOpen(why string) { g.why.Store(&why) }

func (g *Gateway) keepOpening(ctx context.Context) error {
	for g.Store() == nil && bg.Sleep(ctx, retryEvery) {
		if err := g.tryOpen(ctx); err != nil && ctx.Err() == nil {
			g.fail(err)
			break
		}
	}
	return nil
}

func (g *Gateway) watch(ctx context.Context, last table.State) error {
	var past spells
	return every(ctx, "check the gateway", watchEvery, func() {
		now := g.Status()
		if g.stopping.Load() {
			return
		}
		if now.State != last && g.cfg.Changed != nil {
			last = now.State
			g.cfg.Changed(now)
		}
		if !g.cfg.ReadOnly {
			g.checkFaults(now, &past)
			g.checkQuotas(ctx)
		}
	})
}

// followCharter copies what requests need, since the charter cannot be read while the members are asked.
func (g *Gateway) followCharter(ctx context.Context, s *bucketvault.Store) error {
	return every(ctx, "follow the charter", watchEvery, func() { g.copyCharter(s) })
}

func (g *Gateway) copyCharter(s *bucketvault.Store) {
	c := s.Vault.Charter()
	g.strict.Store(int64(time.Duration(c.StrictHolds) * time.Second))
	g.expires.Store(c.Expiry != ledger.Expiry{})
	g.lapse.Store(s.Vault.Lapse())
}

// Wait returns nil when ctx ends, or the error after which the gateway cannot go on.
func (g *Gateway) Wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case err := <-g.failed:
		return err
	}
}

func (g *Gateway) fail(err error) {
	select {
	case g.failed <- err:
	default: // the first cause is the one to tell
	}
}

// Close lets running requests finish for some seconds, and commits. It gives up when ctx ends. An error
// loses nothing that was acknowledged: the next start finds it in the logs.
func (g *Gateway) Close(ctx context.Context) error {
	g.stopping.Store(true)
	defer g.unlock()
	err := g.withdraw()
	limit := drainTime
	if g.cfg.Standby {
		limit = pairDrainTime
	}
	drain, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var closing sync.WaitGroup
	for _, d := range g.doors {
		closing.Go(func() { d.close(drain) })
	}
	if g.monitor != nil {
		closing.Go(func() { g.monitor.close(drain) })
	}
	g.admin.close(drain)
	closing.Wait()
	g.servers.Wait()
	g.requests.Lock() // for good
	err = errors.Join(err, g.work.Close(ctx))
	g.leaveReport(ctx)
	if s := g.Store(); s != nil {
		g.cfg.holdBeforeStop(ctx, s)
		err = errors.Join(err, s.Close(ctx))
	}
	if s := g.present.Load(); s != nil {
		err = errors.Join(err, s.Close(ctx))
	}
	return err
}

func (g *Gateway) warn(format string, args ...any) {
	g.cfg.Options.Warn(g.cfg.Options.Complete.Sprintf(format, args...))
}

func (g *Gateway) now() time.Time { return g.cfg.Options.Now() }

// every runs a round after each pause, until ctx ends.
func every(ctx context.Context, name string, pause time.Duration, round func(), opts ...bg.Option) error {
	return bg.NewLoop(name, pause, func(context.Context) error { round(); return nil }, opts...).Run(ctx)
}

// whenDue runs a round once the store is writable and the first wait has passed. Each round returns the wait before the next.
func (g *Gateway) whenDue(ctx context.Context, s *bucketvault.Store, name string, first time.Duration, round func() time.Duration) error {
	due := g.now().Add(first)
	return every(ctx, name, watchEvery, func() {
		if s.State().Writable && !g.now().Before(due) {
			wait := round()
			due = g.now().Add(wait)
		}
	}, bg.AtOnce())
}
