package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"holdfast/internal/bg"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/node/admission"
	"holdfast/node/backupwatch"
	"holdfast/node/catchup"
	"holdfast/node/clock"
	"holdfast/node/drain"
	"holdfast/node/findings"
	"holdfast/node/identity"
	"holdfast/node/mailer"
	"holdfast/node/members"
	"holdfast/node/metrics"
	"holdfast/node/nodeconfig"
	"holdfast/node/order"
	"holdfast/node/participants"
	"holdfast/node/peers"
	"holdfast/node/policy"
	"holdfast/node/release"
	"holdfast/node/shardserver"
	"holdfast/node/succession"
	"holdfast/node/traffic"
	"holdfast/node/upkeep"
	"holdfast/node/usage"
	"holdfast/node/volume"
	"holdfast/node/wayin"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/network/addressbook"
	"holdfast/p2p/shardrpc"
	"holdfast/store/diskshare"
)

// Options are what the program around a node decides.
type Options struct {
	Now  func() time.Time // time.Now if nil
	Log  *slog.Logger     // silent if nil
	Home string           // HOLDFAST_HOME of the node's user, whose address book the node shares; optional

	Orders *order.Book // of a seat of its owner's store; nil for every other node

	Accounts *diskshare.Accounts // of free space, which the seats of a store share; nil for any other node

	OnNews  func()            // see ledgerserver.Server; may be nil
	OnProbe func(fault error) // is told after each probe what is wrong with the main disk, or nil; may be nil

	// LocalSockets lets programs of the node's user on this machine move shards without TLS and TCP.
	LocalSockets bool
	// Process, unless it is nil, lists the node while it runs, so that a gateway in this process calls it directly.
	Process *shardrpc.Process
}

// Node is one node, assembled from its folder.
type Node struct {
	dir       string
	addresses addressbook.Book
	config    nodeconfig.Config
	keys      identity.Keyring
	policy    *policy.Policy
	keeper    *participants.Keeper // nil in an open network
	backups   *backupwatch.Watch   // likewise
	stop      *drain.StopChecker
	drainer   *drain.Drainer
	giver     atomic.Pointer[drain.Giver]
	alarms    alarms
	notifier  *notifier      // nil without a route
	mailer    *mailer.Mailer // nil without mail to guardians
	lostVotes members.LostVotes
	evictions evictions
	orders    *order.Book // nil unless the node is a seat
	local     []string    // see p2p.Config.Local
	log       *slog.Logger
	now       func() time.Time
	started   time.Time

	registry    *prometheus.Registry
	meters      *metrics.Meters
	unlock      func() error
	admin       *admin
	volume      *volume.Volume
	host        *p2p.Host
	hadContacts bool // at the start
	neighbours  *peers.Neighbours
	clock       *clock.Watch
	client      *ledgerrpc.Client
	segments    *members.SegmentChecker
	steward     *upkeep.Steward
	moved       *release.MovedSweeper
	rereads     *upkeep.Rereader
	provisional *release.ProvisionalSweeper
	logs        *upkeep.LogKeeper
	released    *release.Follower
	puller      *catchup.Puller
	successions *succession.Manager
	admitted    *nodeconfig.Watched[admission.Book]
	revoked     *catchup.Revocations
	holders     *shardrpc.Client // the shelves of others
	auditing    *upkeep.Auditor
	scrub       *volume.Scrubber
	standing    *upkeep.Reputation
	takeover    *findings.Takeover
	charters    *members.Charters
	learner     *shardserver.CharterLearner
	mender      *upkeep.Mender
	announce    *upkeep.Announcer
	safety      *safety
	volumes     *nodeconfig.VolumeList
	probes      *volume.Probes
	written     *nodeconfig.Watched[nodeconfig.Config] // node.toml as it is now
	clones      *peers.CloneWatch
	throttle    *traffic.Throttle
	usage       *usage.Meter
	wayIn       *wayin.Watch // whether others can dial this node
	sweeps      *bg.Loop
	reconciles  *bg.Loop // of the book
	drains      *bg.Loop // of volumes
	probing     *bg.Loop // of disks

	changes  bg.Changes  // wakes the loops that rest
	doze     *bg.Doze    // nil unless the node is a seat that may sleep
	unprobed atomic.Bool // the last probe was left out
	onNews   func()
	onProbe  func(fault error)

	diskError atomic.Pointer[datedError] // the last one that the ledgers or a write have met

	process      *shardrpc.Process // may be nil
	leaveProcess func()            // nil unless the node is listed there

	accounts  *diskshare.Accounts
	examining fan.LongLock
	obeying   fan.LongLock

	stopping atomic.Bool
	doubted  atomic.Bool // the log has been told that the clock is in doubt
}

