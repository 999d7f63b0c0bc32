package branch

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// maxOffered limits the successions that wait for Settle.
const maxOffered = 2 * ledger.MaxCharters

// Charters are those that have been in force in any branch of a vault. It is safe for concurrent use.
type Charters struct {
	mu      sync.RWMutex
	owner   ident.PublicKey
	reigns  map[ident.CID]reign // by charter
	brought map[ident.CID]bool  // the entries that have put one in force
	offered []ledger.Link
	offers  map[bool]int // how many of these are mandates, and how many are not
}

// reign is a charter with those before it.
type reign struct {
	chain     ledger.Chain
	since     time.Time // by its signer's clock; zero for the first charter
	succeeded bool
}

// Include adds the charters of a chain, which may be zero.
func (c *Charters) Include(chain ledger.Chain) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if chain.IsZero() {
		return
	}
	if c.reigns == nil {
		c.owner, c.reigns, c.brought = chain.First().Owner, map[ident.CID]reign{}, map[ident.CID]bool{}
	}
	var brought ledger.Link
	for i, next := range chain.Successions() {
		before, _ := chain.Before(i + 2)
		c.add(before, brought)
		brought = next
	}
	c.add(chain, brought)
}

// add takes a chain with the link of its newest charter. The first charter has none.
func (c *Charters) add(chain ledger.Chain, brought ledger.Link) {
	id := chain.Current().CID()
	if _, known := c.reigns[id]; known {
		return
	}
	r := reign{chain: chain}
	if e, err := ledger.ParseEntry(brought.Entry); err == nil {
		before := c.reigns[e.Charter]
		before.succeeded = true
		c.reigns[e.Charter] = before
		c.brought[e.CID()] = true
		r.since = ledger.Time(e.Clock)
	}
	c.reigns[id] = r
}

// Offer keeps a ledger file for Settle if it may put an unknown charter in force. It takes any bytes, in any order.
func (c *Charters) Offer(file []byte) {
	l, err := ledger.ParseLink(file)
	if err != nil || len(l.Acks) == 0 {
		return
	}
	e, err := ledger.VerifyEntry(l.Entry)
	if err != nil || ident.SumDagCBOR(l.Body) != e.Body {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	// Any key can sign a mandate, so these must not take the places of the owner's entries.
	isMandate := e.Kind == ledger.KindMandate
	if e.Lane == c.owner && !c.brought[e.CID()] && c.offers[isMandate] < maxOffered {
		if c.offers == nil {
			c.offers = map[bool]int{}
		}
		c.offers[isMandate]++
		l, _ = ledger.ParseLink(slices.Clone(file)) // the caller may reuse its bytes
		c.offered = append(c.offered, l)
	}
}

// Settle verifies what was offered, and returns the links that have added a charter.
func (c *Charters) Settle() (added []ledger.Link) {
	c.mu.Lock()
	defer c.mu.Unlock()
	entryOf := func(l ledger.Link) ledger.Entry {
		e, _ := ledger.ParseEntry(l.Entry) // Offer has verified it
		return e
	}
	slices.SortStableFunc(c.offered, func(a, b ledger.Link) int { return cmp.Compare(entryOf(a).Height, entryOf(b).Height) })
	for _, l := range c.offered {
		before, known := c.reigns[entryOf(l).Charter]
		if !known {
			continue
		}
		chain, err := before.chain.Append(l)
		if err == nil && c.reigns[chain.Current().CID()].chain.IsZero() {
			c.add(chain, l)
			added = append(added, l)
		}
	}
	c.offered, c.offers = nil, nil
	return added
}

// Of returns the chain that ends with a charter; zero if that is unknown.
func (c *Charters) Of(charter ident.CID) ledger.Chain {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.reigns[charter].chain
}

// IsSuccession reports whether an entry has put a charter in force.
func (c *Charters) IsSuccession(entry ident.CID) bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.brought[entry]
}

// Chains returns the chain of each charter.
func (c *Charters) Chains() (all []ledger.Chain) {
	for _, r := range c.inOrder() {
		all = append(all, r.chain)
	}
	return all
}

// inOrder begins with the charters without a successor, the latest first. Every other comes after its successors.
func (c *Charters) inOrder() []reign {
	c.mu.RLock()
	defer c.mu.RUnlock()
	depth := func(r reign) int {
		if r.succeeded {
			return r.chain.Len()
		}
		return ledger.MaxCharters + 1
	}
	return slices.SortedFunc(maps.Values(c.reigns), func(a, b reign) int {
		return cmp.Or(depth(b)-depth(a), b.since.Compare(a.since), a.chain.Current().CID().Compare(b.chain.Current().CID()))
	})
}

// Certified returns the entry of a file that has its body and the certificate of any charter. It may be void.
func (c *Charters) Certified(id ident.CID, file []byte) (_ Entry, body []byte, ok bool) {
	l, err := ledger.ParseLink(file)
	if err != nil || l.Entry.CID() != id || l.Cert.IsZero() {
		return Entry{}, nil, false
	}
	claimed, err := ledger.ParseEntry(l.Entry)
	if err != nil {
		return Entry{}, nil, false
	}
	e, cert, err := c.Of(claimed.Charter).Verify(l)
	if err != nil || ident.SumDagCBOR(l.Body) != e.Body {
		return Entry{}, nil, false
	}
	return Entry{e, cert.Time()}, l.Body, true
}
