package p2p

import (
	"cmp"
	"encoding/base32"
	"strings"
	"sync"

	ds "github.com/ipfs/go-datastore"
	pb "github.com/libp2p/go-libp2p-kad-dht/pb"
	"github.com/libp2p/go-libp2p/core/peer"
)

// providerSpace is where the DHT keeps who provides what.
const providerSpace = "/providers"

// bringers remembers, between a message with a value and the store that takes it, to which
// share the value counts.
type bringers struct {
	mu sync.Mutex
	of map[string]payer
}

func (b *bringers) note(key string, p payer) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.of == nil {
		b.of = make(map[string]payer)
	}
	forgetOne(b.of, key)
	b.of[key] = p
}

func (b *bringers) take(key string) payer {
	b.mu.Lock()
	defer b.mu.Unlock()
	p := b.of[key]
	delete(b.of, key)
	return p
}

// countsTo returns to whose share a value counts, and false if the value is
// not valid. A node's record counts to who certified the node, if this node admits it; a hint to
// the operator of the member that signed it, where this node knows that member. Operators, members
// and whole charters can be made up, so all else counts to the operator whose node brings it.
// The subnet is the signer's, if it has said hello: nobody moves a record into his own crowd by sending it again.
func (h *Host) countsTo(m *pb.Message, bringer peer.ID) (payer, bool) {
	key, value := string(m.GetKey()), m.GetRecord().GetValue()
	brings := h.payerOf(bringer)
	if strings.HasPrefix(key, "/"+nodeSpace+"/") {
		r, err := nodeValidator{h.Network(), h.Now}.parse(key, value)
		if err == nil && h.Admit(r.Certificate()) != nil {
			return brings, true
		}
		e, _ := h.nodes.get(r.Certificate().Node)
		return payer{r.Certificate().Operator, cmp.Or(e.source, brings.source)}, err == nil
	}
	hint, err := hintValidator{}.parse(key, value)
	if e, ok := h.nodes.get(hint.Node); ok && !e.Signed.IsZero() {
		return payer{e.Certificate.Operator, cmp.Or(e.source, brings.source)}, err == nil
	}
	return brings, err == nil
}

// ownerOf returns to whose share a record counts that the store is about to
// take. The zero value stands for this node itself.
func (h *Host) ownerOf(key ds.Key) payer {
	if key.IsDescendantOf(ds.NewKey(providerSpace)) {
		return h.payerOf(peer.ID(dhtKey(key)))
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

func (h *Host) payerOf(p peer.ID) payer {
	key, err := keyOf(p)
	if err != nil {
		return payer{}
	}
	e, _ := h.nodes.get(key)
	return payer{e.Certificate.Operator, e.source}
}

// Stored returns how full the part of memory is in which this node keeps records of
// others for the DHT, from 0 to 1. At 1 nothing fails: the operators with the most records
// here go without.
func (h *Host) Stored() float64 { return h.shelf.fill() }