// Open assembles the node whose folder is dir: it reads configuration and keys,
// opens the volume, and begins to listen. Run makes it work. A volume that is not
// there is no error: the node is then paused until it is. If Open fails it leaves
// nothing open.
func Open(ctx context.Context, dir string, o Options) (*Node, error) {
	n := &Node{dir: dir, now: o.Now, log: o.Log, orders: o.Orders, registry: prometheus.NewRegistry()}
	n.accounts, n.onNews, n.doze = o.Accounts, o.OnNews, bg.DozeOf(ctx)
	n.onProbe = o.OnProbe
	n.process = o.Process
	if o.LocalSockets {
		n.local = []string{shardrpc.Protocol}
	}
	n.addresses = addressbook.Book{Dir: dir, Shared: o.Home}
	if n.now == nil {
		n.now = time.Now
	}
	if n.log == nil {
		n.log = slog.New(slog.DiscardHandler)
	}
	n.started = n.now()
	if err := n.open(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("open node: %w", err), n.close())
	}
	return n, nil
}

func (n *Node) open(ctx context.Context) (err error) {
	if n.config, err = nodeconfig.ReadConfig(n.dir); err != nil {
		return err
	}
	n.probes = volume.NewProbes(n.log)
	n.probes.MakeRoomToStart(n.dir)
	if n.unlock, err = nodeconfig.LockFolder(n.dir); err != nil {
		return err
	}
	if n.keys, err = identity.ReadKeys(n.dir); err != nil {
		return err
	}
	if n.notifier, err = newNotifier(n.dir, n.config.Notify, n.keys); err != nil {
		return err
	}
	if err := identity.SweepKeys(n.dir); err != nil {
		n.log.Warn("cannot destroy retired vote keys", "error", err)
	}
	if n.policy, err = policy.Load(n.dir, n.config, n.keys, n.now, n.log); err != nil {
		return err
	}
	n.policy.Changes = &n.changes
	n.admitted = admission.Watch(n.dir, n.log)
	n.openNetwork()
	n.policy.Announce = func(ctx context.Context) error {
		n.neighbours.Refresh()
		return n.host.Tell(ctx)
	}
	n.policy.Renew = func(cert ident.Signed) error { return n.host.Renew(cert) }
	n.meters = metrics.New(n.registry, Version())
	n.volumes = nodeconfig.NewVolumeList(n.dir, n.config)
	if n.written, err = nodeconfig.Watch(filepath.Join(n.dir, nodeconfig.ConfigName), func(string) (nodeconfig.Config, error) { return nodeconfig.ReadConfig(n.dir) }, n.log); err != nil {
		return err
	}
	n.throttle, n.usage = traffic.NewThrottle(n.config.Limits, n.now), usage.NewMeter(n.dir)
	n.throttle.Tally = n.usage
	if n.admin, err = listenAdmin(ctx, n.dir, n.config.Admin); err != nil {
		return err
	}
	n.safety = newSafety(n.now)
	n.safety.readsBackups = n.backups != nil
	n.neighbours = peers.NewNeighbours(func(ctx context.Context, most int) ([]p2p.Node, error) {
		nodes, err := peers.Sample(ctx, n.host.Some, most, n.auditing.HolderNodes(ctx))
		n.auditing.Observe(ctx, n.host.Known()) // also who announced an absence and was gone before this look
		return nodes, err
	})
	if n.clock, err = clock.NewWatch(n.dir, n.now, n.neighbours.Seen); err != nil {
		return err
	}
	if err := n.openVolume(ctx); err != nil {
		return err
	}
	n.wayIn = n.watchWayIn()
	n.clones = peers.NewCloneWatch(peers.CloneWatchConfig{Find: func(ctx context.Context) ([]string, bool, error) { return n.host.Copy(ctx) }, Now: n.now, Log: n.log})
	if n.host, err = p2p.New(ctx, n.withRelays(p2p.Config{
		Builds: n.config.BuildShards, Partial: n.ownPartialDrain, HostName: n.config.HostName, Book: n.addresses, Local: n.local,
		Key: n.keys.Node, Listen: n.config.Listen, Announce: n.config.Announce, Router: n.config.Router,
		Network: n.config.Network, Bootstrap: n.config.Bootstrap, Reached: n.earlierContacts(),
		Certificate: n.keys.Signed, Admit: n.policy.Admit, State: n.policy.Announced, News: n.neighbours.Refresh, Space: n.space, Now: n.now, Log: n.log, Registerer: n.registry,
	})); err != nil {
		return err
	}
	n.assemble()
	n.serveNetwork()
	n.serveMail()
	return nil
}

