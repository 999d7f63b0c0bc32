package p2p

import (
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
)

// This file holds what a host notes in its machine's address book, and what it takes from there.
//
// SPEC: The book holds where a node has proved its key to this machine, and what it has claimed of itself. Proved
// addresses are dialled as given. Claims stay claims.

// Book is an address book that hosts share, also across processes. Networks of one name are told apart by their nodes.
type Book interface {
	// Read returns the listings of the networks that have one of some nodes, those to keep longest first.
	// An empty name stands for any network.
	Read(network string, nodes []ident.PublicKey) []Listing
	// Note adds listings to the network that has one of their nodes, or one of the named nodes.
	Note(network string, named []ident.PublicKey, met []Listing) error
}

// Listing is what a book has of one node. Addresses have no /p2p/ of that node.
type Listing struct {
	Node    ident.PublicKey `cbor:"node"`
	Proved  []string        `cbor:"proved,omitempty"`  // where it has proved its key, the latest first
	Claimed []string        `cbor:"claimed,omitempty"` // by its own last word
	Source  string          `cbor:"source,omitempty"`  // the subnet of its last hello
	Named   bool            `cbor:"named,omitempty"`   // by a configuration, a profile, a kit or a line

	SlowUntil int64 `cbor:"slow,omitempty"` // ms; until when its round trips count as slow
	SlowTrip  int64 `cbor:"trip,omitempty"` // ms; how long they may take until then
}

// Equal reports whether two listings say the same.
func (l Listing) Equal(other Listing) bool {
	isSameNode := l.Node == other.Node && l.Named == other.Named
	isSameLine := l.Source == other.Source && l.SlowUntil == other.SlowUntil && l.SlowTrip == other.SlowTrip
	hasSameAddrs := slices.Equal(l.Proved, other.Proved) && slices.Equal(l.Claimed, other.Claimed)
	return isSameNode && isSameLine && hasSameAddrs
}

// How many nodes of the book are greeted that no configuration names: by a node at its start, and by a
// client whose named nodes do not answer.
const (
	recalledByNode   = 64
	recalledByClient = 16
)

// booking is a host's use of its book.
type booking struct {
	named []ident.PublicKey // fixed before the host listens

	mu    sync.Mutex
	noted map[ident.PublicKey]Listing
}

// openBook reads the book for the first time. The nodes that the configuration names are in the directory by then.
func (h *Host) openBook() {
	h.booking.named = slices.Concat(h.nodes.keys(), h.Config.Nodes)
	if h.isNode() {
		h.booking.named = append(h.booking.named, h.ID())
	}
	h.readBook()
	for _, key := range h.Config.Nodes {
		if e, _ := h.nodes.get(key); len(e.addrs()) > 0 {
			h.nodes.learn(key, nil)
		}
	}
	if h.isNode() {
		h.recallOthers(recalledByNode)
	}
}

// readBook takes over what the book says now, and returns the nodes for which another process has proved a new address.
func (h *Host) readBook() []ident.PublicKey {
	if h.Book == nil {
		return nil
	}
	listed := slices.DeleteFunc(h.Book.Read(h.Network(), h.booking.named), func(l Listing) bool { return l.Node == h.ID() })
	return h.nodes.list(listed)
}

// recallOthers adds nodes of the book to those that are known, and returns them.
func (h *Host) recallOthers(most int) (added []peer.ID) {
	for _, key := range h.nodes.listedOnly(most) {
		if p, err := peerOf(key); err == nil {
			h.nodes.learn(key, nil)
			added = append(added, p)
		}
	}
	return added
}

// Listings returns what this host has to add to a book: the nodes that have said hello, and itself if it is one.
func (h *Host) Listings() (all []Listing) {
	if h.isNode() {
		own := WithoutNames(h.OwnWays())
		direct, _ := splitClaims(parseAddrs("", own))
		all = append(all, Listing{Node: h.ID(), Proved: direct, Named: true})
	}
	for _, n := range h.Known() {
		if n.Seen.IsZero() || !h.welcome(n.Certificate) {
			continue
		}
		l := Listing{Node: n.Certificate.Node, Source: n.Source, Named: slices.Contains(h.booking.named, n.Certificate.Node)}
		l.SlowUntil, l.SlowTrip = h.slowNote(l.Node)
		if n.Proved != "" {
			l.Proved = []string{n.Proved}
		}
		direct := bestFirst(parseAddrs("", n.Addrs))
		l.Claimed = slices.Concat(formatAddrs(direct[:min(len(direct), directInLine)]), n.Via)
		all = append(all, l)
	}
	return all
}

// noteInBook writes what has changed since the last time, and reports whether there was any. Two processes that
// see a node differently thus do not overwrite each other again and again.
func (h *Host) noteInBook() bool {
	if h.Book == nil {
		return false
	}
	h.booking.mu.Lock()
	defer h.booking.mu.Unlock()
	all := h.Listings()
	fresh := slices.DeleteFunc(slices.Clone(all), func(l Listing) bool { return l.Equal(h.booking.noted[l.Node]) })
	if len(fresh) == 0 {
		return false
	}
	if err := h.Book.Note(h.Network(), h.booking.named, fresh); err != nil {
		h.Log.Warn("cannot save the addresses of nodes", "error", err)
		return true
	}
	h.booking.noted = make(map[ident.PublicKey]Listing, len(all))
	for _, l := range all {
		h.booking.noted[l.Node] = l
	}
	return true
}

// keepBook exchanges news with the book until the host closes. A peer that keeps changing its word causes one write a minute.
func (h *Host) keepBook() {
	var wrote attempt
	for bg.Sleep(h.alive, h.timing.look()) {
		if now := time.Now(); !now.Before(wrote.next) && h.noteInBook() {
			wrote = wrote.after(now, h.timing)
		}
		for _, key := range h.readBook() {
			_, known := h.nodes.get(key)
			isWanted := known || h.isNode() || len(h.Greeted()) == 0 // a client's own nodes may all have been replaced
			if p, err := peerOf(key); err == nil && isWanted && !h.admitted(p) {
				h.approach(p)
			}
		}
	}
}

// turnToBook greets other nodes of the book if none has answered when the first round is over, or has taken a while.
func (h *Host) turnToBook(over <-chan struct{}, result chan<- error) {
	patience := time.NewTimer(h.timing.reach / 4)
	defer patience.Stop()
	select {
	case <-over:
	case <-patience.C:
	}
	if h.alive.Err() == nil && len(h.Greeted()) == 0 {
		h.round(h.recallOthers(recalledByClient), map[peer.ID]attempt{}, result)
	}
}
