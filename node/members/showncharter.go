package members

import (
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the rule of who tells a holder of newer charters.
//
// SPEC: a holder asks for successions the members of the newest charter that it knows, those of
// the newest that it was shown, and its own ledger. A vault begins with few members: if these
// alone were asked, they could keep a holder under the charter of then, and have it let go of
// everything.

// maxShown bounds the vaults of which it is remembered who was shown. One that is forgotten is
// shown again with the next session. It is above book.MaxVaults.
const maxShown = 10_000

// ShownCharters remembers the members of the newest charter that peers have shown of each vault.
// The owner has signed it; whether it is in force is what they are asked. It is safe for concurrent
// use, and ready as it is.
type ShownCharters struct {
	mu     sync.Mutex
	newest map[ident.CID]shownCharter
}

type shownCharter struct {
	number int64
	nodes  []ident.PublicKey
}

// Note remembers a charter, if none as new is known of its vault. Anyone can show invented
// vaults, so those that are held here do not make room for them.
func (s *ShownCharters) Note(ch ledger.Charter, held func(vault ident.CID) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if ch.Number <= max(s.newest[ch.ID()].number, 1) {
		return
	}
	if s.newest == nil {
		s.newest = map[ident.CID]shownCharter{}
	}
	for v := range s.newest {
		if len(s.newest) < maxShown {
			break
		}
		if !held(v) {
			delete(s.newest, v)
		}
	}
	one := shownCharter{number: ch.Number}
	for _, m := range ch.Members {
		one.nodes = append(one.nodes, m.Node)
	}
	s.newest[ch.ID()] = one
}

// tellers returns who is asked for the successors of a charter: its members, and those of the
// newest that was shown.
func (s *ShownCharters) tellers(ch ledger.Charter) []ledger.Member {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := ch.Members[:len(ch.Members):len(ch.Members)]
	if shown := s.newest[ch.ID()]; shown.number > ch.Number {
		for _, node := range shown.nodes {
			if _, known := ch.MemberByNode(node); !known {
				all = append(all, ledger.Member{Node: node})
			}
		}
	}
	return all
}
