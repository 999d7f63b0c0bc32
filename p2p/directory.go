package p2p

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/notice/partial"
)

// Node is what is known of a storage node. Certificate and Signed are one and the
// same, verified; the rest is what the node says of itself.
type Node struct {
	Certificate ledger.NodeCertificate
	Signed      ident.Signed
	Addrs       []string      // direct multiaddrs, without /p2p/
	Via         []string      // circuit addresses, without the node's own /p2p/; see Relays
	Relay       bool          // it offers to relay for nodes that cannot be dialled
	Builds      bool          // it offers to build rows, and to serve builders; false before a hello
	Space       int64         // free bytes
	State       State         // what it announces; see StateAt
	Until       time.Time     // end of an announced absence, at most MaxAway ahead; else zero
	Seen        time.Time     // when it last answered; zero for what the DHT's record says
	Skew        time.Duration // its clock less ours, when it last answered
	Source      string        // the subnet of its last hello
	Reads       int64         // the newest version of the charter that its program reads; 0 before a hello
	Proved      string        // the direct address at which it had proved its key when it last answered; "" if there was none
	Closed      Families      // in which others have failed to dial it
	Run         int64         // a random number that it draws at each start; 0 before a hello, or if that has none

	Partial      partial.Drain // which shards it offers to others; only a hello says so
	KnowsPartial bool          // as a member, it follows the partial drains of others; false unless a hello says so

	reserved bool              // it holds a reservation at this host
	behind   []ident.PublicKey // nodes that hold a reservation there
}

// TooOldFor reports whether the node is known to be unable to read a version of the charter. It
// neither stores nor serves anything for a vault that has such a charter.
func (n Node) TooOldFor(version int64) bool { return n.Reads > 0 && n.Reads < version }

// maxNodes bounds the directory: see evict.
const maxNodes = 4096

// directory remembers nodes, by node key. It believes what it is given: callers
// have verified certificates.
type directory struct {
	mu    sync.Mutex
	nodes map[ident.PublicKey]*entry

	listed map[ident.PublicKey]Listing // what the address book says, also of nodes without an entry
	order  []ident.PublicKey           // of the book
}

type entry struct {
	Node
	listing Listing   // filled in by get
	learned []string  // addresses from a configuration: kept whatever the node says
	conn    string    // connection on which hellos were exchanged
	source  string    // subnet of that connection; "" if there has been none
	failed  time.Time // when it last did not answer; zero if it has since
	sought  time.Time // when its record was last looked up because it could not be reached
	vouched time.Time // when one of its relays last named it in a hello
	left    bool      // it has given up its reservation at this host, for another relay
	refusal string    // why it lets this host not in, as it said last; "" if it does
}

func newDirectory() *directory { return &directory{nodes: make(map[ident.PublicKey]*entry)} }

// at returns the entry of a key, made if there is none. The lock is held.
func (d *directory) at(key ident.PublicKey) *entry {
	e := d.nodes[key]
	if e == nil {
		if len(d.nodes) >= maxNodes {
			d.evict()
		}
		e = new(entry)
		d.nodes[key] = e
	}
	return e
}

// recordPlaces is how many nodes that have never said hello count toward no crowd: one whose record
// was just read is about to be dialled.
const recordPlaces = maxNodes / 16

// evict forgets a node that nobody configured: of the operator or subnet with the most of them, the
// one not seen for longest. Operators can be invented, and one operator can have many subnets.
//
// SPEC: Above 4,096 known nodes, the operator or subnet with the most loses one.
func (d *directory) evict() {
	ofOperator, ofSource := map[ident.PublicKey]int{}, map[string]int{"": -recordPlaces}
	for _, e := range d.nodes {
		if len(e.learned) == 0 {
			ofOperator[e.Certificate.Operator]++
			ofSource[e.source]++
		}
	}
	var goes ident.PublicKey
	var mostCrowd, mostOwn int
	var oldest time.Time
	for key, e := range d.nodes {
		if len(e.learned) > 0 {
			continue
		}
		own := ofOperator[e.Certificate.Operator]
		crowd := max(own, ofSource[e.source])
		if cmp.Or(crowd-mostCrowd, own-mostOwn, oldest.Compare(e.Seen)) > 0 {
			goes, mostCrowd, mostOwn, oldest = key, crowd, own, e.Seen
		}
	}
	delete(d.nodes, goes)
}

// put records what a node said on a connection, or what its record says (conn "").
// It returns what is known then, and whether the node has not spoken on this
// connection before. Of two certificates the one with the higher serial counts,
// while it is valid and its vote key is not retired.
func (d *directory) put(n Node, conn string, now time.Time) (known Node, first bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.at(n.Certificate.Node)
	old := e.Node
	if conn == "" && !old.Seen.IsZero() && (old.Certificate.Serial >= n.Certificate.Serial || retires(old.Certificate, n.Certificate)) {
		return old, false // a node's own word is worth more than its record
	}
	e.Node, e.left = n, !n.reserved && (old.reserved || e.left)
	if old.Certificate.Serial > n.Certificate.Serial && old.Certificate.ValidAt(now) == nil && !retires(n.Certificate, old.Certificate) {
		e.Certificate, e.Signed = old.Certificate, old.Signed
	}
	if len(n.Addrs) == 0 {
		e.Addrs = old.Addrs
	}
	if conn != "" {
		first = e.conn != conn
		e.conn, e.failed, e.refusal = conn, time.Time{}, ""
	}
	return e.Node, first
}

