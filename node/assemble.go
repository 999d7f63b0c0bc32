package node

import (
	"context"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus/collectors"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/audit"
	"holdfast/node/catchup"
	"holdfast/node/drain"
	"holdfast/node/findings"
	"holdfast/node/ledgerserver"
	"holdfast/node/members"
	"holdfast/node/metrics"
	"holdfast/node/peers"
	"holdfast/node/release"
	"holdfast/node/shardserver"
	"holdfast/node/traffic"
	"holdfast/node/upkeep"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/p2p/followrpc"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// auditRules are what the board judges by.
func (n *Node) auditRules() audit.Rules {
	vetting := audit.RealVetting
	if strings.HasPrefix(n.config.Network, "test-") {
		vetting = audit.TestVetting
	}
	return audit.Rules{
		Every: n.config.AuditEvery.Or(audit.DefaultEvery), RepairAfter: n.config.RepairAfter.Or(audit.DefaultRepair),
		Vetting: vetting, Now: n.now,
	}
}

func (n *Node) openVolume(ctx context.Context) (err error) {
	n.volume, err = volume.Open(ctx, volume.Config{
		Dir: n.dir, Keys: n.keys, Volumes: n.volumes, Probes: n.probes, Audits: n.auditRules(), Doubt: n.doubtBeforeAct,
		Allowed: n.policy.Allowed, ListsAny: n.policy.ListsAny, Ordered: n.orders.Covers, Meters: n.meters, Now: n.now, Log: n.log, Accounts: n.accounts, Changes: &n.changes,
		OnDisksChanged: n.disksChanged, OnLost: func() { n.reconciles.Trigger() }, OnDamaged: func(key store.Key) { n.mender.Add(key) },
	})
	return err
}

// proverAt reaches a holder that is to show that it has what it is asked for.
func (n *Node) proverAt(chain ledger.Chain, node ident.PublicKey) release.Prover {
	return traffic.Holder{Holder: n.holders.Holder(node, chain.ID(), shardrpc.Shown(chain.Charters())), Vault: chain.ID(), Throttle: n.throttle, Class: traffic.ClassAudit}
}

// assemble makes what works in the background, and registers what peers may ask for.
func (n *Node) assemble() {
	net := rpc.Over[p2p.Stream](n.host)
	n.client = ledgerrpc.NewClient(net, ledgerrpc.Limits{Background: true})
	n.announce = upkeep.NewAnnouncer(n.host, n.keys.Node, n.volume, n.now, n.log)
	n.takeover = findings.NewTakeover(upkeep.RepairRulesOf(n.config).After, n.now, func(p *volume.Stores, vault ident.CID) (findings.Contact, bool) {
		return n.puller.Informed(p, vault)
	})
	l := &ledgerserver.Server{
		Volume: n.volume, OnAccept: n.accepted, OnRelease: func(vault ident.CID) { n.released.Hurry(vault) },
		Operator: n.operatorOf, Source: n.host.Source, Peers: n.host.Known, Policy: n.policy, Takeover: n.takeover,
		OnBehindIn: func(vault ident.CID) { n.puller.HurryVault(vault) }, OnDamaged: func(vault ident.CID) { n.puller.Damaged(vault) },
		OnCharter: n.charterChanged, OnNews: n.onNews, Now: n.now, Meters: n.meters, Log: n.log,
		OnDiskError: n.noteDiskError,
	}
	n.rereads = upkeep.NewRereader(upkeep.RereaderConfig{
		Reads: upkeep.NewReadLog(upkeep.RepairRulesOf(n.config).After, n.now), Volume: n.volume, Node: n.keys.Cert.Node, Holder: n.reader, Log: n.log,
	})
	n.rereads.Reads.NetworkOf = members.NewScheduler(n.volume, n.log).NetworkOf
	n.assembleLoops(l)
	n.learner = &shardserver.CharterLearner{Charters: n.charters, Now: n.now}
	own := &shardserver.Server{
		Keys: n.keys, Volume: n.volume, Policy: n.policy, Now: n.now, Meters: n.meters,
		Throttle: n.throttle,
		Segments: n.segments,
		Operator: n.operatorOf,
		Source:   n.host.Source,
		Peers:    n.host.Known,
		Learner:  n.learner,
		Building: n.building(),

		CheckDevices: n.revoked.Check,
		OnClosed:     n.logs.Closed,
		OnDiskError:  n.probeNow,
		OnWriteError: n.noteDiskError,
	}
	n.holders = shardrpc.NewClient(net, shardrpc.Limits{Background: true})
	n.mender = upkeep.NewMender(upkeep.MenderConfig{Volume: n.volume, Node: n.keys.Cert.Node, Shelf: own, Log: n.log, Holder: func(chain ledger.Chain, node ident.PublicKey) shardrpc.Holder {
		return traffic.Holder{Holder: n.holders.Holder(node, chain.ID(), shardrpc.Shown(chain.Charters())), Vault: chain.ID(), Throttle: n.throttle, Class: traffic.ClassRepair}
	}})
	l.Losses = &ledgerserver.LossChecker{Holder: func(chain ledger.Chain, node ident.PublicKey) ledgerserver.Prover { return n.proverAt(chain, node) }}
	n.moved = n.newMovedSweeper(l)
	n.steward = upkeep.NewSteward(upkeep.StewardConfig{
		Keys: n.keys, Volume: n.volume, Shelf: own, Ledgers: l, Client: n.client, Holders: n.holders, Reads: n.rereads.Reads, Throttle: n.throttle, Directory: directory{n},
		Member: func(node ident.PublicKey) upkeep.Member { return n.client.Member(node, ident.Signed{}) },
		Rules:  upkeep.RepairRulesOf(n.config), Takeover: n.takeover, Now: n.now, Log: n.log,
		Reached: func(ctx context.Context, charter ledger.Charter, others int) { n.puller.Reached(ctx, charter, others) },
	})
	n.assemblePartialDrain(l)
	n.auditing = upkeep.NewAuditor(upkeep.AuditorConfig{
		Volume: n.volume, Node: n.keys.Cert.Node, Shelf: own, Holders: n.holders, Policy: n.policy, Throttle: n.throttle,
		Dialled: n.dialled, Find: n.host.Node, Doubt: n.doubtBeforeAct, Log: n.log, Known: n.host.Known, OnEvent: n.hurryRepair, Steward: n.steward, CatchUp: n.puller.HurryVault,
		Rejoined: n.puller.Rejoined,
		Partial:  n.ownPartialDrain,
	}, n.config)
	n.serveShards(net, own)
	ledgerrpc.Serve(net, ledgerrpc.Config{
		Reader: l, Voter: l, Witness: l, Placer: l, Auditor: l, Counter: l, Successor: l, Endorser: l, Docket: l, Releaser: l, Undoer: l, Unread: n.rereads, DrillBook: l, Changes: l, OnRepair: n.auditing.Request,
		Evictions: evictionServer{n}, Admit: n.wakingAdmit(l.Admit), Limits: ledgerrpc.Limits{Refused: n.meters.Refused(metrics.ProtocolLedger), Answered: n.meters.Answered(metrics.ProtocolLedger)},
	})
	followrpc.Serve(net, followServer{n.successions, n})
	n.serveMailbox(net)
	n.registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), newGauges(n.look))
}

