package order

import (
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Book is the orders in one seat's folder, as of the last Load. It is safe for concurrent use. Nil has none.
//
// SPEC: A seat obeys only the orders in its own folder.
type Book struct {
	nodeDir string
	seats   Seats

	mu    sync.RWMutex
	items map[item]bool
}

// item is one request that an order names, or the charter whose leftovers it gives up.
type item struct {
	vault   ident.CID
	owner   ident.PublicKey
	subject ident.CID
}

// NewBook returns the empty book of one of some seats.
func NewBook(nodeDir string, seats Seats) *Book {
	return &Book{nodeDir: nodeDir, seats: seats, items: map[item]bool{}}
}

// Load takes in the folder's orders. The error names the damaged ones; the others count.
func (b *Book) Load() error {
	return eachOrder(b.nodeDir, func(_ []byte, o Order) {
		b.mu.Lock()
		defer b.mu.Unlock()
		for _, subject := range append(o.Requests, o.Leftovers) {
			b.items[item{o.Vault, o.Owner, subject}] = subject.Defined()
		}
	})
}

// Covers reports whether the owner has ordered a request, or given up a charter's leftovers, and may do so under
// a charter. It touches no disk.
func (b *Book) Covers(under ledger.Charter, subject ident.CID) bool {
	if b == nil {
		return false
	}
	b.mu.RLock()
	defer b.mu.RUnlock()
	return b.items[item{under.ID(), under.Owner, subject}] && b.seats.CheckSole(under) == nil
}
