package p2p

import (
	"encoding/base32"
	"strings"
	"sync"

	ds "github.com/ipfs/go-datastore"
	pb "github.com/libp2p/go-libp2p-kad-dht/pb"
	"github.com/libp2p/go-libp2p/core/peer"

	"holdfast/internal/ident"
)

// providerSpace is where the DHT keeps who provides what.
const providerSpace = "/providers"

// bringers remembers, between a message with a value and the store that takes it, to which
// operator's share the value counts.
type bringers struct {
	mu sync.Mutex
	of map[string]ident.PublicKey
}

func (b *bringers) note(key string, operator ident.PublicKey) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.of == nil {
		b.of = make(map[string]ident.PublicKey)
	}
	forgetOne(b.of, key)
	b.of[key] = operator
}

func (b *bringers) take(key string) ident.PublicKey {
	b.mu.Lock()
	defer b.mu.Unlock()
	operator := b.of[key]
	delete(b.of, key)
	return operator
}

// countsTo returns the operator to whose share a value counts, and false if the value is
// not valid. A node's record counts to who certified the node, if this node admits it; a hint to
// the operator of the member that signed it, where this node knows that member. Operators, members
// and whole charters can be made up, so all else counts to the operator whose node brings it.
func (h *Host) countsTo(m *pb.Message, bringer peer.ID) (ident.PublicKey, bool) {
	key, value := string(m.GetKey()), m.GetRecord().GetValue()
	if strings.HasPrefix(key, "/"+nodeSpace+"/") {
		r, err := nodeValidator{h.Network(), h.Now}.parse(key, value)
		if err == nil && h.Admit(r.Certificate()) != nil {
			return h.operatorOf(bringer), true
		}
		return r.Certificate().Operator, err == nil
	}
	hint, err := hintValidator{}.parse(key, value)
	if e, ok := h.nodes.get(hint.Node); ok && !e.Signed.IsZero() {
		return e.Certificate.Operator, err == nil
	}
	return h.operatorOf(bringer), err == nil
}

// ownerOf returns the operator to whose share a record counts that the store is about to
// take. The zero key stands for this node itself.
func (h *Host) ownerOf(key ds.Key) ident.PublicKey {
	if key.IsDescendantOf(ds.NewKey(providerSpace)) {
		return h.operatorOf(peer.ID(dhtKey(key)))
	}
	return h.bringers.take(string(dhtKey(key)))
}

// dhtKey reads the last part of a key of the store: a record's whole key, or the peer that
// provides something.
func dhtKey(key ds.Key) []byte {
	raw, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(key.BaseNamespace())
	if err != nil {
		return []byte(key.String())
	}
	return raw
}

func (h *Host) operatorOf(p peer.ID) ident.PublicKey {
	key, err := keyOf(p)
	if err != nil {
		return ident.PublicKey{}
	}
	e, _ := h.nodes.get(key)
	return e.Certificate.Operator
}

// Stored returns how full the part of memory is in which this node keeps records of
// others for the DHT, from 0 to 1. At 1 nothing fails: the operators with the most records
// here go without.
func (h *Host) Stored() float64 { return h.shelf.fill() }