// retires reports whether a was issued after b, for another vote key. A node that is restored from an
// old copy of its folder repeats its serials, and its new volume signs nothing with the lost key.
func retires(a, b ledger.NodeCertificate) bool {
	return a.Operator == b.Operator && a.Vote != b.Vote && a.Issued > b.Issued
}

// seenAt notes the subnet in which a node has said hello.
func (d *directory) seenAt(key ident.PublicKey, source string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if e := d.nodes[key]; e != nil {
		e.source = source
	}
}

// learn adds addresses of a node that may not have been seen yet.
func (d *directory) learn(key ident.PublicKey, addrs []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.at(key)
	for _, a := range addrs {
		if !slices.Contains(e.learned, a) && len(e.learned) < maxAddrs {
			e.learned = append(slices.Clip(e.learned), a)
		}
	}
}

// recall notes addresses that a node claimed in an earlier run. Its next word replaces them.
func (d *directory) recall(key ident.PublicKey, addrs []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.at(key)
	e.Addrs, e.Via = splitClaims(parseAddrs("", addrs))
}

// addrs returns where to try a node: what it says itself, or else said in an earlier run, and what is given.
func (e entry) addrs() []string {
	if e.Seen.IsZero() {
		return slices.Concat(e.listing.Proved, e.Addrs, e.Via, e.listing.Claimed, e.learned)
	}
	return slices.Concat(e.Addrs, e.Via, e.given())
}

// given returns the addresses that are dialled whatever their scope: those proved before, and those configured.
func (e entry) given() []string { return slices.Concat(e.listing.Proved, e.learned) }

// list replaces what the book says, and returns the nodes that have a new proved address.
func (d *directory) list(all []Listing) (moved []ident.PublicKey) {
	d.mu.Lock()
	defer d.mu.Unlock()
	before := d.listed
	d.listed, d.order = make(map[ident.PublicKey]Listing, len(all)), nil
	for _, l := range all {
		l.Proved = WithoutNames(l.Proved)
		d.listed[l.Node], d.order = l, append(d.order, l.Node)
		if slices.ContainsFunc(l.Proved, func(a string) bool { return !slices.Contains(before[l.Node].Proved, a) }) {
			moved = append(moved, l.Node)
		}
	}
	return moved
}

// listedOnly returns the first nodes of the book that have no entry.
func (d *directory) listedOnly(most int) []ident.PublicKey {
	d.mu.Lock()
	defer d.mu.Unlock()
	keys := slices.DeleteFunc(slices.Clone(d.order), func(key ident.PublicKey) bool { return d.nodes[key] != nil })
	return keys[:min(len(keys), most)]
}

// naming returns some relays that say that a node has reserved there.
func (d *directory) naming(key ident.PublicKey) (relays []Node) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, e := range d.nodes {
		if len(relays) < relaysWanted && slices.Contains(e.behind, key) {
			relays = append(relays, e.Node)
		}
	}
	return relays
}

// get returns a copy of what is known of a key. Without an entry, that is what the book says.
func (d *directory) get(key ident.PublicKey) (e entry, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if known := d.nodes[key]; known != nil {
		e, ok = *known, true
	}
	e.listing = d.listed[key]
	return e, ok
}

func (d *directory) fail(key ident.PublicKey, t time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if e := d.nodes[key]; e != nil {
		e.failed = t
	}
}

// seek reports whether a node's record should be looked up at t, and notes that it
// is: not again within a while.
func (d *directory) seek(key ident.PublicKey, t time.Time, while time.Duration) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.nodes[key]
	if e == nil {
		return true
	}
	if !e.sought.IsZero() && t.Sub(e.sought) < while {
		return false
	}
	e.sought = t
	return true
}

// forgetSeek lets the next seek begin at once.
func (d *directory) forgetSeek(key ident.PublicKey) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if e := d.nodes[key]; e != nil {
		e.sought = time.Time{}
	}
}

// keys returns all nodes that are known, in the order of their keys.
func (d *directory) keys() []ident.PublicKey {
	d.mu.Lock()
	defer d.mu.Unlock()
	out := make([]ident.PublicKey, 0, len(d.nodes))
	for key := range d.nodes {
		out = append(out, key)
	}
	slices.SortFunc(out, ident.PublicKey.Compare)
	return out
}

// unwelcome returns the nodes that are not let in any more, and forgets that hellos were
// exchanged with them.
func (d *directory) unwelcome(welcome func(ledger.NodeCertificate) bool) []ident.PublicKey {
	d.mu.Lock()
	defer d.mu.Unlock()
	var out []ident.PublicKey
	for key, e := range d.nodes {
		if !e.Signed.IsZero() && !welcome(e.Certificate) {
			e.conn = ""
			out = append(out, key)
		}
	}
	return out
}
