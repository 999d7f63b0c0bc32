package members

import (
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
)

// This file holds the rule of who tells a holder of newer charters.
//
// SPEC: A holder also asks the members of all later charters shown in `auth` ... and its own ledger.
// A vault begins with few members. If these alone were asked, they could keep a holder under the first charter,
// and have it let go of everything.

// maxShown bounds the vaults of which it is remembered who was shown. One that is forgotten is
// shown again with the next session. It is above book.MaxVaults.
const maxShown = 10_000

// ShownCharters remembers the members of the successors that peers have shown of each vault, also
// where the book cannot. The owner has signed them; which is in force is what they are asked. It is
// safe for concurrent use, and ready as it is.
type ShownCharters struct {
	mu     sync.Mutex
	newest map[ident.CID][]book.ShownMember
}

// Note remembers a charter's members. Anyone can show invented
// vaults, so those that are held here do not make room for them.
func (s *ShownCharters) Note(ch ledger.Charter, held func(vault ident.CID) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list, changed := book.WithShown(s.newest[ch.ID()], ch)
	if ch.Number < 2 || !changed {
		return
	}
	if s.newest == nil {
		s.newest = map[ident.CID][]book.ShownMember{}
	}
	for v := range s.newest {
		if len(s.newest) < maxShown {
			break
		}
		if !held(v) {
			delete(s.newest, v)
		}
	}
	s.newest[ch.ID()] = list
}

// tellers returns who is asked for charters from a number on: the members of the newest known one,
// and those of such charters that were shown, or are saved as such.
func (s *ShownCharters) tellers(ch ledger.Charter, from int64, saved []book.ShownMember) (nodes []ident.PublicKey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range ch.Members {
		nodes = append(nodes, m.Node)
	}
	for _, shown := range slices.Concat(s.newest[ch.ID()], saved) {
		if int64(shown.Number) >= from && !slices.Contains(nodes, shown.Node) {
			nodes = append(nodes, shown.Node)
		}
	}
	return nodes
}
