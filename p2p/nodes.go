package p2p

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"holdfast/internal/ident"
)

// maxVisits bounds how many nodes one survey greets.
const maxVisits = 2048

// Nodes returns the other storage nodes of the network that are up, sorted by node
// key: those that are known, those of the DHT, and whoever they or a walk lead to. Each has
// answered a hello within the last seconds. It returns when all have answered; a
// node that is down delays it by a few seconds the first time, and by half a second
// while that is fresh in memory. With none, a node gets an empty list, a client
// ErrUnreachable. If the context ends first, what was found comes with its error.
func (h *Host) Nodes(ctx context.Context) ([]Node, error) {
	return h.besideWalk(ctx, func() ([]Node, error) { return h.Some(ctx, maxVisits) })
}

// Some is Nodes for a network that may be large, without the walk. It greets the nodes that come first, and at
// most so many others, chosen at random from each subnet in turn.
func (h *Host) Some(ctx context.Context, most int, first ...ident.PublicKey) ([]Node, error) {
	seeds := h.drawn()
	var begin []peer.ID
	for _, key := range first {
		if p, err := peerOf(key); err == nil {
			begin = append(begin, p)
		}
	}
	seeds = append(begin, seeds...)
	if d := h.table(); d != nil {
		seeds = append(seeds, d.RoutingTable().ListPeers()...)
	}
	nodes, err := h.survey(ctx, ident.CID{}, seeds, len(begin)+most)
	if err == nil && len(nodes) == 0 && !h.isNode() {
		err = ErrUnreachable
	}
	if err != nil {
		return nodes, fmt.Errorf("find nodes: %w", err)
	}
	return nodes, nil
}

// drawn returns everybody, at random from each subnet in turn.
func (h *Host) drawn() []peer.ID {
	all := h.everybody()
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return InTurns(all, func(p peer.ID) string { return h.dials.known(p).source })
}

// InTurns returns a list with the first item of each subnet first, then the second of each, and so on.
// One machine can invent enough operators to fill any sample that is drawn by node.
//
// SPEC: Nodes that are asked for their clocks or a dial-back are drawn from each subnet in turn.
func InTurns[T any](list []T, subnet func(T) string) []T {
	var turns [][]T
	taken := map[string]int{}
	for _, item := range list {
		from := subnet(item)
		turn := taken[from]
		taken[from]++
		if turn == len(turns) {
			turns = append(turns, nil)
		}
		turns[turn] = append(turns[turn], item)
	}
	return slices.Concat(turns...)
}

// Known returns what this host remembers of the storage nodes that it has met, or whose
// records it has read, those that are down included, in the order of their keys. It asks
// nobody.
func (h *Host) Known() (out []Node) {
	for _, key := range h.nodes.keys() {
		if e, ok := h.nodes.get(key); ok && !e.Signed.IsZero() {
			e.Source = e.source
			out = append(out, e.Node)
		}
	}
	return out
}

// Node returns what is known of one node: from its own word, or from its record in
// the DHT, or by asking it. ErrNotFound or ErrUnreachable if there is neither.
func (h *Host) Node(ctx context.Context, key ident.PublicKey) (Node, error) {
	p, err := peerOf(key)
	if err != nil {
		return Node{}, err
	}
	e, _ := h.nodes.get(key)
	if !e.Signed.IsZero() && h.welcome(e.Certificate) {
		return e.Node, nil
	}
	if len(e.addrs()) > 0 {
		n, err := h.greet(ctx, p, 0)
		if err == nil || errors.Is(err, ErrAdmission) {
			return n, err
		}
	}
	n, err := h.record(ctx, key)
	if err != nil && !errors.Is(err, ErrAdmission) {
		h.walk(ctx)
		if e, ok := h.greeted(p, key); ok {
			return e.Node, nil
		}
	}
	return n, err
}

// Greet returns what a node has said of itself within the last seconds. Its state in Known and
// Node may be of any age.
func (h *Host) Greet(ctx context.Context, key ident.PublicKey) (Node, error) {
	p, err := peerOf(key)
	if err != nil {
		return Node{}, err
	}
	return h.greet(ctx, p, h.timing.recent)
}

// Union returns the nodes of two lists, each once, sorted by node key.
func Union(a, b []Node) []Node {
	all := slices.Concat(a, b)
	slices.SortStableFunc(all, func(a, b Node) int { return a.Certificate.Node.Compare(b.Certificate.Node) })
	return slices.CompactFunc(all, func(a, b Node) bool { return a.Certificate.Node == b.Certificate.Node })
}