// serveShards answers the shard protocol, and the direct appends of a gateway in this process.
func (n *Node) serveShards(net rpc.Registrar, own *shardserver.Server) {
	limits := shardrpc.Limits{Refused: n.meters.Refused(metrics.ProtocolShard), Answered: n.meters.Answered(metrics.ProtocolShard)}
	server := shardrpc.Serve(net, own, limits)
	if n.process != nil {
		n.leaveProcess = n.process.Add(n.keys.Cert.Node, server)
	}
}

// newMovedSweeper makes what frees the shards that other nodes have taken over.
func (n *Node) newMovedSweeper(l *ledgerserver.Server) *release.MovedSweeper {
	return release.NewMovedSweeper(release.MovedSweeperConfig{
		Volume: n.volume, Charters: n.charters, Self: n.keys.Cert.Node, Doubt: n.doubtBeforeAct, Budget: n.config.DeletionBudget,
		Operator: n.keys.Cert.Operator, Drains: func() bool { return !n.policy.Intent().Draining.IsZero() },
		Members: n.placerAt(l),
		Prover:  n.proverAt,
		After:   n.config.MovedAfter.Or(release.DefaultMovedAfter), Dropped: func() { n.steward.CountDropped() }, Now: n.now, Log: n.log,
	})
}

// assembleLoops makes the loops.
func (n *Node) assembleLoops(l *ledgerserver.Server) {
	who := members.Router{Own: n.keys.Cert.Node, Ledgers: l, Client: n.client}
	summaries := &members.Summaries{Now: n.now, At: func(node ident.PublicKey) members.Summarizer {
		if node == n.keys.Cert.Node {
			return ownSummaries{l, node}
		}
		return n.client.Member(node, ident.Signed{})
	}}
	n.segments = &members.SegmentChecker{Witnesses: who, Log: n.log}
	n.charters = &members.Charters{Volume: n.volume, Witnesses: who, Log: n.log}
	n.provisional = &release.ProvisionalSweeper{Volume: n.volume, Charters: n.charters, Witnesses: who, Doubt: n.doubtBeforeAct, Now: n.now, Meters: n.meters, Log: n.log}
	n.provisional.Networks = members.NewScheduler(n.volume, n.log)
	n.released = release.NewFollower(release.FollowerConfig{
		Volume: n.volume, Charters: n.charters, Witnesses: who, Doubt: n.doubtBeforeAct, Budget: n.config.DeletionBudget, Now: n.now, Meters: n.meters, Log: n.log,
		Summaries: summaries, Ordered: n.orders.Covers, Changes: &n.changes,
	})
	n.puller = catchup.NewPuller(catchup.PullerConfig{
		Volume: n.volume, Own: l, Takeover: n.takeover, Unread: n.rereads, Lost: &n.lostVotes, Node: n.keys.Cert.Node, Now: n.now, Log: n.log,
		At: func(node ident.PublicKey) catchup.Peer { return n.client.Member(node, ident.Signed{}) }, Summaries: summaries, Changes: &n.changes,
	})
	n.revoked = catchup.NewRevocations(catchup.RevocationsConfig{Volume: n.volume, Charters: n.charters, Node: n.keys.Cert.Node, At: n.puller.At, Log: n.log, Summaries: summaries})
	n.sweeps = bg.NewLoop("remove provisional shards", time.Hour, n.provisional.Sweep, bg.Jitter(10*time.Minute), bg.Log(n.log))
	n.reconciles = bg.NewLoop("reconcile shard records with the disk", 24*time.Hour, n.volume.Reconcile, bg.AtOnce(), bg.Log(n.log))
	n.standing = upkeep.NewReputation(upkeep.ReputationConfig{
		Volume: n.volume, Node: n.keys.Cert.Node, Charters: n.charters, Now: n.now, Log: n.log,
		At: func(node ident.PublicKey) ledgerrpc.Auditor {
			if node == n.keys.Cert.Node {
				return l
			}
			return n.client.Member(node, ident.Signed{})
		},
	}, n.config.AuditEvery.Or(audit.DefaultEvery))
	n.scrub = volume.NewScrubber(volume.ScrubberConfig{
		Volume: n.volume, Every: n.config.ScrubEvery.Or(volume.DefaultScrubEvery), Rate: n.config.ScrubRate, Now: n.now, Log: n.log,
		OnDamagedLedger: n.puller.Repair,
	})
	n.probing = bg.NewLoop("probe disks", volume.ProbeEvery, n.probeDisks, bg.First(volume.FirstProbe), bg.Log(n.log))
	n.drains = bg.NewLoop("drain volumes", volume.DrainEvery, n.volume.Drain, bg.AtOnce(), bg.Log(n.log))
	n.logs = n.logKeeper()
	n.assembleDrain(l)
	n.assembleEvictions()
	n.assembleSuccessions(l, summaries)
	n.volume.OnResume = func() {
		n.reconciles.Trigger()
		n.drains.Trigger()
		n.puller.Hurry()
		n.revoked.Hurry()
		n.accepted()
	}
}

