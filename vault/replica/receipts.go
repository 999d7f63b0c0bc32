package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/erasure"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/object"
)

const (
	certificateLeft = time.Hour      // of a holder's certificate, for members to see the entry
	timeToOffer     = 24 * time.Hour // what a receipt has to last longer than members ask for
	receiptRoom     = 1 << 10        // bytes for each shard, and for the rest; most need a tenth
)

// CheckReceipt judges a holder's receipt for a commit of this device as the members will, except for its charter,
// which it returns. The shards are in the order of a receipt. It is safe for concurrent use.
func (rep *Replica) CheckReceipt(holder ledger.NodeCertificate, signed ident.Signed, nonce shardrpc.Nonce, shards []object.Held) (charter ident.CID, _ error) {
	node, now := holder.Node, rep.Options.Now()
	if err := holder.ValidAt(now.Add(certificateLeft)); err != nil { // it was valid when the commit began
		return charter, err
	}
	v, err := ledger.VerifyReceipt(signed, holder.Vote, rep.vault)
	if err != nil {
		return charter, err
	}
	want := make([]ledger.ReceiptShard, len(shards))
	for i, h := range shards {
		want[i] = ledger.ReceiptShard{Segment: h.Segment, Index: int64(h.Index), Shard: h.Payload}
	}
	switch {
	case v.Node != node || v.Device != rep.Device() || v.Nonce != nonce || !slices.Equal(v.Shards, want):
		return charter, fmt.Errorf("receipt of node %s: %w: it does not match this commit", node.Short(), ledger.ErrMismatch)
	case ledger.Time(v.Until).Before(now.Add(ledger.LeastLeft + timeToOffer)):
		return charter, fmt.Errorf("receipt of node %s: %w: it ends at %v", node.Short(), ledger.ErrReceipt, ledger.Time(v.Until).UTC())
	case len(signed.Object) > receiptRoom*(1+len(shards)):
		return charter, fmt.Errorf("receipt of node %s: %w: %d bytes for %d shards", node.Short(), ledger.ErrTooLarge, len(signed.Object), len(shards))
	}
	return v.Charter, nil
}

// renewal is the body of a snapshot while it is fitted to a later charter.
type renewal struct {
	ledger.SnapshotBody
	descriptors []erasure.Descriptor     // of its segments
	holders     []ledger.NodeCertificate // of its table
}

// renewBody returns a snapshot's body with receipts under the charter in force. It leaves out the shards that this charter
// does not allow where they are, and those whose holder gives no receipt: members repair them.
//
// SPEC: It begins again if the recipient has changed, or if too few shards are left.
func (rep *Replica) renewBody(ctx context.Context, body []byte, under ident.CID) ([]byte, error) {
	// A new key shuts a stolen reader out, so the old one must open no later entry.
	if begun, ok := rep.chain.At(under); !ok || begun.Recipient != rep.charter.Recipient {
		return nil, fmt.Errorf("%w: the vault has a new key", ErrOutrun)
	}
	r, err := parseRenewal(body)
	if err != nil {
		return nil, err
	}
	r.leaveForbidden(rep.charter, rep.Options.Now())
	failed := rep.renewReceipts(ctx, r)
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	if !r.hasMargin(rep.charter) {
		rep.Options.Log.Debug("holders gave no new receipts", "error", failed)
		return nil, fmt.Errorf("%w: too few of its holders confirm it under the new rules", ErrOutrun)
	}
	return r.withoutIdleHolders().Encode()
}

func parseRenewal(body []byte) (renewal, error) {
	b, err := ledger.ParseSnapshotBody(body)
	if err != nil {
		return renewal{}, err
	}
	r := renewal{SnapshotBody: b}
	for _, signed := range b.Holders {
		cert, err := ledger.VerifyNodeCertificate(signed)
		if err != nil {
			return renewal{}, err
		}
		r.holders = append(r.holders, cert)
	}
	isUnknown := func(row byte) bool { return row != ledger.Nowhere && int(row) >= len(r.holders) }
	for i, seg := range b.Segments {
		d, err := erasure.ParseDescriptor(seg.Descriptor)
		if err != nil {
			return renewal{}, err
		}
		if len(seg.Placement) != len(d.Shards) || slices.ContainsFunc(seg.Placement, isUnknown) {
			return renewal{}, fmt.Errorf("%w: the placement of segment %d", ledger.ErrInvalid, i)
		}
		r.descriptors = append(r.descriptors, d)
		r.Segments[i].Placement = slices.Clone(seg.Placement) // it may share the memory of body
	}
	return r, nil
}

