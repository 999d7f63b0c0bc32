package backuprun

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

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
	nonce  shardrpc.Nonce
	found  []p2p.Node
	nodes  map[ident.PublicKey]nodeOf
	placer *holders.Placer
	next   object.Next
}

// roundSession is what the round uses of a Session.
type roundSession interface {
	Vault() ident.CID
	Device() ident.PublicKey
	Charter() ledger.Charter
	now() time.Time
}

// nodeOf is what a commit has to know of a holder.
type nodeOf struct {
	cert   ledger.NodeCertificate
	signed ident.Signed
}

func (s session) newRound(nodes []p2p.Node) (*round, error) {
	var nonce shardrpc.Nonce
	if _, err := rand.Read(nonce[:]); err != nil {
		return nil, err
	}
	return s.roundWith(nonce, nodes), nil
}

func (s session) roundWith(nonce shardrpc.Nonce, nodes []p2p.Node) *round {
	r := &round{roundSession: s, nonce: nonce, found: nodes, nodes: map[ident.PublicKey]nodeOf{}}
	know := func(n p2p.Node) { r.nodes[n.Certificate.Node] = nodeOf{n.Certificate, n.Signed} }
	for _, n := range nodes {
		know(n)
	}
	r.placer = s.Holders.NewPlacer(r.nonce, nodes)
	s.Holders.AdmitLatecomers(r.placer, nodes, know)
	r.next = object.Next{Nonce: r.nonce, Placer: r.placer, CheckReceipt: r.checkReceipt}
	return r
}

// checkReceipt judges a holder's receipt as the members will.
func (r *round) checkReceipt(node ident.PublicKey, signed ident.Signed, shards []object.Held) error {
	n, ok := r.nodes[node]
	if !ok {
		return fmt.Errorf("receipt of node %s: no certificate", node.Short())
	}
	return r.checkReceiptOf(n, signed, shards)
}

func (r *round) checkReceiptOf(n nodeOf, signed ident.Signed, shards []object.Held) error {
	node := n.cert.Node
	if err := n.cert.ValidAt(r.now().Add(certificateLeft)); err != nil { // it was valid when the round began
		return err
	}
	v, err := ledger.VerifyReceipt(signed, n.cert.Vote, r.Vault())
	if err != nil {
		return err
	}
	want := make([]ledger.ReceiptShard, len(shards))
	for i, h := range shards {
		want[i] = ledger.ReceiptShard{Segment: h.Segment, Index: int64(h.Index), Shard: h.Payload}
	}
	switch {
	case v.Node != node || v.Device != r.Device() || v.Nonce != r.nonce || v.Charter != r.Charter().CID() || !slices.Equal(v.Shards, want):
		return fmt.Errorf("receipt of node %s: %w: it does not match this commit", node.Short(), ledger.ErrMismatch)
	case ledger.Time(v.Until).Before(r.now().Add(ledger.LeastLeft + timeToOffer)):
		return fmt.Errorf("receipt of node %s: %w: it ends at %v", node.Short(), ledger.ErrReceipt, ledger.Time(v.Until).UTC())
	case len(signed.Object) > receiptRoom*(1+len(shards)):
		return fmt.Errorf("receipt of node %s: %w: %d bytes for %d shards", node.Short(), ledger.ErrTooLarge, len(signed.Object), len(shards))
	}
	return nil
}

const (
	certificateLeft = time.Hour      // of a holder's certificate, for members to see the entry
	timeToOffer     = 24 * time.Hour // what a receipt has to last longer than members ask for
	receiptRoom     = 1 << 10        // bytes for each shard, and for the rest; most need a tenth
)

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
	return holders.Breaches(r.Charter().Coded(), r.placer.Candidates, segments)
}
