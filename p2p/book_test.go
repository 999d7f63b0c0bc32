package p2p

import (
	"slices"
	"sync"
	"testing"

	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
)

// memoryBook has one network, and keeps only the last listing of each node.
type memoryBook struct {
	mu  sync.Mutex
	all []Listing
}

func (b *memoryBook) Read(string, []ident.PublicKey) []Listing {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.all)
}

func (b *memoryBook) Note(_ string, _ []ident.PublicKey, met []Listing) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, l := range met {
		b.all = append(slices.DeleteFunc(b.all, func(old Listing) bool { return old.Node == l.Node }), l)
	}
	return nil
}

func withBook(b Book) option { return func(c *Config, _ *timing) { c.Book = b } }

// What one host has found, a later one knows, and so does one that runs. A client greets the book's other
// nodes only if its own do not answer.
func TestHostsShareTheBook(t *testing.T) {
	nodes, book := cluster(t, 2), new(memoryBook)
	old := JoinAddr(closedPort(t).String(), nodes[0].ID())
	running := build(t, asClient(), withBook(book), withBootstrap(old))
	if running.Start(t.Context()) == nil {
		t.Fatal("the old address answers")
	}
	finder := start(t, asClient(), withBook(book), withBootstrap(slices.Concat(nodes[0].Addrs(), nodes[1].Addrs())...))
	until(t, "greetings", func() bool { return len(finder.Greeted()) == 2 })
	finder.Close()
	until(t, "the new address", func() bool { return running.admitted(nodes[0].host.ID()) })
	later := start(t, asClient(), withBook(book), withBootstrap(old))
	if _, known := later.nodes.get(nodes[1].ID()); known {
		t.Error("a client has turned to a node that it does not need")
	}
	nodes[0].Close()
	if last := start(t, asClient(), withBook(book), withBootstrap(old)); !last.admitted(nodes[1].host.ID()) {
		t.Error("without its own node, a client finds no other")
	}
}

// All nodes that a running client knows are gone, and another program has found a newcomer.
func TestRunningClientTurnsToANewcomerInTheBook(t *testing.T) {
	newcomer, book := cluster(t, 1)[0], new(memoryBook)
	gone := JoinAddr(closedPort(t).String(), newKey(t).Public())
	running := build(t, asClient(), withBook(book), withBootstrap(gone))
	if running.Start(t.Context()) == nil {
		t.Fatal("the old address answers")
	}
	start(t, asClient(), withBook(book), withBootstrap(newcomer.Addrs()...)).Close()
	until(t, "the newcomer", func() bool { return running.admitted(newcomer.host.ID()) })
}

// A claim is no more after a restart than before. The guard is asked; nothing is dialled.
func TestClaimsInTheBookStayClaims(t *testing.T) {
	t.Parallel()
	const proved, inside, outside = "/ip4/10.0.0.7/tcp/4710", "/ip4/10.0.0.8/tcp/80", "/ip4/203.0.113.8/tcp/80"
	key := newKey(t).Public()
	h := build(t, asClient(), withBook(&memoryBook{all: []Listing{{
		Node: key, Proved: []string{proved, "/dns4/node.example/tcp/80"}, Claimed: []string{inside, outside, "/dns4/node.example/tcp/80"},
	}}}))
	p, _ := peerOf(key)
	for addr, want := range map[string]bool{proved: true, outside: true, inside: false, "/ip4/127.0.0.1/tcp/80": false} {
		if got := h.dials.InterceptAddrDial(p, ma.StringCast(addr)); got != want {
			t.Errorf("%s may be dialled: %v", addr, got)
		}
	}
}
