package backuprun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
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

// This file holds the rule of which holders of closed logs a bucket commit names.

// receiptGrace is how long the other holders may take once the receipts are enough. A row that is left out is repaired.
const receiptGrace = 2 * time.Second

// closedLog is a new segment of a bucket commit, with its descriptor read.
type closedLog struct {
	object.CommitSegment
	descriptor erasure.Descriptor
}

// signedBy is one holder's answer.
type signedBy struct {
	nodeOf
	receipt ident.Signed
	err     error
}

// receiptRound collects the receipts for the closed logs of one round.
type receiptRound struct {
	session session
	*round
}

// addClosed puts closed logs before the metadata segment of a commit. A holder gives one receipt for all its
// shards, so those of logs are asked again. One that fails holds no log, and keeps the receipt that it gave before.
func (r receiptRound) addClosed(ctx context.Context, meta object.Commit, closed []object.CommitSegment) (object.Commit, error) {
	logs, err := parseClosed(slices.Concat(closed, meta.Segments))
	if err != nil {
		return meta, err
	}
	held := heldIn(logs)
	logs = logs[:len(closed)]
	signed, failed := r.askReceipts(ctx, logs, held)
	if err := cmp.Or(context.Cause(ctx), r.checkMargins(logs, signed)); err != nil {
		return meta, errors.Join(err, failed)
	}
	done := object.Commit{Receipts: maps.Clone(meta.Receipts)}
	for node, s := range signed {
		r.nodes[node], done.Receipts[node] = s.nodeOf, s.receipt
	}
	for _, l := range logs {
		for row, node := range l.Nodes {
			if _, ok := signed[node]; !ok {
				l.Nodes[row] = ident.PublicKey{}
			}
		}
		done.Segments = append(done.Segments, l.CommitSegment)
	}
	done.Segments = append(done.Segments, meta.Segments...)
	return done, nil
}

// parseClosed returns segments whose lists of nodes are copies.
func parseClosed(segs []object.CommitSegment) (out []closedLog, err error) {
	for _, seg := range segs {
		l := closedLog{CommitSegment: seg}
		if l.descriptor, err = erasure.ParseDescriptor(seg.Descriptor); err != nil {
			return nil, err
		}
		if l.Nodes = slices.Clone(seg.Nodes); len(l.Nodes) != len(l.descriptor.Shards) || l.CID != l.descriptor.CID() {
			return nil, fmt.Errorf("segment %.8s: %w: its descriptor does not fit its name or holders", seg.CID.Hex(), ledger.ErrInvalid)
		}
		out = append(out, l)
	}
	return out, nil
}

// heldIn returns each node's shards, in the order of a receipt.
func heldIn(segs []closedLog) map[ident.PublicKey][]object.Held {
	held := map[ident.PublicKey][]object.Held{}
	for _, seg := range slices.SortedFunc(slices.Values(segs), func(a, b closedLog) int { return a.CID.Compare(b.CID) }) {
		for row, node := range seg.Nodes {
			if !node.IsZero() {
				held[node] = append(held[node], object.Held{Ref: shardrpc.Ref{Segment: seg.CID, Index: row}, Payload: seg.descriptor.Shards[row]})
			}
		}
	}
	return held
}

// askReceipts asks the holders of logs at once, and returns the receipts that members will accept together.
func (r receiptRound) askReceipts(ctx context.Context, logs []closedLog, held map[ident.PublicKey][]object.Held) (signed map[ident.PublicKey]signedBy, failed error) {
	ctx, cancel := context.WithTimeout(ctx, poll.WriteLimit)
	defer cancel()
	nodes, enough := slices.SortedFunc(maps.Keys(heldIn(logs)), ident.PublicKey.Compare), false
	signed = map[ident.PublicKey]signedBy{}
	asking := r.session.Replica.Stragglers.Begin()
	defer asking.End()
	for i, s := range fan.Out(nodes, func(node ident.PublicKey) signedBy {
		ctx, done := asking.Ask(ctx, node)
		defer done()
		return r.askReceipt(ctx, node, held[node])
	}) {
		if s.err == nil {
			signed[nodes[i]] = s
			s.err = r.checkShares(logs, signed)
		}
		if s.err != nil {
			delete(signed, nodes[i])
			failed = errors.Join(failed, fmt.Errorf("node %s: %w", nodes[i].Short(), s.err))
		}
		if !enough && r.checkMargins(logs, signed) == nil {
			enough = true
			asking.Suffice()
			defer time.AfterFunc(receiptGrace+r.session.Replica.Stragglers.Lag(nodes...), cancel).Stop()
		}
	}
	return signed, failed
}

// askReceipt greets a holder that the round has not found: it may take nothing new, or not have been looked for.
func (r receiptRound) askReceipt(ctx context.Context, node ident.PublicKey, shards []object.Held) (s signedBy) {
	found := false
	if s.nodeOf, found = r.nodes[node]; !found {
		n, err := r.session.Replica.Host.Greet(ctx, node)
		if err != nil {
			return signedBy{err: err}
		}
		s.nodeOf = nodeOf{n.Certificate, n.Signed}
	}
	refs := make([]shardrpc.Ref, len(shards))
	for i, h := range shards {
		refs[i] = h.Ref
	}
	if s.err = ledger.CheckHolder(r.Charter(), s.cert, r.session.Replica.Options.Now()); s.err != nil {
		return s
	}
	if s.receipt, s.err = r.session.Holder(node).Receipt(ctx, r.nonce, refs); s.err == nil {
		s.err = r.judgeReceipt(ctx, s.cert, s.receipt, r.nonce, shards)
	}
	return s
}

// byOperator counts the rows of a log that holders have signed for.
func (l closedLog) byOperator(signed map[ident.PublicKey]signedBy) map[ident.PublicKey]int {
	rows := map[ident.PublicKey]int{}
	for _, node := range l.Nodes {
		if s, ok := signed[node]; ok {
			rows[s.cert.Operator]++
		}
	}
	return rows
}

func (r receiptRound) checkShares(logs []closedLog, signed map[ident.PublicKey]signedBy) error {
	for _, l := range logs {
		most := ledger.MostShards(l.descriptor.Code(), r.Charter().Operators())
		for _, rows := range l.byOperator(signed) {
			if rows > most {
				return fmt.Errorf("%w: its operator has %d rows of segment %.8s, and may have %d", ledger.ErrPlacement, rows, l.CID.Hex(), most)
			}
		}
	}
	return nil
}

func (r receiptRound) checkMargins(logs []closedLog, signed map[ident.PublicKey]signedBy) error {
	for _, l := range logs {
		if rows := l.byOperator(signed); ledger.Left(rows, r.Charter().Away()) < l.descriptor.Code().K {
			return fmt.Errorf("%w: only %d operators have signed for segment %.8s", object.ErrTooFewHolders, len(rows), l.CID.Hex())
		}
	}
	return nil
}
