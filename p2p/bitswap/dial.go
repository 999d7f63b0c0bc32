package bitswap

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/net/upgrader"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"holdfast/internal/system/sockets"
	"holdfast/p2p"
)

const (
	maxAddrs   = 20 // of one request
	maxPerName = 4  // addresses that a name stands for
	maxStreams = 32 // that a peer may have open
)

// Peers returns the peers among a request's origins, without dialling them. It passes over every origin
// but /ip4, /ip6, /dns, /dns4 or /dns6, followed by /tcp and /p2p. Client is where the request came from,
// as p2p.MayName takes it. Stall is how long the dial, and then each block, may take.
func Peers(origins []string, client netip.Addr, stall time.Duration) (peers []*Peer) {
	hosts, taken := []int{ma.P_IP4, ma.P_IP6, ma.P_DNS, ma.P_DNS4, ma.P_DNS6}, 0
	for _, text := range origins {
		whole, err := ma.NewMultiaddr(text)
		if err != nil || taken == maxAddrs {
			continue
		}
		addr, id := peer.SplitAddr(whole)
		if id == "" || len(addr) != 2 || !slices.Contains(hosts, addr[0].Code()) || addr[1].Code() != ma.P_TCP {
			continue
		}
		i := slices.IndexFunc(peers, func(p *Peer) bool { return p.id == id })
		if i < 0 {
			i, peers = len(peers), append(peers, &Peer{id: id, client: client, stall: stall})
		}
		peers[i].addrs = append(peers[i].addrs, addr)
		taken++
	}
	return peers
}

func newTransport(key crypto.PrivKey) (*tcp.TcpTransport, error) {
	mux := *yamux.DefaultTransport
	mux.MaxIncomingStreams, mux.MaxStreamWindowSize = 4*maxStreams, 1<<20
	muxers := []upgrader.StreamMuxer{{ID: yamux.ID, Muxer: &mux}}
	security, err := libp2ptls.New(libp2ptls.ID, key, muxers)
	if err != nil {
		return nil, err
	}
	up, err := upgrader.New([]sec.SecureTransport{security}, muxers, nil, nil, nil)
	if err != nil {
		return nil, err
	}
	dialer := tcp.WithDialerForAddr(func(ma.Multiaddr) (tcp.ContextDialer, error) { return sockets.Dialer{}, nil })
	return tcp.NewTCPTransport(up, nil, nil, tcp.DisableReuseport(), dialer)
}

// dial tries all addresses at once, and keeps the first connection.
func (p *Peer) dial(ctx context.Context) (first transport.CapableConn, err error) {
	key, _, err := crypto.GenerateEd25519Key(nil)
	if err != nil {
		return nil, err
	}
	t, err := newTransport(key)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, p.stall)
	defer cancel()
	type outcome struct {
		conn transport.CapableConn
		err  error
	}
	outcomes := make(chan outcome)
	for _, addr := range p.addrs {
		go func() {
			conn, err := p.dialAt(ctx, t, addr)
			outcomes <- outcome{conn, err}
		}()
	}
	for range p.addrs {
		switch o := <-outcomes; {
		case o.err != nil:
			if err == nil || errors.Is(err, ErrScope) {
				err = o.err
			}
		case first == nil:
			first = o.conn
			cancel()
		default:
			_ = o.conn.Close()
		}
	}
	if first == nil {
		return nil, err
	}
	return first, nil
}

// ErrScope says that a peer has no address that its client may name.
var ErrScope = errors.New("it is not dialled, because it is more private than the address that the request came from")

// dialAt dials the very addresses that it has judged, so a name cannot change its meaning in between.
func (p *Peer) dialAt(ctx context.Context, t *tcp.TcpTransport, addr ma.Multiaddr) (transport.CapableConn, error) {
	ips, err := sockets.Of(ctx).Lookup(ctx, "ip", addr[0].Value())
	if err == nil {
		err = ErrScope
	}
	ips = slices.DeleteFunc(ips, func(ip netip.Addr) bool { return !p2p.MayName(p.client, ip) })
	for _, ip := range ips[:min(len(ips), maxPerName)] {
		var host ma.Multiaddr
		var conn transport.CapableConn
		if host, err = manet.FromIP(ip.AsSlice()); err != nil {
			continue
		}
		if conn, err = t.Dial(ctx, append(host, addr[1]), p.id); err == nil {
			return conn, nil
		}
	}
	return nil, fmt.Errorf("%s: %w", addr, err)
}
