package p2p

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	dht "github.com/libp2p/go-libp2p-kad-dht"
	"github.com/libp2p/go-libp2p/core/peer"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the rule that what is published and looked up does not grow with the network.
//
// SPEC: A node always announces itself under its operator's key, but under the common key
// only so often that about 2,048 nodes appear there.

// operatorKey is the CID under which the nodes of an operator announce themselves: the raw
// CID of "holdfast operator v1", a zero byte, the network's name, a zero byte, and the
// operator's key.
func operatorKey(network string, operator ident.PublicKey) ident.CID {
	return ident.SumRaw(slices.Concat([]byte("holdfast operator v1\x00"+network+"\x00"), operator.Bytes()))
}

// announceOperator tells the closest nodes that this one is its operator's.
func (h *Host) announceOperator(ctx context.Context, d *dht.IpfsDHT) error {
	cert, err := ledger.VerifyNodeCertificate(h.certificate())
	if err != nil {
		return err
	}
	return h.announce(ctx, d, operatorKey(cert.Network, cert.Operator))
}

// commonNodes is how many nodes of a network announce themselves to everybody on one day: as
// many as somebody who looks for all of them greets.
const commonNodes = maxVisits

// isCommon reports whether a node of a network of so many announces itself to everybody on
// the day of t. Each has its days.
func isCommon(node ident.PublicKey, size float64, t time.Time) bool {
	if size <= commonNodes {
		return true
	}
	day := binary.BigEndian.AppendUint64(node.Bytes(), uint64(t.Unix()/(24*60*60)))
	return unit(sha256.Sum256(day)) < commonNodes/size
}

// networkSize estimates how many nodes there are by how close the nearest are to this one:
// their places are spread evenly. It is exact while all fit into one bucket, and else off by
// a fifth or so.
func networkSize(d *dht.IpfsDHT) float64 {
	place := placeOf(d.PeerID())
	near := d.RoutingTable().NearestPeers(place[:], d.BucketSize())
	return crowd(place, near, d.BucketSize())
}

func crowd(place [sha256.Size]byte, near []peer.ID, bucket int) float64 {
	if len(near) < bucket {
		return float64(len(near) + 1)
	}
	far := 0.0
	for _, p := range near {
		d := placeOf(p)
		for i := range d {
			d[i] ^= place[i]
		}
		far = max(far, unit(d))
	}
	return max(float64(len(near)+1), float64(len(near))/far)
}

// placeOf is where a peer is in the DHT.
func placeOf(p peer.ID) [sha256.Size]byte { return sha256.Sum256([]byte(p)) }

// unit reads a hash as a number from 0 to 1.
func unit(hash [sha256.Size]byte) float64 {
	return float64(binary.BigEndian.Uint64(hash[:])) / (1 << 64)
}

// Search says whose nodes are looked for.
type Search struct {
	// Operators are looked for by the keys under which their nodes announce themselves. With
	// each stand nodes that are his as far as is known: a member's, or who was found before.
	Operators map[ident.PublicKey][]ident.PublicKey
	// Enough operators are waited for; as soon as so many have answered, the others have as
	// long again. 0 is all.
	Enough int
	// Each is how many nodes of an operator are asked, as long as these have room; 0 is all.
	Each int
	// Recent says that the known nodes were all there were a while ago: only an operator of
	// whom none answers that has room is looked for by his key.
	Recent bool
	// Anew looks for all operators by their keys, even if that was done a moment ago.
	Anew bool
}

// NodesOf returns the live nodes of some operators, as Nodes does those of the network. It
// greets no others, unless too few operators answer. Then it walks, and looks for all nodes if one of them has
// no node that is known or found under his key: some nodes announce themselves to everybody only, and strangers
// can crowd out the others.
func (h *Host) NodesOf(ctx context.Context, q Search) ([]Node, error) {
	if len(q.Operators) == 0 {
		return nil, nil
	}
	if q.Enough <= 0 || q.Enough > len(q.Operators) {
		q.Enough = len(q.Operators)
	}
	nodes, few, unheard := h.search(ctx, q)
	_, alone := h.company()
	if few && alone == nil && ctx.Err() == nil {
		var all []Node
		if unheard {
			all, _ = h.Nodes(ctx)
		} else {
			all = h.walk(ctx)
		}
		nodes = Union(nodes, among(all, q.Operators))
	}
	err := ctx.Err()
	if err == nil && len(nodes) == 0 && !h.isNode() {
		err = alone
	}
	if err != nil {
		return nodes, fmt.Errorf("find nodes of operators: %w", err)
	}
	return nodes, nil
}

// among returns those of some nodes that belong to some operators.
func among(nodes []Node, operators map[ident.PublicKey][]ident.PublicKey) []Node {
	return slices.DeleteFunc(nodes, func(n Node) bool {
		_, wanted := operators[n.Certificate.Operator]
		return !wanted
	})
}

// At returns the address at which a node has proved who it is and is connected now, with
// /p2p/, and "" if there is none. It may be a circuit address: see Portable.
func (h *Host) At(node ident.PublicKey) string {
	p, err := peerOf(node)
	if err != nil {
		return ""
	}
	e, ok := h.greeted(p, node)
	if !ok {
		return ""
	}
	a := h.reachedAt(p, e)
	if a == nil {
		return ""
	}
	return a.String() + "/p2p/" + p.String()
}
