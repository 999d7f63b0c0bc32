package p2p

import (
	"container/list"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	"github.com/libp2p/go-libp2p/core/protocol"
	ma "github.com/multiformats/go-multiaddr"
)

// maxBooked is of how many peers addresses are kept, 64 of each at most. It is more than can be known
// and connected together.
const maxBooked = 2 * maxNodes

// What is kept of the protocols that a peer says it speaks. Any other costs a round trip to agree on.
const (
	maxProtocols     = 32
	maxProtocolBytes = 4 << 10 // libp2p sends no more about itself
)

// certifiedStore is what libp2p's host needs of a store of peers.
type certifiedStore interface {
	peerstore.Peerstore
	peerstore.CertifiedAddrBook
}

// addrBook keeps libp2p's store of peers from filling. That takes addresses of any form and size from
// whoever connects or answers in the DHT, and at a million it takes no more, for up to a day. Every dial
// goes through it, so nobody could be dialled then.
//
// SPEC: Addresses are kept of 8,192 peers; the one not heard of for longest goes, unless it is known or connected.
type addrBook struct {
	certifiedStore
	needed func(peer.ID) bool

	mu     sync.Mutex
	order  list.List // of peer.ID, the latest first
	places map[peer.ID]*list.Element
}

func newAddrBook(store certifiedStore, needed func(peer.ID) bool) *addrBook {
	return &addrBook{certifiedStore: store, needed: needed, places: make(map[peer.ID]*list.Element)}
}

// AddAddr implements peerstore.AddrBook.
func (b *addrBook) AddAddr(p peer.ID, a ma.Multiaddr, ttl time.Duration) {
	b.AddAddrs(p, []ma.Multiaddr{a}, ttl)
}

// AddAddrs implements peerstore.AddrBook.
func (b *addrBook) AddAddrs(p peer.ID, addrs []ma.Multiaddr, ttl time.Duration) {
	if addrs = plainAddrs(addrs); len(addrs) == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if place := b.places[p]; place != nil {
		b.order.MoveToFront(place)
	} else {
		b.makeRoom()
		b.places[p] = b.order.PushFront(p)
	}
	b.certifiedStore.AddAddrs(p, addrs, ttl)
}

// SetProtocols implements peerstore.ProtoBook. Whoever connects may name 70 KiB of them, which
// outlast the connection by a minute.
func (b *addrBook) SetProtocols(p peer.ID, ids ...protocol.ID) error {
	ids = ids[:min(len(ids), maxProtocols)]
	size := 0
	for i, id := range ids {
		if size += len(id); size > maxProtocolBytes {
			ids = ids[:i]
			break
		}
	}
	return b.certifiedStore.SetProtocols(p, ids...)
}

// Put implements peerstore.PeerMetadata, and keeps nothing: that is the versions which a peer
// claims, of 8 KiB each, and nothing reads them.
func (b *addrBook) Put(peer.ID, string, any) error { return nil }

// makeRoom forgets a peer if the book is full. The lock is held.
func (b *addrBook) makeRoom() {
	for left := len(b.places); left > 0 && len(b.places) >= maxBooked; left-- {
		last := b.order.Back()
		p := last.Value.(peer.ID)
		if b.needed(p) {
			b.order.MoveToFront(last)
			continue
		}
		b.order.Remove(last)
		delete(b.places, p)
		b.ClearAddrs(p)
	}
}
