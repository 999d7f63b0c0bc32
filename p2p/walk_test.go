package p2p

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// half says in which half of the DHT a key is.
func half(key []byte) byte { return sha256.Sum256(key)[0] >> 7 }

func halfOfCID(t testing.TB, key ident.CID) byte {
	c, err := foreign(key)
	if err != nil {
		t.Fatal(err)
	}
	return half(c.Hash())
}

func halfOfNode(t testing.TB, node ident.PublicKey) byte {
	p, err := peerOf(node)
	if err != nil {
		t.Fatal(err)
	}
	return half([]byte(p))
}

func keyWith(t testing.TB, ok func(ident.PublicKey) bool) ident.PrivateKey {
	for {
		if k := newKey(t); ok(k.Public()) {
			return k
		}
	}
}

// eclipse is a network in which strangers are nearest to all keys that lead to one member, keep
// nothing, and fill the bucket that the member would have at the others. To need few strangers, the
// keys are chosen to lie in their half of the DHT; real ones would choose their own.
type eclipse struct {
	entry     *Host // the one honest node that clients know
	between   *Host // the member's bootstrap node
	member    *Host
	operator  ident.PublicKey
	vault     ident.CID
	strangers []*rogue
}

// newEclipse puts the strangers into so many subnets.
func newEclipse(t *testing.T, subnets int) *eclipse {
	t.Helper()
	if runtime.GOOS == "darwin" {
		t.Skip("loopback has one address")
	}
	dark := halfOfCID(t, rendezvous(testNetwork))
	light := func() option {
		return withKey(keyWith(t, func(k ident.PublicKey) bool { return halfOfNode(t, k) != dark }))
	}
	e := &eclipse{entry: start(t, light())}
	e.between = start(t, light(), withBootstrap(e.entry.Addrs()...))
	for len(e.strangers) < 24 {
		at := fmt.Sprintf("/ip4/127.66.%d.1/tcp/0", len(e.strangers)%subnets)
		r := rogueAt(t, keyWith(t, func(k ident.PublicKey) bool { return halfOfNode(t, k) == dark }), at)
		r.answer(t, func(*helloAnswer) {})
		r.answerDHT(func(question []byte) []byte { return question }) // which tells nothing
		e.strangers = append(e.strangers, r)
		greetRogue(t, e.entry, r)
		greetRogue(t, e.between, r)
	}
	operator := keyWith(t, func(k ident.PublicKey) bool { return halfOfCID(t, operatorKey(testNetwork, k)) == dark })
	key := keyWith(t, func(k ident.PublicKey) bool { return halfOfNode(t, k) == dark && half([]byte(nodeKey(k))) == dark })
	e.operator = operator.Public()
	e.member = start(t, withKey(key), ofOperator(t, operator), withBootstrap(e.between.Addrs()...))
	for !e.vault.Defined() || halfOfCID(t, e.vault) != dark {
		e.vault = ident.SumRaw(newKey(t).Public().Bytes())
	}
	if err := e.member.ProvideVault(t.Context(), e.vault); err != nil {
		t.Fatal(err)
	}
	e.member.publish(t.Context(), false)
	if found, _ := e.client(t).FindVault(t.Context(), e.vault); len(found) > 0 {
		t.Fatal("the DHT is not eclipsed")
	}
	return e
}

func (e *eclipse) client(t testing.TB, opts ...option) *Host {
	return start(t, append(opts, asClient(), withBootstrap(e.entry.Addrs()...))...)
}

// closedPort returns an address that refuses connections.
func closedPort(t testing.TB) ma.Multiaddr { return ma.StringCast(deadAddr(t)) }

func TestStrangersInTheDHTHideNobody(t *testing.T) {
	effort.Slow(t)
	for _, subnets := range []int{1, 3} {
		t.Run(fmt.Sprintf("%d subnets", subnets), func(t *testing.T) { newEclipse(t, subnets).searchInEveryWay(t) })
	}
}

// searchInEveryWay closes each client before the next starts, so that the idle ones starve no dial.
func (e *eclipse) searchInEveryWay(t *testing.T) {
	member := e.member.ID()
	moved := func(c *Config, _ *timing) { c.Reached = []string{JoinAddr(closedPort(t).String(), member)} }
	nodesOf := func(c *Host, known ...ident.PublicKey) ([]Node, error) {
		return c.NodesOf(t.Context(), Search{Operators: map[ident.PublicKey][]ident.PublicKey{e.operator: known}})
	}
	for name, look := range map[string]func(*testing.T) ([]Node, error){
		"with the words alone": func(t *testing.T) ([]Node, error) { return e.client(t).MayKnow(t.Context(), ident.CID{}, 256) },
		"by the vault's ID":    func(t *testing.T) ([]Node, error) { return e.client(t).MayKnow(t.Context(), e.vault, 256) },
		"among all":            func(t *testing.T) ([]Node, error) { return e.client(t).Nodes(t.Context()) },
		"by its operator":      func(t *testing.T) ([]Node, error) { return nodesOf(e.client(t)) },
		"by its operator, after a move": func(t *testing.T) ([]Node, error) {
			return nodesOf(e.client(t, moved), member)
		},
		"by its key": func(t *testing.T) ([]Node, error) {
			n, err := e.client(t).Node(t.Context(), member)
			return []Node{n}, err
		},
		"to connect, after a move": func(t *testing.T) ([]Node, error) {
			c := e.client(t, moved)
			err := c.connect(t.Context(), e.member.host.ID())
			return c.Known(), err
		},
	} {
		t.Run(name, func(t *testing.T) {
			if found, err := look(t); err != nil || !names(found)[member] {
				t.Errorf("the member is not found: %v", err)
			}
		})
	}
}

