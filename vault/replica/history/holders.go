package history

import (
	"sync"

	"holdfast/internal/ident"
	"holdfast/vault/index"
)

// Holders says whose node each is that holds shards, or did, by certificates that were
// verified. It may be used by several goroutines at once.
type Holders struct {
	mu sync.RWMutex
	m  map[ident.PublicKey]index.Holder // by node

	heard map[ident.PublicKey]bool   // nodes that are known from moves alone
	names map[ident.PublicKey]string // by operator
}

func newHolders() *Holders {
	return &Holders{m: map[ident.PublicKey]index.Holder{}, heard: map[ident.PublicKey]bool{}, names: map[ident.PublicKey]string{}}
}

// Know keeps whose node it is, by a snapshot's body. Of two certificates of one operator the one with the
// higher serial counts. Whoever certifies the node of somebody else takes nothing over.
func (k *Holders) Know(h index.Holder) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.heard[h.Node] && k.m[h.Node].Operator != h.Operator {
		delete(k.m, h.Node)
	}
	delete(k.heard, h.Node)
	k.keep(h)
}

// Hear is Know for the certificate of a move, and yields to a body. A device has its certificates
// from the nodes themselves, but any operator can claim a shard for another's node.
func (k *Holders) Hear(h index.Holder) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if _, known := k.m[h.Node]; !known {
		k.heard[h.Node] = true
	}
	k.keep(h)
}

func (k *Holders) keep(h index.Holder) {
	if old, ok := k.m[h.Node]; !ok || h.Operator == old.Operator && h.Serial > old.Serial {
		k.m[h.Node] = h
		if h.Name != "" {
			k.names[h.Operator] = h.Name
		}
	}
}

// NameOf returns what an operator has called himself in a certificate; "" if none is known.
func (k *Holders) NameOf(operator ident.PublicKey) string {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.names[operator]
}

// Get returns what is known of a node; false if no certificate of it was seen.
func (k *Holders) Get(node ident.PublicKey) (index.Holder, bool) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	h, ok := k.m[node]
	return h, ok
}
