package p2p

import (
	"context"
	"net"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"holdfast/internal/pace"
	"holdfast/internal/system/sockets"
	"holdfast/p2p/conn"
)

// keepAliveAfter is libp2p's period for the connections that it dials.
const keepAliveAfter = 30 * time.Second

// machineTCP is libp2p's TCP transport on the sockets of a machine. Its dials fail once a context has ended.
type machineTCP struct {
	*tcp.TcpTransport
	upgrader transport.Upgrader
	open     context.Context // names the machine
	trips    *pace.Trips
	limit    time.Duration // of a dial with its handshake
}

// DialWithUpdates implements transport.DialUpdater, which libp2p prefers to Dial.
func (t machineTCP) DialWithUpdates(
	ctx context.Context, a ma.Multiaddr, p peer.ID, updates chan<- transport.DialUpdate,
) (transport.CapableConn, error) {
	ctx, cancel := t.trips.Within(sockets.On(ctx, sockets.Of(t.open)), t.limit)
	defer cancel()
	defer context.AfterFunc(t.open, cancel)()
	return t.TcpTransport.DialWithUpdates(ctx, a, p, updates)
}

// timedDialer measures the round trip in which a TCP connection opens.
type timedDialer struct {
	tcp.ContextDialer
	trips *pace.Trips
	limit time.Duration
}

// DialContext implements tcp.ContextDialer.
func (d timedDialer) DialContext(ctx context.Context, family, address string) (net.Conn, error) {
	ctx, cancel := d.trips.ForAnswer(ctx, d.limit)
	defer cancel()
	ended := d.trips.Dial(address)
	c, err := d.ContextDialer.DialContext(ctx, family, address)
	ended(err == nil && !conn.IsNear(c))
	return c, err
}

// Listen implements transport.Transport. The port is exclusive, so a second process on a node's port fails.
func (t machineTCP) Listen(a ma.Multiaddr) (transport.Listener, error) {
	family, address, err := manet.DialArgs(a)
	if err != nil {
		return nil, err
	}
	l, err := sockets.Listen(t.open, family, address)
	if err != nil {
		return nil, err
	}
	wrapped, err := manet.WrapNetListener(tunedListener{l})
	if err != nil {
		l.Close()
		return nil, err
	}
	return t.upgrader.UpgradeGatedMaListener(t.TcpTransport, t.upgrader.GateMaListener(wrapped)), nil
}

// tunedListener gives accepted connections the options that libp2p gives to dialled ones. Without lingering, the
// same pair of ports can connect again at once.
type tunedListener struct{ net.Listener }

func (l tunedListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if socket, ok := c.(*net.TCPConn); ok { // the options fail only on a connection that has ended
		_ = socket.SetLinger(0)
		_ = socket.SetKeepAlivePeriod(keepAliveAfter)
	}
	return c, err
}