const (
	watchEvery    = 500 * time.Millisecond // how soon a volume that is gone is noticed
	writeEvery    = time.Second            // how long changes of the book may wait
	shutdownLimit = 15 * time.Second
)

// Run works until ctx ends, then closes everything. It returns nil after a clean
// shutdown.
func (n *Node) Run(ctx context.Context) error {
	n.log.Info("node starts", "node", p2p.PeerID(n.keys.Cert.Node), "operator", n.keys.Cert.Name, "network", n.keys.Cert.Network, "addrs", n.host.Addrs())
	g := &bg.Group{Log: n.log}
	g.Inherit(ctx)
	jumps := bg.ClockWatch{Now: n.now, Changes: &n.changes}
	g.Go("admin", func(ctx context.Context) error { return n.admin.serve(ctx, n.wakingAdmin(n.adminHandler(n.registry))) })
	g.Go("network", n.host.Start)
	n.runNetwork(g)
	n.runMail(g)
	n.runLogs(g)
	n.runEvictions(g)
	g.Go("find peers", n.neighbours.Run)
	g.Go("ask others to dial this node", n.wayIn.Loop.Run)
	g.Go("announce", n.announce.Run)
	g.Go("provisional", n.provisional.Networks.Within(n.sweeps.Run))
	g.Go("reconcile", n.reconciles.Run)
	g.Go("drain volumes", n.drains.Run)
	g.Go("follow releases", n.released.Run)
	g.Go("catch up", n.puller.Run)
	g.Go("observe absences", n.successions.RunObserver)
	g.Go("drive successions", n.successions.RunDriver)
	g.Go("learn charters", n.learner.Run)
	g.Go("learn of revocations", n.revoked.Run)
	n.runLoop(g, "free vault slots", volume.FreeSlotsEvery, func(ctx context.Context) error { return n.volume.FreeVaultSlots(ctx, n.policy.Listed) })
	n.runLoop(g, "tidy up", volume.TidyEvery, n.volume.Tidy)
	n.runLoop(g, "follow the clock, announce and hostname", watchEvery, func(ctx context.Context) error {
		jumps.Look()
		return n.advertise(ctx)
	})
	n.runLoop(g, "raise alarms", raiseEvery, n.raise, bg.AtOnce())
	n.runLoop(g, "send alerts", raiseEvery, n.sendAlerts, bg.AtOnce())
	g.Go("follow the drain", n.drainer.Run)
	g.Go("drain in part", n.giver.Load().Run)
	noteSettings := n.watchSettings()
	n.runLoop(g, "reload policy files", watchEvery, func(ctx context.Context) error {
		defer noteSettings()
		return n.policy.Reload(ctx)
	})
	g.Go("audit holders", n.auditing.Run)
	g.Go("fetch own audit results", n.standing.Run)
	g.Go("scrub volumes", n.scrub.Run)
	g.Go("report lost shards", n.volume.RunLosses)
	g.Go("repair damaged shards", n.mender.Run)
	g.Go("probe suspect holders", n.auditing.RunProbes)
	g.Go("look for a copy of the node", n.clones.Run)
	g.Go("repair", n.steward.Run)
	g.Go("repair where nodes are slow", n.steward.RunSlow)
	g.Go("remove moved shards", n.moved.Run)
	g.Go("check shards reported unreadable", n.rereads.Run)
	n.runLoop(g, "watch volume", watchEvery, n.volume.Watch)
	g.Go("probe disks", n.probing.Run)
	n.runLoop(g, "write shard records", writeEvery, n.volume.WriteBook, bg.RestsWhile(&n.changes, n.volume.IsBookWritten))
	n.runLoop(g, "count usage", usage.SampleEvery, n.sampleUsage, bg.AtOnce())
	n.runLoop(g, "watch clock", clock.CheckEvery, n.watchClock)
	<-ctx.Done()
	n.stopping.Store(true)
	n.log.Info("node stops")
	limit, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownLimit)
	defer cancel()
	err := errors.Join(g.Close(limit), n.closeNetwork()) // before the usage, whose disk may hang
	n.saveUsage(limit)
	_ = volume.WithTimeout(lookPatience, n.doubtBeforeAct) // a seat that has slept records the time
	err = errors.Join(err, n.closeFolder())
	n.log.Info("node stopped")
	return err
}

