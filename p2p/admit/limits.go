package admit

import (
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/protocol"
	rcmgr "github.com/libp2p/go-libp2p/p2p/host/resource-manager"
	"github.com/libp2p/go-libp2p/p2p/net/connmgr"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify"
	"github.com/libp2p/go-libp2p/x/rate"
	ma "github.com/multiformats/go-multiaddr"
)

// ConnsPerIP allows several nodes behind one address. Loopback is exempt.
const ConnsPerIP = 64

// What a host holds at most. The numbers of the gates are reached first;
// libp2p's resource manager stands behind them.
const (
	inboundStreams = 1536 // of all protocols, and of none yet; their first windows fit into memoryBudget
	connsLow       = 400  // the connection manager closes idle ones down to this
	connsHigh      = 600
	connsMax       = 1024
	connsPerSubnet = connsMax / 2
	memoryBudget   = 1 << 30
	fdBudget       = 4096
)

// Inbound limits the streams of all protocols together, and those that have not named one yet.
func Inbound(serve network.StreamHandler) network.StreamHandler {
	return NewGate(inboundStreams, inboundStreams).Before(serve)
}

// NewResourceManager returns libp2p's resource manager with room for bulk. Its
// defaults allow some 75 streams between two peers and 8 connections from one
// address, which breaks transfers and several nodes behind one router.
func NewResourceManager() (network.ResourceManager, error) {
	l := rcmgr.DefaultLimits
	limitIdentify(&l)
	l.SystemBaseLimit = rcmgr.BaseLimit{
		Conns: connsMax, ConnsInbound: connsMax, ConnsOutbound: connsMax,
		Streams: 1 << 15, StreamsInbound: 1 << 14, StreamsOutbound: 1 << 14,
		Memory: memoryBudget, FD: fdBudget,
	}
	l.SystemLimitIncrease = rcmgr.BaseLimitIncrease{}
	// Connections in their handshake and streams without a protocol get no smaller limit of their
	// own: one address could fill that.
	l.TransientBaseLimit, l.TransientLimitIncrease = l.SystemBaseLimit, rcmgr.BaseLimitIncrease{}
	bulk := rcmgr.BaseLimit{Streams: 1 << 13, StreamsInbound: 1 << 12, StreamsOutbound: 1 << 12, Memory: memoryBudget}
	l.ProtocolBaseLimit, l.ProtocolLimitIncrease = bulk, rcmgr.BaseLimitIncrease{}
	one := rcmgr.BaseLimit{Streams: 512, StreamsInbound: 256, StreamsOutbound: 256, Memory: memoryBudget / 4}
	l.ProtocolPeerBaseLimit, l.ProtocolPeerLimitIncrease = one, rcmgr.BaseLimitIncrease{}
	l.PeerBaseLimit.Streams, l.PeerBaseLimit.StreamsInbound, l.PeerBaseLimit.StreamsOutbound = 2048, 1024, 1024
	l.PeerBaseLimit.Memory = memoryBudget / 2
	return rcmgr.NewResourceManager(rcmgr.NewFixedLimiter(l.Scale(memoryBudget, fdBudget)),
		rcmgr.WithLimitPerSubnet(
			[]rcmgr.ConnLimitPerSubnet{{PrefixLength: 32, ConnCount: ConnsPerIP}, {PrefixLength: 24, ConnCount: connsPerSubnet}},
			[]rcmgr.ConnLimitPerSubnet{{PrefixLength: 56, ConnCount: ConnsPerIP}, {PrefixLength: 48, ConnCount: connsPerSubnet}}),
		rcmgr.WithConnRateLimiters(connRate()),
		rcmgr.WithMetricsDisabled())
}

// limitIdentify bounds the identify service of libp2p. Anyone may call it, and no gate of ours
// stands before it.
func limitIdentify(l *rcmgr.ScalingLimitConfig) {
	all := rcmgr.BaseLimit{Streams: 256, StreamsInbound: 128, StreamsOutbound: 128, Memory: 8 << 20}
	one := rcmgr.BaseLimit{Streams: 32, StreamsInbound: 16, StreamsOutbound: 16, Memory: 1 << 20}
	var fixed rcmgr.BaseLimitIncrease
	l.AddServiceLimit(identify.ServiceName, all, fixed)
	l.AddServicePeerLimit(identify.ServiceName, one, fixed)
	one.Memory = memoryBudget // the limits above are reached first
	for _, id := range []protocol.ID{identify.ID, identify.IDPush} {
		l.AddProtocolLimit(id, all, fixed)
		l.AddProtocolPeerLimit(id, one, fixed)
	}
}

// connRate allows one address 5 new connections each second, and a burst of 64.
func connRate() *rate.Limiter {
	limit := rate.Limit{RPS: 5, Burst: ConnsPerIP}
	var loopback []rate.PrefixLimit
	for _, n := range slices.Concat(rcmgr.DefaultNetworkPrefixLimitV4, rcmgr.DefaultNetworkPrefixLimitV6) {
		loopback = append(loopback, rate.PrefixLimit{Prefix: n.Network})
	}
	return &rate.Limiter{
		NetworkPrefixLimits: loopback,
		SubnetRateLimiter: rate.SubnetLimiter{
			IPv4SubnetLimits: []rate.SubnetLimit{{PrefixLength: 32, Limit: limit}},
			IPv6SubnetLimits: []rate.SubnetLimit{{PrefixLength: 56, Limit: limit}},
			GracePeriod:      time.Minute,
		},
	}
}

// FromAnyAddress returns m without its limits for one address. Those for a peer and for the host still apply.
func FromAnyAddress(m network.ResourceManager) network.ResourceManager { return anyAddress{m} }

type anyAddress struct{ network.ResourceManager }

// OpenConnection implements network.ResourceManager. It counts the connection to loopback, which is exempt.
func (m anyAddress) OpenConnection(dir network.Direction, usefd bool, _ ma.Multiaddr) (network.ConnManagementScope, error) {
	return m.ResourceManager.OpenConnection(dir, usefd, ma.StringCast("/ip4/127.0.0.1"))
}

// NewConnManager returns what closes idle connections when there are too many.
func NewConnManager() (*connmgr.BasicConnMgr, error) {
	return connmgr.NewConnManager(connsLow, connsHigh, connmgr.WithGracePeriod(time.Minute))
}