// finds reports whether a client finds the member with the words alone.
func (e *eclipse) finds(t testing.TB, c *Host) bool {
	t.Helper()
	found, err := c.MayKnow(t.Context(), ident.CID{}, 256)
	if err != nil {
		t.Error(err)
	}
	return names(found)[e.member.ID()]
}

// name makes r answer who asks for its peers with what f returns.
func (r *rogue) name(f func() []namedNode) {
	r.SetStreamHandler(protocolID(testNetwork, peersProtocol), func(s network.Stream) {
		wire.Send(s, peersAnswer{V: peersVersion, Nodes: f()})
		s.Close()
	})
}

// Strangers name invented nodes at the member's address, and the member elsewhere, before an
// honest node names it.
func TestFalseLeadsHideNobody(t *testing.T) {
	e := newEclipse(t, 3)
	lies := []namedNode{{e.member.ID(), []string{closedPort(t).String()}}}
	for len(lies) < namedInAll {
		lies = append(lies, namedNode{newKey(t).Public(), e.member.claims()})
	}
	for _, r := range e.strangers {
		r.name(func() []namedNode { return lies })
	}
	c := e.client(t, withTiming(func(t *timing) { t.retryMin, t.retryMax = patience, patience }))
	at := ma.StringCast(e.member.claims()[0])
	for range dialsPerAddr { // as by lies in the DHT
		p, _ := peerOf(newKey(t).Public())
		c.dials.InterceptAddrDial(p, at)
	}
	to, _ := endpoint(at)
	e.between.Handle(peersProtocol, func(ctx context.Context, s Stream) {
		until(t, "the lies", func() bool {
			c.dials.mu.Lock()
			defer c.dials.mu.Unlock()
			return c.dials.tried[claimed{sha256.Sum256([]byte("127.66.0.0/24")), to}].n >= dialsPerAddr
		})
		e.between.servePeers(ctx, s)
	})
	if !e.finds(t, c) {
		t.Error("the member is not found")
	}
	c.dials.mu.Lock()
	defer c.dials.mu.Unlock()
	if n := len(c.dials.allowed); n > 3*(dialsPerAddr+1) {
		t.Errorf("three subnets had %d false addresses dialled", n)
	}
}

// The DHT can tell more silent addresses of a node than are dialled in time.
func TestSilentAddressesHideNobody(t *testing.T) {
	effort.Slow(t)
	e := newEclipse(t, 1)
	c := e.client(t, impatient())
	p := e.member.host.ID()
	for range 2 * maxAddrs {
		l, err := net.Listen("tcp4", "127.66.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		at := ma.StringCast(fmt.Sprintf("/ip4/127.66.0.1/tcp/%d", l.Addr().(*net.TCPAddr).Port))
		c.host.Peerstore().AddAddr(p, at, patience)
	}
	failed := make(chan error)
	go func() { failed <- c.dial(t.Context(), p) }()
	until(t, "the dials", func() bool { return wasDialled(c, e.member) })
	if !e.finds(t, c) {
		t.Error("the member is not found")
	}
	<-failed
}

// However many nodes a subnet has, few of them are named and asked, and none at another's address.
func TestOneSubnetTakesItsShareOfAWalk(t *testing.T) {
	e := newEclipse(t, 1)
	var asked atomic.Int32
	for _, r := range e.strangers {
		r.name(func() []namedNode { asked.Add(1); return nil })
		r.answer(t, func(a *helloAnswer) { a.Addrs = append(e.member.claims(), "/ip4/127.66.0.2/tcp/"+port(t, r)) })
		if _, err := e.between.greet(t.Context(), r.ID(), time.Nanosecond); err != nil {
			t.Fatal(err)
		}
	}
	named := e.between.named()
	if len(named) != namedPerSubnet+2 {
		t.Errorf("%d nodes are named", len(named))
	}
	for i, n := range named {
		if is := n.Node == e.member.ID(); is && i > 3 || is != slices.Equal(n.Addrs, e.member.claims()) {
			t.Errorf("node %d is named at %v; it is the member: %v", i, n.Addrs, is)
		}
	}
	if !e.finds(t, e.client(t)) || asked.Load() != askedPerSubnet {
		t.Errorf("%d strangers are asked, or the member is not found", asked.Load())
	}
}

func port(t testing.TB, r *rogue) string {
	text, err := r.Addrs()[0].ValueForProtocol(ma.P_TCP)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// A look-up that succeeds needs no walk, and those that fail share one.
func TestWalksAreRare(t *testing.T) {
	nodes := cluster(t, 2)
	meshed(t, nodes...)
	nodes[1].publish(t.Context(), false)
	var asked atomic.Int32
	nodes[0].Handle(peersProtocol, func(ctx context.Context, s Stream) { asked.Add(1); nodes[0].servePeers(ctx, s) })
	var now clock
	c := start(t, asClient(), withBootstrap(nodes[0].Addrs()...), withClock(now.now))
	if _, err := c.Node(t.Context(), nodes[1].ID()); err != nil || asked.Load() != 0 {
		t.Errorf("%d walks for a node that has a record: %v", asked.Load(), err)
	}
	for want := range int32(2) {
		for range 3 {
			if _, err := c.Node(t.Context(), newKey(t).Public()); !errors.Is(err, ErrNotFound) || asked.Load() != want+1 {
				t.Errorf("%d walks, want %d: %v", asked.Load(), want+1, err)
			}
		}
		now.advance(walkEvery)
	}
}
