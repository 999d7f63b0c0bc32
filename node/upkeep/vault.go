package upkeep

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/findings"
	"holdfast/node/members"
	"holdfast/node/repair"
	"holdfast/node/traffic"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
)

// repairVault is one vault as its steward works on it.
type repairVault struct {
	*Steward
	chain ledger.Chain
	cred  shardrpc.Credential
	own   shardrpc.Session                 // of this node on its own shelf
	nodes map[ident.PublicKey]ident.Signed // certificates of those that are there
	alive int                              // members that keep the ledger, this one included
}

var _ repair.Vault = (*repairVault)(nil)

func (w *Steward) openVault(ctx context.Context, chain ledger.Chain, nodes []p2p.Node, alive int) (*repairVault, error) {
	v := &repairVault{Steward: w, chain: chain, cred: shardrpc.Shown(chain.Charters()), alive: alive, nodes: map[ident.PublicKey]ident.Signed{}}
	for _, n := range nodes {
		v.nodes[n.Certificate.Node] = n.Signed
	}
	own, err := w.Shelf.OpenLocal(ctx, chain.ID(), v.cred)
	if err != nil {
		return nil, err
	}
	v.own = own
	return v, nil
}

// Charter implements repair.Vault.
func (v *repairVault) Charter() ledger.Charter { return v.chain.Current() }

// Descriptor implements repair.Vault.
func (v *repairVault) Descriptor(ctx context.Context, segment ident.CID) (descriptor []byte, err error) {
	err = v.Volume.Use(ctx, func(p *volume.Stores) error {
		in, err := p.Member.Introduced(v.chain.ID(), segment)
		descriptor = in.Descriptor
		if err == nil && in.State != ledger.SegmentCertified {
			err = fmt.Errorf("segment %v is in no certified entry any more", segment)
		}
		return err
	})
	if err == nil && !v.Volume.Listed(v.chain.ID()) {
		err = checkSize(descriptor)
	}
	return descriptor, err
}

// mostUnlisted is how much memory the repair of one row may take in a vault that anybody may have invented.
const mostUnlisted = 2 * repair.DefaultMemory

// checkSize refuses a segment of an unlisted vault that is far larger than any that a backup writes.
//
// SPEC: If one shard needs over 160 MiB, only members that list the vault repair it.
func checkSize(descriptor []byte) error {
	d, err := erasure.ParseDescriptor(descriptor)
	if err == nil && int64(d.K+1)*d.RowSize() > mostUnlisted {
		return fmt.Errorf("a segment of %d bytes takes too much memory; list the vault in node.toml to repair it", d.Size)
	}
	return err
}

// Holder implements repair.Vault. Callers share the session on this node's own shelf.
func (v *repairVault) Holder(node ident.PublicKey) shardrpc.Holder {
	if node == v.Keys.Cert.Node {
		return shardrpc.Local(v.own)
	}
	went := transfersWith(v.Volume, node)
	return traffic.Holder{Holder: noted{v.Holders.Holder(node, v.chain.ID(), v.cred), v.Reads, v.chain.ID(), node, went}, Vault: v.chain.ID(), Throttle: v.Throttle, Class: traffic.ClassRepair, Report: went}
}

// transfersWith tells the board how transfers with a node go.
func transfersWith(v *volume.Volume, node ident.PublicKey) func(ctx context.Context, good bool) {
	return func(ctx context.Context, good bool) {
		_ = v.Use(ctx, func(p *volume.Stores) error { // a volume that is away has no board
			p.Board.Transfer(node, good)
			return nil
		})
	}
}

// Certificate implements repair.Vault.
func (v *repairVault) Certificate(_ context.Context, node ident.PublicKey) (ident.Signed, error) {
	signed, known := v.nodes[node]
	if !known {
		return signed, fmt.Errorf("node %v is not available", node)
	}
	return signed, nil
}

// AddPlacement implements repair.Vault. This node's own ledger comes first: from then on
// the others learn of it by themselves, whatever becomes of this steward. A member in whose
// eyes the shards are not lost does not count as one that could have it: it takes the word of
// f+1 others.
func (v *repairVault) AddPlacement(ctx context.Context, p ledger.Placement) (have, could int, err error) {
	pl := ledgerrpc.Placement{Receipt: p.Receipt, Certificate: p.Cert}
	var kept atomic.Int32
	err = v.Ledgers.AddPlacement(ctx, v.chain.ID(), pl)
	switch {
	case err == nil:
		// The crew has had every row of it proved.
		if err := v.Volume.Use(ctx, func(p *volume.Stores) error { return findings.RecordProof(p, v.chain.ID(), pl) }); err != nil {
			return 0, v.alive, err
		}
		have = 1
	case faultyReceipt(err):
		return 0, v.alive, fmt.Errorf("%w: %w", repair.ErrReceipt, err)
	case errors.Is(err, ledger.ErrReceipt):
		kept.Add(1)
	default:
		return 0, v.alive, err
	}
	var others []ledger.Member
	for _, m := range v.Charter().Members {
		if _, there := v.nodes[m.Node]; there && m.Node != v.Keys.Cert.Node {
			others = append(others, m)
		}
	}
	answers := members.AskAll(ctx, others, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		err := v.Client.Member(m.Node, ident.Signed{}).AddPlacement(ctx, v.chain.ID(), pl)
		if errors.Is(err, ledger.ErrReceipt) {
			kept.Add(1)
		}
		if err != nil {
			v.Log.Debug("a member did not accept a placement", "member", m.Name, "reason", err)
		}
		return struct{}{}, err
	})
	if have > 0 {
		v.oweOthers(pl, answers)
	}
	if kept.Load() > 0 {
		err = fmt.Errorf("%w: %d members do not agree that the shards are lost", ledger.ErrReceipt, kept.Load())
	}
	return have + len(answers), v.alive - int(kept.Load()), err
}

// oweOthers remembers the members that have not taken a placement, also those that were not found.
func (v *repairVault) oweOthers(pl ledgerrpc.Placement, taken []members.Answer[struct{}]) {
	for _, m := range v.Charter().Members {
		hasIt := slices.ContainsFunc(taken, func(a members.Answer[struct{}]) bool { return a.Member.Node == m.Node })
		if !hasIt && m.Node != v.Keys.Cert.Node {
			v.owe(owedReceipt{vault: v.chain.ID(), node: m.Node, placement: pl})
		}
	}
}

// faultyReceipt reports whether the ledger refused a receipt for what its signer wrote in it: the
// time, the charter or the shards' CIDs; or because that signer has used up its part of the ledger.
func faultyReceipt(err error) bool {
	if errors.Is(err, member.ErrKept) || errors.Is(err, member.ErrNotYet) {
		return false
	}
	return slices.ContainsFunc([]error{ledger.ErrReceipt, ledger.ErrCharter, ledger.ErrHolder, ledger.ErrExpired, ledger.ErrTooLarge, member.ErrSignerFull},
		func(fault error) bool { return errors.Is(err, fault) })
}
