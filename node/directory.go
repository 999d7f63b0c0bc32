package node

import (
	"context"
	"time"

	"holdfast/internal/ident"
	"holdfast/node/clock"
	"holdfast/node/upkeep"
	"holdfast/p2p"
)

// directory is this node among the others, as its steward sees them.
type directory struct{ *Node }

var _ upkeep.Directory = directory{}

// othersAsked is how many nodes are asked besides a vault's: where these are silent, one of the others
// shows that this node is not cut off.
const othersAsked = 16

// Nodes implements upkeep.Directory.
func (n directory) Nodes(ctx context.Context, operators map[ident.PublicKey][]ident.PublicKey) ([]p2p.Node, error) {
	others := make(chan []p2p.Node, 1)
	go func() {
		some, _ := n.host.Some(ctx, othersAsked)
		others <- some
	}()
	found, err := n.host.NodesOf(ctx, p2p.Search{Operators: operators})
	all := p2p.Union(found, <-others)
	shut := n.shut(ctx, all)
	for i := range all {
		if shut[all[i].Certificate.Node] {
			all[i].Space = 0 // it gets nothing new, and may vote and repair
		}
	}
	return all, err
}

// Clocks implements upkeep.Directory.
func (n directory) Clocks() (count int, skew time.Duration) { return n.neighbours.Seen() }

// Self implements upkeep.Directory.
func (n directory) Self() p2p.Node {
	state, until := n.policy.Announced()
	own := p2p.Node{State: state, Until: until, Partial: n.ownPartialDrain(), KnowsPartial: true}
	own.Certificate, own.Signed = n.policy.SignedCertificate()
	if n.policy.TakesShards() {
		own.Space = n.space()
	}
	return own
}

// operatorOf tells whose node a peer is, zero if it is none or its certificate has expired: by
// that alone a node that no charter names is more than a stranger.
func (n *Node) operatorOf(ctx context.Context, peer ident.PublicKey) ident.PublicKey {
	known, err := n.host.Node(ctx, peer)
	_, ahead := n.neighbours.Seen()
	if err != nil || known.Certificate.ValidAt(clock.Corrected(n.now(), ahead)) != nil {
		return ident.PublicKey{}
	}
	return known.Certificate.Operator
}

// space is what the node tells others; nothing while the volume is not there, nothing new
// is taken, or others cannot dial it.
func (n *Node) space() int64 {
	if !n.policy.TakesShards() || n.wayIn.Shut() || n.clones.Addrs() != "" {
		return 0
	}
	return n.volume.Free()
}
