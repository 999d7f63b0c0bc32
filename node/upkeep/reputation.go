package upkeep

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
)

// Standing is what the members of one vault say about this node: the median of their
// audit reports. The operator is told why in the words of one of them.
type Standing struct {
	Vault   string    `json:"vault"`
	State   string    `json:"state"`          // of this node as a holder
	Weight  int64     `json:"weight"`         // of 1000
	Why     string    `json:"why,omitempty"`  // what keeps state and weight from the best
	Shards  int64     `json:"shards"`         // that the vault's ledger places here
	Missing int64     `json:"missing"`        // of these, that this node does not have
	Proof   time.Time `json:"proof,omitzero"` // when this node last proved what it holds; zero for never
	Members int       `json:"members"`        // who say so
	Asked   time.Time `json:"asked"`          // when the members were asked
}

// Reputation asks the members of the vaults of which something is here what they have
// found of this node, now and then.
type Reputation struct {
	ReputationConfig
	loop     *bg.Loop
	networks *members.Scheduler

	mu    sync.Mutex
	known []Standing
}

// ReputationConfig holds the dependencies of a Reputation.
type ReputationConfig struct {
	Volume   *volume.Volume
	Node     ident.PublicKey
	Charters *members.Charters
	At       func(node ident.PublicKey) ledgerrpc.Auditor
	Now      func() time.Time
	Log      *slog.Logger
}

// NewReputation returns a Reputation that is idle until Run is called. Members are first asked soon
// after the start, when the operator is likely to look.
func NewReputation(config ReputationConfig, every time.Duration) *Reputation {
	o := &Reputation{ReputationConfig: config}
	o.networks = members.NewScheduler(o.Volume, o.Log)
	o.loop = bg.NewLoop("fetch own audit results", every, o.runOnce, bg.First(every/60), bg.Jitter(every/8), bg.Log(o.Log))
	return o
}

// Run asks for this node's standing until ctx ends.
func (o *Reputation) Run(ctx context.Context) error { return o.networks.Within(o.loop.Run)(ctx) }

// Standings returns what was last said, sorted by vault.
func (o *Reputation) Standings() []Standing {
	o.mu.Lock()
	defer o.mu.Unlock()
	return append([]Standing{}, o.known...)
}

// runOnce asks about every vault. What is not answered is kept as it was known, with the
// time when that was asked for.
func (o *Reputation) runOnce(ctx context.Context) error {
	var vaults []ident.CID
	here := map[string]bool{}
	err := o.Volume.Use(ctx, func(p *volume.Stores) error {
		for vault := range p.Book.VaultUsage() {
			vaults, here[vault.String()] = append(vaults, vault), true
		}
		return nil
	})
	if err != nil {
		return volume.IgnorePaused(err)
	}
	o.mu.Lock()
	o.known = slices.DeleteFunc(o.known, func(s Standing) bool { return !here[s.Vault] })
	o.mu.Unlock()
	return volume.IgnorePaused(o.networks.Each(ctx, vaults, func(ctx context.Context, vault ident.CID) error {
		if s, ok := o.ask(ctx, vault); ok {
			o.learn(s)
		}
		return ctx.Err()
	}))
}

// learn takes in what the members of a vault say.
func (o *Reputation) learn(s Standing) {
	o.mu.Lock()
	defer o.mu.Unlock()
	i, known := slices.BinarySearchFunc(o.known, s, func(a, b Standing) int { return cmp.Compare(a.Vault, b.Vault) })
	if known {
		o.known[i] = s
		return
	}
	o.known = slices.Insert(o.known, i, s)
}

// ask asks the members of one vault; false if none knows this node.
func (o *Reputation) ask(ctx context.Context, vault ident.CID) (Standing, bool) {
	chain, err := o.Charters.Remembered(ctx, vault)
	if err != nil {
		return Standing{}, false
	}
	nonce, err := members.NewNonce()
	if err != nil {
		return Standing{}, false
	}
	charter := chain.Current()
	var reports []ledger.AuditReport
	for _, a := range members.AskAll(ctx, charter.Members, func(ctx context.Context, m ledger.Member) (ledger.AuditReport, error) {
		signed, err := o.At(m.Node).Audits(ctx, vault, nonce, o.Node)
		if err != nil {
			return ledger.AuditReport{}, err
		}
		return ledger.VerifyAuditReport(signed, charter, m, nonce)
	}) {
		if a.Member.Node != o.Node { // what a node says of itself counts for nothing
			reports = append(reports, a.Value)
		}
	}
	h, members := ledger.Judged(reports, o.Node)
	s := Standing{
		Vault: vault.String(), State: string(h.State), Weight: h.Weight, Why: h.Why, Shards: h.Shards, Missing: h.Missing,
		Members: members, Asked: o.Now(),
	}
	if h.Proof > 0 {
		s.Proof = ledger.Time(h.Proof)
	}
	return s, members > 0
}
