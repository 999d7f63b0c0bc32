package backuprun

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/holders"
	"holdfast/vault/object"
)

// round is what one entry is made with: a nonce, and the nodes that were up when it
// was begun.
type round struct {
	roundSession
	code   erasure.Code // the writer's, which a change of the charter does not reach
	nonce  shardrpc.Nonce
	found  []p2p.Node
	nodes  map[ident.PublicKey]nodeOf
	placer *holders.Placer
	next   object.Next
}

// roundSession is what the round uses of a Session.
type roundSession interface {
	Charter() ledger.Charter
	judgeReceipt(ctx context.Context, holder ledger.NodeCertificate, signed ident.Signed, nonce shardrpc.Nonce, shards []object.Held) error
}

// nodeOf is what a commit has to know of a holder.
type nodeOf struct {
	cert   ledger.NodeCertificate
	signed ident.Signed
}

// newRound begins a round with the code of the charter in force.
func (s session) newRound(nodes []p2p.Node) (*round, error) {
	return s.roundFor(s.Charter().Coded(), nodes)
}

func (s session) roundFor(code erasure.Code, nodes []p2p.Node) (*round, error) {
	var nonce shardrpc.Nonce
	if _, err := rand.Read(nonce[:]); err != nil {
		return nil, err
	}
	return s.roundWith(code, nonce, nodes), nil
}

func (s session) roundWith(code erasure.Code, nonce shardrpc.Nonce, nodes []p2p.Node) *round {
	r := &round{roundSession: s, code: code, nonce: nonce, found: nodes, nodes: map[ident.PublicKey]nodeOf{}}
	know := func(n p2p.Node) { r.nodes[n.Certificate.Node] = nodeOf{n.Certificate, n.Signed} }
	for _, n := range nodes {
		know(n)
	}
	r.placer = s.Holders.NewPlacerFor(code, r.nonce, nodes)
	s.Holders.AdmitLatecomers(r.placer, nodes, know)
	r.next = object.Next{Nonce: r.nonce, Placer: r.placer, CheckReceipt: r.checkReceipt}
	return r
}

// checkReceipt judges a holder's receipt as the members will.
func (r *round) checkReceipt(ctx context.Context, node ident.PublicKey, signed ident.Signed, shards []object.Held) error {
	n, ok := r.nodes[node]
	if !ok {
		return fmt.Errorf("receipt of node %s: no certificate", node.Short())
	}
	return r.judgeReceipt(ctx, n.cert, signed, r.nonce, shards)
}

// judgeReceipt also accepts a charter that has come into force during the run. Submit then follows it.
func (s session) judgeReceipt(ctx context.Context, holder ledger.NodeCertificate, signed ident.Signed, nonce shardrpc.Nonce, shards []object.Held) error {
	charter, err := s.Replica.CheckReceipt(holder, signed, nonce, shards)
	if err != nil {
		return err
	}
	if charter != s.Charter().CID() && !s.Replica.IsSuccessor(ctx, charter) {
		return fmt.Errorf("receipt of node %s: %w: it names other rules", holder.Node.Short(), ledger.ErrMismatch)
	}
	return nil
}

// body puts descriptors, holders and receipts together.
func (r *round) body(done object.Commit, sealed []byte, refs ledger.Raw) (ledger.SnapshotBody, error) {
	b := ledger.SnapshotBody{V: 1, Nonce: r.nonce, Sealed: sealed, Refs: refs}
	rows := map[ident.PublicKey]byte{}
	for _, seg := range done.Segments {
		n := ledger.NewSegment{Descriptor: seg.Descriptor, Placement: make([]byte, len(seg.Nodes))}
		for shard, node := range seg.Nodes {
			if node.IsZero() {
				n.Placement[shard] = ledger.Nowhere
				continue
			}
			row, ok := rows[node]
			if !ok {
				if len(b.Holders) >= ledger.Nowhere {
					return b, errors.New("more than 255 holders in one commit")
				}
				row = byte(len(b.Holders))
				rows[node] = row
				b.Holders = append(b.Holders, r.nodes[node].signed)
				b.Receipts = append(b.Receipts, done.Receipts[node])
			}
			n.Placement[shard] = row
		}
		b.Segments = append(b.Segments, n)
	}
	return b, nil
}

// law says who holds too much of what a commit has placed.
func (r *round) law(segments [][]ident.PublicKey) []string {
	return holders.Breaches(r.code, r.placer.Candidates, segments)
}
