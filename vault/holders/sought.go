package holders

import (
	"bytes"
	"path/filepath"
	"slices"

	"github.com/zeebo/blake3"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/vault/local"
)

// sought says whom a backup looks for.
func (s *Selector) sought() p2p.Search {
	operators := s.operators()
	q := NodesOf(s.Replica, operators[:min(len(operators), local.MaxSought)])
	q.Enough, q.Each, q.Recent = s.holdersOfAll(), s.each(), s.Contacts.Recent(s.Options.Now())
	return q
}

// AllSought looks for all nodes that may hold shards.
func (s *Selector) AllSought() p2p.Search { return NodesOf(s.Replica, s.operators()) }

// each is how many nodes of one operator a backup needs to know.
func (s *Selector) each() int {
	return max(1, local.MaxGreeted/min(s.Charter().Operators(), local.MaxSought))
}

// operators lists who may hold shards: the members, and then the others in an order of the
// vault's own, so that merchants with long charters do not all go to the same.
func (s *Selector) operators() []ident.PublicKey {
	var out []ident.PublicKey
	for _, m := range s.Charter().Members {
		out = append(out, m.Operator)
	}
	place := func(operator ident.PublicKey) []byte {
		sum := blake3.Sum256(append(s.Vault().Bytes(), operator[:]...))
		return sum[:]
	}
	rest := slices.DeleteFunc(slices.Clone(s.Charter().Admitted), func(o ident.PublicKey) bool { return slices.Contains(out, o) })
	slices.SortFunc(rest, func(a, b ident.PublicKey) int { return bytes.Compare(place(a), place(b)) })
	return append(out, rest...)
}

// holdersOfAll is how many operators hold all shards of a segment.
func (s *Selector) holdersOfAll() int { return (s.Charter().Coded().N + s.Share() - 1) / s.Share() }

// keepContacts writes down which nodes were reached, after a search.
func (s *Selector) keepContacts(q p2p.Search, found []p2p.Node) {
	var reached []local.Contact
	for _, n := range found {
		reached = append(reached, local.Contact{Node: n.Certificate.Node, Operator: n.Certificate.Operator})
	}
	next := s.Contacts.After(reached, s.each())
	if !q.Recent {
		next.At = ledger.Millis(s.Options.Now())
	}
	next.Waited = noteWaited(next.Waited, s.Options.Now())
	same := next.At == s.Contacts.At && next.Waited == s.Contacts.Waited && slices.Equal(next.Nodes, s.Contacts.Nodes)
	s.Contacts = next
	path := s.Home.ContactsPath(s.Vault())
	if p, err := wire.Encode(next); err == nil && !same && linkguard.MkdirAll(filepath.Dir(path), 0o700) == nil {
		local.WriteCache(path, p)
	}
}
