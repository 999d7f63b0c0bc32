package release

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/traffic"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// This file holds the rule by which shards that have moved leave a node.
//
// SPEC: q members sign `placed` for one other node, which by their clocks has held the shard for longer than
// `moved_after` ... That node proves at least two groups ... to this holder by `audit` ... The holder drains, or
// is no longer admitted, or f+1 of those members ... set `found`.
// So an admitted holder that was there all along keeps its copy. Otherwise the copy goes to the trash, and is
// erased if all of that holds again after the trash time. Until then it is not served, so that no proof can have
// been fetched from here. No tombstone is written: the shard may come back.

// MovedSweeper lets go of shards that others hold now.
type MovedSweeper struct {
	MovedSweeperConfig
	loop *bg.Loop

	networks *members.Scheduler
	erasing  fan.LongLock // one shard at a time: vaults share a budget

	mu     sync.Mutex
	review time.Time // when the trash is looked at next
	vaults map[ident.CID]*movedVault
}

// MovedSweeperConfig holds the dependencies of a MovedSweeper.
type MovedSweeperConfig struct {
	Volume   *volume.Volume
	Charters *members.Charters
	Self     ident.PublicKey
	Operator ident.PublicKey // whose node this is
	Drains   func() bool     // by its operator's word
	Members  func(node ident.PublicKey) Placer
	Prover   func(chain ledger.Chain, node ident.PublicKey) Prover
	Doubt    func() error // of this machine's clock
	Budget   int64        // as configured
	After    time.Duration
	Now      func() time.Time
	Log      *slog.Logger
	Dropped  func() // called for each shard

	PastDrains func() []PastDrain // may be nil
}

// Placer is a member, who says who holds what.
type Placer interface {
	Placed(ctx context.Context, vault ident.CID, nonce [16]byte, shards []ledger.ShardName) (ident.Signed, error)
	Placements(ctx context.Context, vault ident.CID, segments []ident.CID) ([]ledgerrpc.Placement, error)
}

// Prover is a holder, who shows that it has what it is asked for.
type Prover interface {
	Audit(ctx context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error)
}

// DefaultMovedAfter is the grace.
const DefaultMovedAfter = 24 * time.Hour

// One run looks at so many shards of each vault. With the longest time between two runs a
// vault's million shards are looked at in two days.
const (
	movedPage = 4096
	movedPart = 100 // runs within one grace
	movedMin  = 200 * time.Millisecond
	movedMax  = 10 * time.Minute

	// movedAgain is how often a page is looked at again whose new holders are busy: twice as
	// often as it takes to prove all of it.
	movedAgain = 2 * movedPage * proofGroups / traffic.GroupsPerMinute
)

// NewMovedSweeper returns a MovedSweeper that is idle until Run is called.
func NewMovedSweeper(config MovedSweeperConfig) *MovedSweeper {
	m := &MovedSweeper{MovedSweeperConfig: config, vaults: map[ident.CID]*movedVault{}}
	m.networks = members.NewScheduler(m.Volume, m.Log)
	every := min(max(m.After/movedPart, movedMin), movedMax)
	m.loop = bg.NewLoop("remove moved shards", every, m.runOnce, bg.Jitter(every/4), bg.Log(m.Log))
	return m
}

// Run removes shards that have moved until ctx ends.
func (m *MovedSweeper) Run(ctx context.Context) error { return m.networks.Within(m.loop.Run)(ctx) }

// runOnce looks at the next page of each vault.
func (m *MovedSweeper) runOnce(ctx context.Context) error {
	// SPEC: While its clock is in doubt, a holder removes no released, provisional or moved shard.
	if m.Doubt() != nil {
		return nil
	}
	m.empty(ctx)
	held, err := heldVaults(ctx, m.Volume)
	if err != nil {
		return nil // a paused volume
	}
	return volume.IgnorePaused(m.networks.Each(ctx, m.due(held), m.visit))
}

