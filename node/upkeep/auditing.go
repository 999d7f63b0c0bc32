package upkeep

import (
	"context"
	"crypto/rand"
	"fmt"
	"iter"
	"log/slog"
	"sync"
	"time"

	"holdfast/erasure"
	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/node/audit"
	"holdfast/node/members"
	"holdfast/node/nodeconfig"
	"holdfast/node/policy"
	"holdfast/node/traffic"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/p2p/notice/partial"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// Auditor has this node audit the holders of the vaults of which it is a member: it
// gives package audit what that does not know.
type Auditor struct {
	AuditorConfig
	auditor *audit.Auditor
	rounds  *bg.Loop
	probes  *bg.Loop // of suspects that were met elsewhere
	extra   *bg.Loop // rounds after events
	events  events

	requests events // of devices
	rejoins  events // of silent members
	returns  returns

	networks *members.Scheduler
}

// AuditorConfig holds the dependencies of an Auditor.
type AuditorConfig struct {
	Volume   *volume.Volume
	Policy   *policy.Policy
	Throttle *traffic.Throttle
	Node     ident.PublicKey
	Shelf    ownShelf                                                 // its own
	Holders  *shardrpc.Client                                         // the others'
	Dialled  func(context.Context, ident.PublicKey) error             // nil if a node can be dialled
	Find     func(context.Context, ident.PublicKey) (p2p.Node, error) // a node by its key
	Doubt    func() error                                             // of the clock
	Log      *slog.Logger

	Known   members.KnownPeers    // nil if events start no work
	OnEvent func(vault ident.CID) // called before and after the audit that follows an event
	Partial func() partial.Drain  // what this node announces; may be nil

	Steward *Steward              // nil if returns and requests start no work
	CatchUp func(vault ident.CID) // called for a request; needed with Steward

	Rejoined func([]p2p.Node) []ident.CID // the vaults whose silent members are among these nodes again; may be nil
}

// auditStagger keeps vaults that share their holders from asking them all at once.
const auditStagger = 10 * time.Second

// NewAuditor returns an Auditor that is idle until Run is called.
func NewAuditor(config AuditorConfig, c nodeconfig.Config) *Auditor {
	a := &Auditor{AuditorConfig: config}
	every := c.AuditEvery.Or(audit.DefaultEvery)
	samples := c.AuditSamples
	if samples == 0 {
		samples = audit.DefaultSamples
	}
	a.auditor = &audit.Auditor{Config: audit.Config{
		Me: a.Node, Samples: samples, Inventory: c.InventoryEvery.Or(audit.DefaultInventory), Patience: audit.Patience(every), Peers: a, Rand: rand.Reader, Log: a.Log,
	}}
	a.networks = members.NewScheduler(a.Volume, a.Log)
	a.networks.Stagger = auditStagger
	a.rounds = bg.NewLoop("audit holders", every, a.round, bg.First(every/8), bg.Jitter(every/8), bg.Log(a.Log))
	a.probes = bg.NewLoop("probe suspect holders", every, a.probe, bg.Jitter(every/8), bg.Log(a.Log))
	a.extra = bg.NewLoop("audit after events", min(every, eventsEvery), a.followAll, bg.Log(a.Log))
	return a
}

// Run audits holders in rounds until ctx ends.
func (a *Auditor) Run(ctx context.Context) error {
	return a.networks.Within(func(ctx context.Context) error {
		var beside sync.WaitGroup
		defer beside.Wait()
		if a.Known != nil {
			beside.Go(func() { _ = a.extra.Run(ctx) }) // it ends only with ctx
		}
		return a.rounds.Run(ctx)
	})(ctx)
}

// RunProbes asks suspect holders again until ctx ends. It runs beside Run.
func (a *Auditor) RunProbes(ctx context.Context) error { return a.probes.Run(ctx) }

// round runs one round, unless the clock is in doubt: what is found then would have a
// time that means nothing.
func (a *Auditor) round(ctx context.Context) error {
	if err := a.Doubt(); err != nil {
		return nil // said by whoever watches the clock
	}
	a.events.newRound()
	a.requests.newRound()
	a.rejoins.newRound()
	a.returns.newRound()
	var vaults []ident.CID
	err := a.Volume.Use(ctx, func(p *volume.Stores) error {
		vaults = p.Member.All()
		return p.Board.Keep(a.audited(p, vaults))
	})
	if err == nil {
		err = a.networks.Each(ctx, vaults, a.audit)
	}
	return volume.IgnorePaused(err)
}

// audit asks the holders of one vault.
func (a *Auditor) audit(ctx context.Context, vault ident.CID) error {
	return a.while(ctx, func(ctx context.Context, p *volume.Stores) error {
		auditor := audit.Auditor{Config: a.auditor.Config}
		auditor.Vaults = a.some([]ident.CID{vault})
		return auditor.Round(ctx, p.Board)
	})
}

func (a *Auditor) probe(ctx context.Context) error {
	if err := a.Doubt(); err != nil {
		return nil
	}
	return a.while(ctx, func(ctx context.Context, p *volume.Stores) error { return a.auditor.Probe(ctx, p.Board) })
}

// while is Volume.Use for what takes long: it ends when the volume goes away, which is
// no error.
func (a *Auditor) while(ctx context.Context, f func(ctx context.Context, p *volume.Stores) error) error {
	err := a.Volume.Use(ctx, func(p *volume.Stores) error {
		ctx, cancel := context.WithCancel(ctx)
		var watch sync.WaitGroup
		watch.Go(func() {
			select {
			case <-p.Gone:
				cancel()
			case <-ctx.Done():
			}
		})
		defer watch.Wait()
		defer cancel()
		return f(ctx, p)
	})
	if a.Volume.Paused() != nil {
		return nil
	}
	return err
}

// audited lists those of the vaults that this node audits, or may have to: it is a member of
// them, or cannot tell.
func (a *Auditor) audited(p *volume.Stores, vaults []ident.CID) map[ident.CID]bool {
	all := map[ident.CID]bool{}
	for _, id := range vaults {
		charter, err := p.Member.Charter(id)
		_, member := charter.MemberByNode(a.Node)
		all[id] = member || err != nil
	}
	return all
}

// some returns an audit.Vaults of some vaults.
func (a *Auditor) some(vaults []ident.CID) audit.Vaults {
	return func(ctx context.Context) iter.Seq2[audit.Vault, error] {
		return func(yield func(audit.Vault, error) bool) {
			on := true
			err := a.Volume.Use(ctx, func(p *volume.Stores) error {
				for _, id := range vaults {
					if v, member, err := a.vault(p, id); on && (member || err != nil) {
						on = yield(v, err)
					}
				}
				return nil
			})
			if on && err != nil {
				yield(audit.Vault{}, err)
			}
		}
	}
}

// vault describes a vault, if this node is a member of it by the charter in force.
func (a *Auditor) vault(p *volume.Stores, id ident.CID) (v audit.Vault, member bool, err error) {
	charter, err := p.Member.Charter(id)
	if err != nil {
		return v, false, err
	}
	if _, member = charter.MemberByNode(a.Node); !member {
		return v, false, nil
	}
	v = audit.Vault{ID: id, Members: len(charter.Members), Shard: func(s custody.Shard) (ident.CID, int64, error) { return payloadOf(p, id, s) }}
	for _, m := range charter.Members {
		v.Voters = append(v.Voters, m.Node)
	}
	if v.Map, err = p.Member.Custody(id); err != nil {
		return v, true, err
	}
	heads, err := p.Member.LaneHeads(id)
	var all []byte
	for _, h := range heads {
		if h.Height > 0 {
			all = append(all, h.Entry.Bytes()...)
		}
	}
	v.Head = ident.SumRaw(all)
	return v, true, err
}

// payloadOf finds CID and size of a shard's payload. A segment that was released is not
// found.
func payloadOf(p *volume.Stores, vault ident.CID, s custody.Shard) (ident.CID, int64, error) {
	in, err := p.Member.Introduced(vault, s.Segment)
	if err != nil {
		return ident.CID{}, 0, err
	}
	d, err := erasure.ParseDescriptor(in.Descriptor)
	if err != nil {
		return ident.CID{}, 0, err
	}
	if in.State != ledger.SegmentCertified || s.Index >= len(d.Shards) {
		return ident.CID{}, 0, store.ErrNotFound
	}
	return d.Shards[s.Index], d.RowSize(), nil
}

// Peer implements audit.Peers. The holder is shown the vault's charters: one that has
// lost its own copy proves its shards all the same.
func (a *Auditor) Peer(ctx context.Context, vault ident.CID, node ident.PublicKey) (audit.Peer, error) {
	if node == a.Node {
		own, err := a.Shelf.OpenLocal(ctx, vault, shardrpc.Credential{})
		if err != nil {
			return nil, err
		}
		return shardrpc.Local(own), nil
	}
	var shown shardrpc.Credential
	err := a.Volume.Use(ctx, func(p *volume.Stores) error {
		charters, err := p.Member.Charters(vault)
		if err == nil {
			shown = shardrpc.Shown(charters)
		}
		return err
	})
	peer := traffic.Holder{Holder: asReader{a.Holders.Holder(node, vault, shown)}, Vault: vault, Throttle: a.Throttle, Class: traffic.ClassAudit}
	return dialledFirst{peer, func(ctx context.Context) error { return a.Dialled(ctx, node) }}, err
}

// Certificate implements audit.Peers.
func (a *Auditor) Certificate(ctx context.Context, node ident.PublicKey) (ledger.NodeCertificate, error) {
	if node == a.Node {
		own, _ := a.Policy.SignedCertificate() // it can be renewed while the node runs
		return own, nil
	}
	found, err := a.Find(ctx, node)
	return found.Certificate, err
}

// holderState is what a node announces, in the words of audits.
func holderState(s p2p.State) ledger.HolderState {
	switch s {
	case p2p.Draining:
		return ledger.HolderDraining
	case p2p.Away:
		return ledger.HolderAway
	}
	return ledger.HolderOK
}

// HolderNodes returns the nodes that hold shards of this node's vaults.
func (a *Auditor) HolderNodes(ctx context.Context) (nodes []ident.PublicKey) {
	_ = a.Volume.Use(ctx, func(p *volume.Stores) error {
		nodes = p.Board.Nodes()
		return nil
	})
	return nodes
}

// Observe takes in what other nodes say of themselves. One that was suspect and was met is
// asked again soon.
func (a *Auditor) Observe(ctx context.Context, nodes []p2p.Node) {
	soon := false
	_ = a.Volume.Use(ctx, func(p *volume.Stores) error {
		own, until := a.Policy.Announced()
		p.Board.Announced(a.Node, holderState(own), until) // it moves away what it holds itself, too
		for _, n := range nodes {
			if n.State == p2p.Draining && n.Seen.IsZero() {
				continue // anybody can replay an old record, and a node that drains says so in its hello
			}
			p.Board.Announced(n.Certificate.Node, holderState(n.State), n.Until)
			if !n.Seen.IsZero() && p.Board.Seen(n.Certificate.Node, n.Seen) {
				soon = true
			}
		}
		return nil
	})
	if soon {
		a.probes.Trigger()
	}
}

// dialledFirst is a holder that is asked only if it can be dialled.
type dialledFirst struct {
	audit.Peer
	dial func(ctx context.Context) error
}

// Audit implements shardrpc.Auditable.
func (d dialledFirst) Audit(ctx context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error) {
	if err := d.dial(ctx); err != nil {
		return nil, fmt.Errorf("audit: %w", err)
	}
	return d.Peer.Audit(ctx, challenges)
}

// Info implements audit.Peer.
func (d dialledFirst) Info(ctx context.Context, devices ...ident.PublicKey) (shardrpc.Info, error) {
	if err := d.dial(ctx); err != nil {
		return shardrpc.Info{}, fmt.Errorf("ask holder: %w", err)
	}
	return d.Peer.Info(ctx, devices...)
}
