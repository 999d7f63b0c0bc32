package findings

import (
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/node/audit"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
)

// RecordReceipt tells the board that a holder has given a receipt for shards: audits ask for
// them again.
func RecordReceipt(p *volume.Stores, vault ident.CID, pl ledgerrpc.Placement) error {
	r, shards, err := VerifyPlacement(p, vault, pl)
	if err != nil {
		return err
	}
	return p.Board.Promised(vault, r.Node, ledger.Time(r.Time), shards...)
}

// RecordProof tells the board that a holder has proved to this node what a receipt names.
func RecordProof(p *volume.Stores, vault ident.CID, pl ledgerrpc.Placement) error {
	r, shards, err := VerifyPlacement(p, vault, pl)
	if err != nil {
		return err
	}
	return p.Board.Found(vault, r.Node, shards...)
}

// HeldByOthers returns the shards of a receipt that this node's ledger does not place with its signer.
func HeldByOthers(p *volume.Stores, vault ident.CID, pl ledgerrpc.Placement) (names []ledger.ShardName, err error) {
	r, shards, err := VerifyPlacement(p, vault, pl)
	if err != nil {
		return nil, err
	}
	m, err := p.Member.Custody(vault)
	if err != nil {
		return nil, err
	}
	for _, s := range shards {
		if !audit.Holds(m, r.Node, s) {
			names = append(names, ledger.ShardName{Segment: s.Segment, Index: int64(s.Index)})
		}
	}
	return names, nil
}

// VerifyPlacement verifies a placement, and returns the shards that its receipt names.
func VerifyPlacement(p *volume.Stores, vault ident.CID, pl ledgerrpc.Placement) (r ledger.Receipt, shards []custody.Shard, err error) {
	chain, err := p.Member.Chain(vault)
	if err != nil {
		return r, nil, err
	}
	if r, _, err = chain.VerifyCounted(ledger.Placement{V: 1, Receipt: pl.Receipt, Cert: pl.Certificate}); err != nil {
		return r, nil, err
	}
	for _, s := range r.Shards {
		shards = append(shards, custody.Shard{Segment: s.Segment, Index: int(s.Index)})
	}
	return r, shards, nil
}