// follow lets go of those of a vault's shards that have moved.
func (m *MovedSweeper) follow(ctx context.Context, vault ident.CID, keys []store.Key) error {
	chain, err := m.Charters.Newest(ctx, vault)
	if err != nil {
		return err
	}
	elsewhere, err := m.suspect(ctx, chain, keys)
	if err != nil || len(elsewhere) == 0 {
		return err
	}
	answers, err := AskPlaced(ctx, m.Members, chain.Current(), elsewhere)
	if err != nil {
		return err
	}
	for node, keys := range m.moved(ctx, chain, answers, elsewhere) {
		err = errors.Join(err, m.letGo(ctx, chain, node, keys))
	}
	return err
}

// suspect asks the first member that answers, and returns the shards that it
// places elsewhere. Most are not: so the others are asked about few.
func (m *MovedSweeper) suspect(ctx context.Context, chain ledger.Chain, keys []store.Key) (elsewhere []store.Key, err error) {
	charter := chain.Current()
	for _, i := range m.askingOrder(charter) {
		one := charter
		one.Members = charter.Members[i : i+1]
		answers, err := AskPlaced(ctx, m.Members, one, keys)
		if err != nil {
			return nil, err
		}
		for _, a := range answers {
			for j, s := range a.Shards {
				if !s.Node.IsZero() && s.Node != m.Self {
					elsewhere = append(elsewhere, keys[j])
				}
			}
			return elsewhere, nil
		}
	}
	return nil, members.ErrSilent
}

// moved returns the shards of which this node may let go, by who holds them now.
func (m *MovedSweeper) moved(ctx context.Context, chain ledger.Chain, answers []ledger.Placed, keys []store.Key) map[ident.PublicKey][]store.Key {
	charter := chain.Current()
	// Not even an honest member's finding will do: it may be about a holder that liars have told it of.
	// Nor will a drain: they could take the shards of one draining node after another.
	//
	// SPEC: No charter since the newer base has had a member whose operator is no member of that base.
	if chain.SeatedStrangers() {
		return nil
	}
	// Removed members can tell a placement with one of their own, for which no honest member has a finding.
	//
	// SPEC: A drain counts only if every operator that was ever admitted still is.
	leaves := m.Drains() && !chain.HasFormerHolders() || !charter.Admits(m.Operator)
	moved := map[ident.PublicKey][]store.Key{}
	for i, k := range keys {
		var since []ledger.Placed
		for _, a := range answers {
			// Both times are of the member's own clock. That of an undated entry is too far off for a Duration.
			if a.Clock-a.Shards[i].Time >= m.After.Milliseconds() {
				since = append(since, a)
			}
		}
		node, ok := ledger.Moved(charter, since, i)
		if !ok || node == m.Self {
			continue
		}
		relieved := !leaves && ledger.Relieved(charter, since, i, node) && !m.KeepsLog(ctx, chain, k, since, i)
		if leaves || relieved {
			moved[node] = append(moved[node], k)
		}
	}
	return moved
}

// AskPlaced asks the members of a charter who holds shards, with a nonce, and returns what
// those say who answer.
func AskPlaced(ctx context.Context, at func(node ident.PublicKey) Placer, charter ledger.Charter, keys []store.Key) (all []ledger.Placed, err error) {
	nonce, err := members.NewNonce()
	if err != nil {
		return nil, err
	}
	names := make([]ledger.ShardName, len(keys))
	for i, k := range keys {
		names[i] = ledger.ShardName{Segment: k.Segment, Index: int64(k.Index)}
	}
	answers := members.AskAll(ctx, charter.Members, func(ctx context.Context, member ledger.Member) (ledger.Placed, error) {
		signed, err := at(member.Node).Placed(ctx, charter.ID(), nonce, names)
		if err != nil {
			return ledger.Placed{}, err
		}
		return ledger.VerifyPlaced(signed, charter, member, nonce, names)
	})
	for _, a := range answers {
		all = append(all, a.Value)
	}
	return all, nil
}