// ownSummaries is this node's ledgers, asked by this node.
type ownSummaries struct {
	ledgers *ledgerserver.Server
	node    ident.PublicKey
}

// Summaries implements members.Summarizer.
func (o ownSummaries) Summaries(ctx context.Context, _ ledger.Summaries) (ledger.Summaries, error) {
	return o.ledgers.SharedWith(ctx, o.node)
}

// placerAt finds a member by its node; l answers for this one.
func (n *Node) placerAt(l *ledgerserver.Server) func(node ident.PublicKey) release.Placer {
	return func(node ident.PublicKey) release.Placer {
		if node == n.keys.Cert.Node {
			return l
		}
		return n.client.Member(node, ident.Signed{})
	}
}

// assembleDrain makes what tells whether this node can be stopped, and follows how it is emptied.
func (n *Node) assembleDrain(l *ledgerserver.Server) {
	n.stop = &drain.StopChecker{
		Volume: n.volume, Node: n.keys.Cert.Node, Operator: n.keys.Cert.Operator, Charters: n.charters,
		Nodes: func(ctx context.Context, first ...ident.PublicKey) ([]p2p.Node, error) {
			some, err := n.host.Some(ctx, peers.SampleSize, first...)
			return n.dialledOf(ctx, some), err
		},
		At: func(node ident.PublicKey) ledgerrpc.Auditor { return n.client.Member(node, ident.Signed{}) }, Now: n.now, Lost: &n.lostVotes,
		Known: n.host.Known, Relaying: drain.RelayingOf(n.host),
		Agreed: n.takeover.AgreedOn, Handed: n.logs.Handed,
		Heads: func(ctx context.Context, node ident.PublicKey, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
			return n.client.Member(node, ident.Signed{}).Heads(ctx, vault, nonce)
		},
		Counter: func(node ident.PublicKey) ledgerrpc.Counter { return n.client.Member(node, ident.Signed{}) },
		Holder: func(chain ledger.Chain, node ident.PublicKey) shardrpc.Holder {
			return n.holders.Holder(node, chain.ID(), shardrpc.Shown(chain.Charters()))
		},
	}
	n.drainer = drain.NewDrainer(drain.DrainerConfig{
		Dir: n.dir, Keys: n.keys, Volume: n.volume, Charters: n.charters, Intent: n.policy.Intent, Changes: &n.changes,
		RefuseCommits: n.policy.RefuseCommits, Witnesses: n.charters.Witnesses, Doubt: n.doubtBeforeAct, Now: n.now, Log: n.log,
		Members: n.placerAt(l), Greet: n.host.Greet, Relaying: n.stop.Relaying, Handed: n.logs.Handed,
		Due: func(ctx context.Context, vault ident.CID) ([]followrpc.DueStep, error) {
			return n.successions.DueNow(ctx, vault)
		},
		Holder: func(chain ledger.Chain, node ident.PublicKey) drain.Holder { return n.stop.Holder(chain, node) },
		At: func(node ident.PublicKey) ledgerrpc.Counter {
			if node == n.keys.Cert.Node {
				return l
			}
			return n.client.Member(node, ident.Signed{})
		},
	})
}