// runLoop starts a loop that nothing triggers.
func (n *Node) runLoop(g *bg.Group, name string, every time.Duration, f func(ctx context.Context) error, opts ...bg.Option) {
	g.Go(name, bg.NewLoop(name, every, f, append(opts, bg.Log(n.log))...).Run)
}

// watchClock says when the clock comes into doubt, or out of it.
func (n *Node) watchClock(context.Context) error {
	doubt := n.clock.Doubt()
	switch was := n.doubted.Swap(doubt != nil); {
	case doubt != nil && !was:
		n.log.Error("this node approves no deletion and erases nothing until its clock is corrected", "error", doubt)
	case doubt == nil && was:
		n.log.Info("the clock is trusted again")
	}
	if !n.isInUse() {
		return nil
	}
	return n.clock.Remember()
}

// trustsClock reports whether other nodes have confirmed the clock, or have had the time to.
func (n *Node) trustsClock(now time.Time) bool {
	others, _ := n.neighbours.Seen()
	hadTime := others > 0 || now.Sub(n.started) >= aloneFor
	return hadTime && n.clock.Doubt() == nil
}

// close closes what is open, the network first so that nobody is half served.
func (n *Node) close() error { return errors.Join(n.closeNetwork(), n.closeFolder()) }

func (n *Node) closeNetwork() error {
	if n.leaveProcess != nil {
		defer n.leaveProcess() // after the host, whose streams must end also if an append hangs
	}
	if n.client != nil {
		n.client.Close()
	}
	if n.holders != nil {
		n.holders.Close()
	}
	if n.host != nil {
		return n.host.Close()
	}
	return nil
}

func (n *Node) closeFolder() error {
	var errs []error
	if n.admin != nil {
		errs = append(errs, n.admin.close())
	}
	if n.volume != nil {
		errs = append(errs, n.volume.Close())
	}
	if n.unlock != nil {
		errs = append(errs, n.unlock())
	}
	return errors.Join(errs...)
}
