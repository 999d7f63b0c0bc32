package local

import (
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// SPEC: A backup looks up only the operators of its charter, at most 50 and members first, and greets about 64 of
// their nodes.
// Their addresses are remembered, so that only a node that has moved or has no room is looked for again.

const (
	MaxGreeted = 64 // nodes, for one backup
	MaxSought  = 50 // operators, for one backup: so many of a longer charter, members first

	contactsName    = "nodes"
	contactsVersion = 2 // 1 also had addresses
	contactsLimit   = 1 << 20
	contactsValid   = 7 * 24 * time.Hour // for so long an operator's new nodes may be missed while an old one has room
	waitedValid     = 2 * 24 * time.Hour // for so long a node that has moved may be taken for one that hangs
)

// Contacts is which nodes of a vault's operators this machine has reached; the address book says where. The file
// behind it is a cache: without it they are looked for in the network.
type Contacts struct {
	V     int64     `cbor:"v"`
	At    int64     `cbor:"at"` // ms; when all operators were looked for
	Nodes []Contact `cbor:"nodes"`

	Waited int64 `cbor:"waited,omitempty"` // ms; when a search last waited for the nodes that were silent
}

// Contact is a node that has answered. It has addresses only if the file has noted them.
type Contact struct {
	Node     ident.PublicKey `cbor:"node"`
	Operator ident.PublicKey `cbor:"operator"`
	Addr     string          `cbor:"addr,omitempty"` // with /p2p/; the relay's, for a node behind one
	Via      string          `cbor:"via,omitempty"`  // the circuit address of a node behind a relay
}

// ContactsPath is the cache file of a vault's contacts.
func (h Home) ContactsPath(vault ident.CID) string {
	return filepath.Join(h.CacheDir(vault), contactsName)
}

// ReadContacts returns no contacts if the file is missing or damaged.
func ReadContacts(path string) (c Contacts) {
	p, err := ReadLimited(path, contactsLimit)
	if err != nil || wire.DecodeVersion(p, contactsVersion, &c) != nil && wire.DecodeVersion(p, 1, &c) != nil {
		return Contacts{}
	}
	return c
}

// Keys returns the node keys.
func (c Contacts) Keys() (out []ident.PublicKey) {
	for _, n := range c.Nodes {
		out = append(out, n.Node)
	}
	return out
}

// Addrs returns the addresses that the file has noted.
func (c Contacts) Addrs() (out []string) {
	for _, n := range c.Nodes {
		if n.Addr != "" {
			out = append(out, n.Addr)
		}
	}
	return out
}

// Reached returns Addrs and the circuit addresses, for p2p.Config.Reached.
func (c Contacts) Reached() []string {
	out := c.Addrs()
	for _, n := range c.Nodes {
		if n.Via != "" {
			out = append(out, n.Via)
		}
	}
	return out
}

// Recent reports whether all operators were looked for not long ago.
func (c Contacts) Recent(now time.Time) bool {
	age := now.Sub(ledger.Time(c.At))
	return age >= 0 && age < contactsValid
}

// WaitedLately reports whether a search has waited for silent nodes not long ago.
func (c Contacts) WaitedLately(now time.Time) bool {
	return now.Sub(ledger.Time(c.Waited)).Abs() < waitedValid
}

// After returns what is known when some nodes were reached, at most so many of each operator.
// One that was not stays while there is room: it may be down for an hour.
func (c Contacts) After(reached []Contact, each int) Contacts {
	next := Contacts{V: contactsVersion, At: c.At, Waited: c.Waited, Nodes: []Contact{}}
	seen, count := map[ident.PublicKey]bool{}, map[ident.PublicKey]int{}
	for _, n := range slices.Concat(reached, c.Nodes) {
		if !seen[n.Node] && count[n.Operator] < each && len(next.Nodes) < MaxGreeted {
			next.Nodes = append(next.Nodes, n)
			count[n.Operator]++
		}
		seen[n.Node] = true
	}
	slices.SortFunc(next.Nodes, func(a, b Contact) int { return a.Node.Compare(b.Node) })
	return next
}