// reader returns a holder's shelf in a vault, whose reads are noted.
func (n *Node) reader(ctx context.Context, vault ident.CID, node ident.PublicKey) (h shardrpc.Holder, err error) {
	err = n.volume.Use(ctx, func(p *volume.Stores) error {
		chain, err := p.Member.Chain(vault)
		if err == nil {
			h = traffic.Holder{Holder: n.rereads.Track(n.holders.Holder(node, vault, shardrpc.Shown(chain.Charters())), vault, node), Vault: vault, Throttle: n.throttle, Class: traffic.ClassRepair}
		}
		return err
	})
	return h, err
}

// accepted is called when there may be vaults here that were not.
func (n *Node) accepted() {
	n.announce.Hurry()
	n.successions.Hurry(ident.CID{})
}

// charterChanged is called when another charter of a vault has come into force.
func (n *Node) charterChanged(vault ident.CID) {
	n.auditing.Hurry(vault)
	n.successions.Hurry(vault)
}

// hurryRepair has a vault's shards moved or rebuilt soon. A member that has not caught up does neither.
func (n *Node) hurryRepair(vault ident.CID) {
	n.puller.HurryVault(vault)
	n.steward.Hurry(vault)
}

// disksChanged is called when a volume is there that was not, and the book may not know what
// is on it; or when one was removed, and what was on it is missing.
func (n *Node) disksChanged() {
	if n.reconciles != nil { // it is nil while the node is being opened, and then runs at once
		n.reconciles.Trigger()
		n.drains.Trigger()
	}
}