// leaveForbidden leaves out the shards of holders that a charter does not admit, and those beyond an operator's share.
func (r renewal) leaveForbidden(ch ledger.Charter, now time.Time) {
	for i, seg := range r.Segments {
		most, held := ledger.MostShards(r.descriptors[i].Code(), ch.Operators()), map[ident.PublicKey]int{}
		for shard, row := range seg.Placement {
			if row == ledger.Nowhere {
				continue
			}
			holder := r.holders[row]
			if ledger.CheckHolder(ch, holder, now) != nil || held[holder.Operator] == most {
				seg.Placement[shard] = ledger.Nowhere
				continue
			}
			held[holder.Operator]++
		}
	}
}

// shardsByHolder returns what each holder of the table has, in the order of a receipt.
func (r renewal) shardsByHolder() [][]object.Held {
	all := make([][]object.Held, len(r.holders))
	for i, seg := range r.Segments {
		d := r.descriptors[i]
		id := d.CID()
		for shard, row := range seg.Placement {
			if row != ledger.Nowhere {
				all[row] = append(all[row], object.Held{Ref: shardrpc.Ref{Segment: id, Index: shard}, Payload: d.Shards[shard]})
			}
		}
	}
	for _, shards := range all {
		slices.SortStableFunc(shards, func(a, b object.Held) int { return a.Segment.Compare(b.Segment) })
	}
	return all
}

// renewReceipts asks all holders at once, and leaves out the shards of those that fail. It returns their reasons.
func (rep *Replica) renewReceipts(ctx context.Context, r renewal) (failed error) {
	ctx, cancel := context.WithTimeout(ctx, poll.WriteLimit)
	defer cancel()
	shards := r.shardsByHolder()
	var rows []int
	for row := range shards {
		if len(shards[row]) > 0 {
			rows = append(rows, row)
		}
	}
	for i, err := range fan.Out(rows, func(row int) error { return rep.renewReceipt(ctx, r, row, shards[row]) }) {
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("node %s: %w", r.holders[rows[i]].Node.Short(), err))
			r.leaveHolder(byte(rows[i]))
		}
	}
	return failed
}

// renewReceipt replaces one receipt of the table, unless it names these shards under the charter in force.
func (rep *Replica) renewReceipt(ctx context.Context, r renewal, row int, shards []object.Held) error {
	holder := r.holders[row]
	if charter, err := rep.CheckReceipt(holder, r.Receipts[row], r.Nonce, shards); err == nil && charter == rep.charter.CID() {
		return nil
	}
	refs := make([]shardrpc.Ref, len(shards))
	for i, h := range shards {
		refs[i] = h.Ref
	}
	signed, err := rep.Holder(holder.Node).Receipt(ctx, r.Nonce, refs)
	if err != nil {
		return err
	}
	charter, err := rep.CheckReceipt(holder, signed, r.Nonce, shards)
	if err != nil {
		return err
	}
	// After yet another change, the members refuse the entry, and the writer follows them once more.
	if charter != rep.charter.CID() && !rep.IsSuccessor(ctx, charter) {
		return ledger.ErrCharter
	}
	r.Receipts[row] = signed
	return nil
}

func (r renewal) leaveHolder(row byte) {
	for _, seg := range r.Segments {
		for shard := range seg.Placement {
			if seg.Placement[shard] == row {
				seg.Placement[shard] = ledger.Nowhere
			}
		}
	}
}

// hasMargin reports whether each segment can bear the losses that members ask for.
func (r renewal) hasMargin(ch ledger.Charter) bool {
	for i, seg := range r.Segments {
		held := map[ident.PublicKey]int{}
		for _, row := range seg.Placement {
			if row != ledger.Nowhere {
				held[r.holders[row].Operator]++
			}
		}
		if ledger.Left(held, ch.Away()) < r.descriptors[i].Code().K {
			return false
		}
	}
	return true
}

// withoutIdleHolders returns the body with a table of those holders that have shards. It renumbers the placements in place.
func (r renewal) withoutIdleHolders() ledger.SnapshotBody {
	b := r.SnapshotBody
	b.Holders, b.Receipts = nil, nil
	rows := map[byte]byte{ledger.Nowhere: ledger.Nowhere}
	for _, seg := range b.Segments {
		for shard, old := range seg.Placement {
			if _, ok := rows[old]; !ok {
				rows[old] = byte(len(b.Holders))
				b.Holders = append(b.Holders, r.Holders[old])
				b.Receipts = append(b.Receipts, r.Receipts[old])
			}
			seg.Placement[shard] = rows[old]
		}
	}
	return b
}
