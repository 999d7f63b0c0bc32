package ledgerserver

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/syncmap"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/member"
	"holdfast/node/findings"
	"holdfast/node/traffic"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// A member that is shown a new holder of shards which are not lost, as far as its own audits
// know, asks those who hold them, now. It takes nobody's word for a loss but theirs.
//
// SPEC: It uses at most a quarter of the groups that a holder gives it per minute for this, so that its own audits
// go on.

const (
	// lossLimit is how long that may take: the steward waits.
	lossLimit = 8 * time.Second

	// lossPart is what part of its allowance with a holder this node may use for it.
	lossPart = 4
)

// LossChecker asks holders whether they have lost shards, for one placement of a vault at a time: what
// others can make this node ask is bounded, and a silent holder keeps only its own vault waiting.
type LossChecker struct {
	Holder func(chain ledger.Chain, node ident.PublicKey) Prover
	busy   syncmap.Map          // the vaults whose holders are being asked
	asked  traffic.ProofLimiter // by vault and holder
}

// Prover is a holder that is asked to prove shards.
type Prover interface {
	Audit(ctx context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error)
}

// claimedShard is a shard that is to have a new holder.
type claimedShard struct {
	by        ident.PublicKey // who holds it
	challenge shardrpc.Challenge
}

// confirm asks the holders of what a placement names, and enters what they say is lost. It
// reports whether there is any such shard.
func (l *Server) confirm(ctx context.Context, vault ident.CID, pl ledgerrpc.Placement) (lost bool) {
	if l.Losses == nil {
		return false
	}
	if _, busy := l.Losses.busy.LoadOrStore(vault, true); busy {
		return false
	}
	defer l.Losses.busy.Delete(vault)
	var chain ledger.Chain
	claimed := map[ident.PublicKey][]shardrpc.Challenge{}
	err := l.Volume.Use(ctx, func(p *volume.Stores) (err error) {
		if chain, err = p.Member.Chain(vault); err != nil {
			return err
		}
		list, err := claimedShards(p, vault, pl)
		for _, c := range list {
			claimed[c.by] = append(claimed[c.by], c.challenge)
		}
		return err
	})
	if err != nil {
		return false
	}
	err = rpc.Aside(ctx, func() { lost = l.askHolders(ctx, chain, claimed) })
	return lost && err == nil
}

// askHolders is the part of confirm that waits.
func (l *Server) askHolders(ctx context.Context, chain ledger.Chain, claimed map[ident.PublicKey][]shardrpc.Challenge) (lost bool) {
	vault := chain.ID()
	ctx, cancel := context.WithTimeout(ctx, lossLimit)
	defer cancel()
	for node, challenges := range claimed {
		if l.Losses.asked.Take(traffic.ProofAsker{Vault: vault, Peer: node}, float64(lossPart*len(challenges)), 0, l.Now()) != nil {
			continue
		}
		gone := lostBy(ctx, l.Losses.Holder(chain, node), challenges)
		if len(gone) > 0 && l.recordLoss(ctx, vault, node, gone) == nil {
			lost = true
		}
	}
	return lost
}

// recordLoss enters shards that their holder has denied.
func (l *Server) recordLoss(ctx context.Context, vault ident.CID, node ident.PublicKey, gone []custody.Shard) error {
	return l.Volume.Use(ctx, func(p *volume.Stores) error {
		m, err := p.Member.Custody(vault)
		if err != nil {
			return err
		}
		return p.Board.Denied(vault, m, node, gone...)
	})
}

// lies is how often a holder has to send wrong bytes for a shard, one time after another,
// for it to count as lost.
const lies = 3

// lostBy asks a holder, and returns the shards that it says are lost, or lies about. Silence is
// for audits to judge.
func lostBy(ctx context.Context, holder Prover, challenges []shardrpc.Challenge) (gone []custody.Shard) {
	for range lies {
		outcomes, err := holder.Audit(ctx, challenges)
		if err != nil || len(outcomes) != len(challenges) {
			return gone
		}
		var lied []shardrpc.Challenge
		for i, o := range outcomes {
			switch o {
			case shardrpc.Missing, shardrpc.Damaged:
				gone = append(gone, custody.Shard(challenges[i].Ref))
			case shardrpc.Lied:
				lied = append(lied, challenges[i])
			}
		}
		if challenges = lied; len(lied) == 0 {
			return gone
		}
	}
	for _, c := range challenges {
		gone = append(gone, custody.Shard(c.Ref))
	}
	return gone
}

// claimedShards lists what a placement would take from holders that have not lost it, as far as is
// known here: as many shards as one question may name.
func claimedShards(p *volume.Stores, vault ident.CID, pl ledgerrpc.Placement) (list []claimedShard, err error) {
	r, shards, err := findings.VerifyPlacement(p, vault, pl)
	if err != nil {
		return nil, err
	}
	m, err := p.Member.Custody(vault)
	if err != nil {
		return nil, err
	}
	holders := m.Holders()
	for _, sh := range shards[:min(len(shards), shardrpc.MaxChallenges)] {
		s, known := m.Find(sh.Segment)
		if !known || sh.Index >= len(s.Held) || s.Held[sh.Index] == custody.Nowhere || holders[s.Held[sh.Index]].Node == r.Node {
			continue
		}
		in, err := p.Member.Introduced(vault, sh.Segment)
		if err != nil {
			return nil, err
		}
		d, err := erasure.ParseDescriptor(in.Descriptor)
		if err != nil {
			return nil, err
		}
		list = append(list, claimedShard{holders[s.Held[sh.Index]].Node, shardrpc.Challenge{
			Ref: shardrpc.Ref{Segment: sh.Segment, Index: sh.Index}, Group: rand.Int64N(store.Groups(d.RowSize())), Shard: d.Shards[sh.Index], Size: d.RowSize(),
		}})
	}
	return list, nil
}

// place counts a placement, if need be after a look at those who hold the shards.
func (l *Server) place(ctx context.Context, vault ident.CID, pl ledgerrpc.Placement) error {
	add := func() error {
		return l.Volume.Use(ctx, func(p *volume.Stores) error {
			return p.Member.AddPlacement(vault, pl.Receipt, pl.Certificate, l.Takeover.Allowed(p, vault))
		})
	}
	err := add()
	if errors.Is(err, member.ErrKept) && l.confirm(ctx, vault, pl) {
		err = add()
	}
	if errors.Is(err, member.ErrKept) || errors.Is(err, member.ErrNotYet) {
		l.behind(vault) // if others have counted it, the steward does not offer it again
	}
	return err
}
