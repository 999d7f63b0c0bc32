package successions

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// The properties of one succession.
const (
	oneSuccessor  = "no two successors are final"
	nothingLost   = "no final entry is omitted"
	onlyIfWanted  = "members freeze only for what a quorum has wanted within a day"
	nextTurnEnds  = "the next honest turn ends a freeze of all"
	freezeEnds    = "a rotation of turns ends every freeze for a mandate"
	ownerFinishes = "the owner's attempt at the present time succeeds"
)

// world is one charter with its members, and all that has been signed under it.
type world struct {
	random  *rand.Rand
	weak    weakness
	now     int64
	members [honest]*member

	entries  map[ident.CID]*entry
	made     []*entry
	mandates []*mandate
	freezes  [honest][][]ballot
	votes    map[ballot][honest]bool
	acks     map[ballot][honest]bool
	certs    []ballot
	final    []ident.CID

	wanted   bool  // the honest operators want a step now
	endorsed int64 // when a quorum last endorsed one
	broken   string
}

func newWorld(random *rand.Rand, weak weakness) *world {
	w := &world{
		random: random, weak: weak, now: 2 * day,
		entries: map[ident.CID]*entry{}, votes: map[ballot][honest]bool{}, acks: map[ballot][honest]bool{},
	}
	for i := range w.members {
		w.members[i] = &member{world: w}
	}
	return w
}

func (w *world) require(holds bool, property string) {
	if !holds && w.broken == "" {
		w.broken = property
	}
}

func (w *world) isStale(d *mandate) bool { return w.now-d.created >= day }

// latestTurn returns the start of a driver's latest turn.
func (w *world) latestTurn(driver int) int64 {
	return w.now - (w.now-int64(driver)*turnLength)%rotation
}

// endorse returns a mandate if the operators want a step, or a stale mandate justifies a renewal.
func (w *world) endorse(driver int, shown *mandate) *mandate {
	renews := shown != nil && !shown.forged && w.isStale(shown) && w.weak != noRenewal
	if !w.wanted && !renews {
		return nil
	}
	d := &mandate{created: w.now, driver: driver}
	w.endorsed = w.now
	w.mandates = append(w.mandates, d)
	return d
}

// checkFreeze judges the first freeze for a mandate. Later ones may belong to finishing it.
func (w *world) checkFreeze(d *mandate) {
	first := !slices.ContainsFunc(w.members[:], func(m *member) bool { return m.stored != nil })
	if d != nil && first {
		w.require(w.now-w.endorsed < day, onlyIfWanted)
	}
}

func (w *world) add(e entry, below ballot) *entry {
	e.Height, e.Prev = below.Height+1, below.Entry
	e.Entry = ident.SumDagCBOR(fmt.Append(nil, len(w.made)))
	w.entries[e.Entry] = &e
	w.made = append(w.made, &e)
	return &e
}

func laneKey(lane int) ident.PublicKey { return ident.PublicKey{byte(lane + 1)} }

// addSuccessor makes the entry of a successor from the freezes of a quorum.
func (w *world) addSuccessor(writer int, d *mandate, freezes [][]ballot) *entry {
	var named ledger.Freeze
	for _, h := range slices.Concat(freezes...) {
		if h.Height > 0 {
			named.Lanes = append(named.Lanes, ledger.LaneStart{Lane: laneKey(h.lane), Height: h.Height, Entry: h.Entry, Attempt: h.Attempt})
		}
	}
	e := entry{writer: writer, successor: true, mandate: d, starts: ledger.Starts([]ledger.Freeze{named})}
	e.lane = w.laneOf(writer)
	return w.add(e, w.start(&e, e.lane))
}

func (w *world) laneOf(writer int) int {
	switch {
	case writer == device:
		return deviceLane
	case writer < owner && w.weak == hasSecondLane:
		return secondLane
	}
	return ownerLane
}

// start returns the highest entry of a lane in a successor's freezes.
func (w *world) start(successor *entry, lane int) ballot {
	for _, s := range successor.starts {
		if s.Lane == laneKey(lane) {
			return w.entries[s.Entry].ballot
		}
	}
	return ballot{}
}

func (w *world) certificateOf(id ident.CID) (highest ballot) {
	for _, c := range w.certs {
		if c.Entry == id && c.Attempt >= highest.Attempt {
			highest = c
		}
	}
	return highest
}

// sign notes a signature, and returns how many honest members have given one.
func sign(all map[ballot][honest]bool, b ballot, member int) (count int) {
	signers := all[b]
	signers[member] = true
	all[b] = signers
	for _, signed := range signers {
		if signed {
			count++
		}
	}
	return count
}

// propose asks some members for votes, and reports whether the liar can complete a certificate.
func (w *world) propose(writer int, b ballot, bound ident.CID, asked []int) (votes int) {
	for _, i := range asked {
		if !w.members[i].vote(writer, b, bound) {
			continue
		}
		votes++
		if sign(w.votes, b, i) >= withLiar && !slices.Contains(w.certs, b) {
			w.certs = append(w.certs, b)
		}
	}
	return votes
}

// certify asks some members for acks, and returns how many gave one.
func (w *world) certify(c ballot, asked []int) (acks int) {
	for _, i := range asked {
		if !w.members[i].ack(c) {
			continue
		}
		acks++
		if sign(w.acks, c, i) >= withLiar && !slices.Contains(w.final, c.Entry) {
			w.final = append(w.final, c.Entry)
			w.checkFinal()
		}
	}
	return acks
}

// successor returns the first successor that became final, or nil.
func (w *world) successor() *entry {
	for _, id := range w.final {
		if w.entries[id].successor {
			return w.entries[id]
		}
	}
	return nil
}

func (w *world) checkFinal() {
	next := w.successor()
	if next == nil {
		return
	}
	for _, id := range w.final {
		e := w.entries[id]
		if e.successor {
			w.require(e == next, oneSuccessor)
			continue
		}
		kept := w.start(next, e.lane)
		for kept.Height > e.Height {
			kept = w.entries[kept.Prev].ballot
		}
		w.require(kept.Entry == id, nothingLost)
	}
}
