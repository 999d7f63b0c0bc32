package p2p

import (
	"bufio"
	"context"
	"math/rand/v2"
	"net/netip"
	"slices"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/p2p/admit"
)

// Anybody may ask a node to which nodes it is connected. Unlike a place in the DHT, a place in
// that answer cannot be had by choosing a key.
const (
	peersProtocol = "peers/1"
	peersVersion  = 1
	maxPeersFrame = 256 << 10

	namedInAll     = 256
	namedPerSubnet = 16
	namedAddrs     = 3 // of one node
)

type peersRequest struct {
	V uint64 `cbor:"v"`
}

type peersAnswer struct {
	V     uint64      `cbor:"v"`
	Nodes []namedNode `cbor:"nodes,omitempty"`
}

type namedNode struct {
	Node  ident.PublicKey `cbor:"node"`
	Addrs []string        `cbor:"addrs"`
}

// servePeers names the nodes that are connected.
func (h *Host) servePeers(_ context.Context, s Stream) {
	p, err := wire.ReadFrame(bufio.NewReader(s), maxQuestion)
	if err == nil {
		err = wire.DecodeVersion(p, peersVersion, new(peersRequest))
	}
	if err == nil {
		err = wire.Send(s, peersAnswer{V: peersVersion, Nodes: h.named()})
	}
	if err != nil {
		h.Log.Debug("name peers", "peer", s.Remote().Short(), "error", err)
		s.Reset()
	}
}

// neighbour is a node that has said hello on a connection that is open.
type neighbour struct {
	entry
	id peer.ID
	at netip.Addr // where it is seen; invalid behind a relay
}

// neighbours returns them at random from each subnet in turn.
func (h *Host) neighbours() (all []neighbour) {
	for _, c := range h.host.Network().Conns() {
		if e := h.dials.known(c.RemotePeer()); e.conn == c.ID() && !c.IsClosed() && h.welcome(e.Certificate) {
			var at netip.AddrPort
			if !admit.IsRelayed(c) {
				at, _ = endpoint(c.RemoteMultiaddr())
			}
			all = append(all, neighbour{e, c.RemotePeer(), at.Addr()})
		}
	}
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return InTurns(all, func(n neighbour) string { return admit.SourceOf(n.at) })
}

// named returns the answer to who asks for peers.
//
// SPEC: It names at most 16 nodes of one subnet, at random from each subnet in turn.
func (h *Host) named() (out []namedNode) {
	all := h.neighbours()
	occupied, taken := map[netip.Addr]bool{}, map[string]int{}
	for _, n := range all {
		occupied[n.at] = n.at.IsValid()
	}
	for _, n := range all {
		addrs := n.tell(h.dials.forAll(parseAddrs(n.id, n.Addrs)), occupied)
		if via := h.dials.forAll(parseAddrs(n.id, n.Via)); len(via) > 0 { // of two relays, the first and the last differ
			addrs = append(addrs[:min(len(addrs), 1)], ma.Unique([]ma.Multiaddr{via[0], via[len(via)-1]})...)
		}
		if from := admit.SourceOf(n.at); len(addrs) > 0 && taken[from] < namedPerSubnet && len(out) < namedInAll {
			taken[from]++
			out = append(out, namedNode{n.Certificate.Node, formatAddrs(addrs)})
		}
	}
	return out
}

// tell chooses of the addresses that n claims one of each kind, where it is seen if possible. It
// leaves out where nodes of other subnets are seen: such claims would use up the asker's attempts there.
func (n neighbour) tell(claims []ma.Multiaddr, occupied map[netip.Addr]bool) (out []ma.Multiaddr) {
	var seen, others []ma.Multiaddr
	for _, a := range farthestFirst(claims) {
		switch to, _ := endpoint(a); {
		case to.Addr() == n.at:
			seen = append(seen, a)
		case !occupied[to.Addr()] || admit.SourceOf(to.Addr()) == admit.SourceOf(n.at):
			others = append(others, a)
		}
	}
	for _, a := range append(seen, others...) {
		if len(out) < namedAddrs && !slices.ContainsFunc(out, func(b ma.Multiaddr) bool { return b[0].Code() == a[0].Code() }) {
			out = append(out, a)
		}
	}
	return out
}

// askPeers asks a node that is connected. One that lacks the verb names no nodes.
func (h *Host) askPeers(ctx context.Context, p peer.ID) ([]namedNode, error) {
	ctx, cancel := h.trips.Within(ctx, h.timing.hello)
	defer cancel()
	s, err := h.host.NewStream(network.WithNoDial(ctx, "peers"), p, h.protocolID(peersProtocol))
	if err != nil {
		return nil, err
	}
	defer s.Reset()
	defer context.AfterFunc(ctx, func() { s.Reset() })()
	if err := wire.Send(s, peersRequest{V: peersVersion}); err != nil {
		return nil, err
	}
	frame, err := wire.ReadFrame(bufio.NewReader(s), maxPeersFrame)
	if err != nil {
		return nil, err
	}
	var a peersAnswer
	if err := wire.DecodeVersion(frame, peersVersion, &a); err != nil {
		return nil, err
	}
	return a.Nodes[:min(len(a.Nodes), namedInAll)], nil
}
