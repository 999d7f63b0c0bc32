package successions

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Of four members the last lies, so two honest ones make a quorum with it. Time is counted in attempts.
const (
	honest     = 3
	withLiar   = 2
	turnLength = 4
	rotation   = turnLength * (honest + 1)
	day        = 4 * rotation
)

// A writer is a member that drives, from 0 on, or one of these.
const (
	liar = honest + iota
	owner
	device
)

const (
	ownerLane = iota
	deviceLane
	secondLane // only with the weakness of that name
	lanes
)

// weakness is a rule that is left out, or another one in its place.
type weakness string

const (
	sound          weakness = ""
	hasSecondLane  weakness = "members have a lane of their own"
	acksFrozen     weakness = "a frozen member acks backups"
	followsCharter weakness = "an entry may follow a successor"
	needsNoMandate weakness = "a freeze needs no mandate"
	neverStale     weakness = "a mandate does not age"
	freeAttempts   weakness = "a driver chooses its attempts"
	noRenewal      weakness = "a stale mandate justifies nothing"
	ownDriverOnly  weakness = "only its own driver finishes a mandate"
)

// mandate is a successor that members have endorsed, unless it is forged.
type mandate struct {
	created int64
	driver  int
	forged  bool
}

// entry is what stands in a lane. A successor without a mandate is the owner's.
type entry struct {
	ballot    // without an attempt
	writer    int
	successor bool
	mandate   *mandate
	starts    []ledger.LaneStart
}

// ballot is an entry at a place. The zero value is none.
type ballot struct {
	lane int
	ledger.Ballot
}

// member is the memory of an honest member under one charter.
type member struct {
	world  *world
	lanes  [lanes]ledger.LaneState
	frozen bool
	stored *mandate
}

func (m *member) head(lane int) ballot {
	s := m.lanes[lane]
	return ballot{lane, ledger.Ballot{Height: s.Height, Attempt: s.Attempt, Entry: s.Entry, Prev: s.Prev}}
}

// honours reports whether a member freezes and votes for a mandate.
func (m *member) honours(d *mandate) bool {
	w := m.world
	if d.forged {
		return w.weak == needsNoMandate
	}
	return d == m.stored || !w.isStale(d) || w.weak == neverStale
}

// freezeFor freezes a member, and keeps the newest mandate. Nil stands for the owner's wish.
func (m *member) freezeFor(d *mandate) {
	m.world.checkFreeze(d)
	m.frozen = true
	if d == nil {
		return
	}
	if m.stored == nil || d.created > m.stored.created {
		m.stored = d
	}
}

// freeze returns the member's heads, unless it refuses.
func (m *member) freeze(d *mandate) ([]ballot, bool) {
	if d != nil && !m.honours(d) {
		return nil, false
	}
	m.freezeFor(d)
	return []ballot{m.head(ownerLane), m.head(deviceLane)}, true
}

// listens reports whether a member promises a writer anything at an attempt.
func (m *member) listens(writer int, attempt int64) bool {
	w := m.world
	if attempt > w.now {
		return false
	}
	return writer >= owner || attempt == w.latestTurn(writer) || w.weak == freeAttempts
}

// report returns the certificate that a member holds at a height, if it promises to sign nothing below the attempt.
func (m *member) report(writer, lane int, height, attempt int64) (ballot, bool) {
	drives := writer < owner
	if drives && m.stored == nil {
		return ballot{}, false
	}
	next, err := m.lanes[lane].Report(height, attempt)
	if err != nil || !m.listens(writer, attempt) {
		return ballot{}, false
	}
	m.lanes[lane] = next
	if next.Height != height {
		return ballot{}, true
	}
	return m.head(lane), true
}

// allows holds what a member checks of an entry besides its place.
func (m *member) allows(writer int, e *entry, bound bool) bool {
	w := m.world
	below := w.entries[e.Prev]
	followsSuccessor := below != nil && below.successor
	switch {
	case followsSuccessor && w.weak != followsCharter:
		return false
	case bound:
		return e.lane != deviceLane || !m.frozen
	case writer != e.writer:
		return false
	case e.mandate != nil:
		return m.honours(e.mandate)
	}
	return e.successor || !m.frozen
}

func (m *member) vote(writer int, b ballot, bound ident.CID) bool {
	w, e := m.world, m.world.entries[b.Entry]
	if !m.listens(writer, b.Attempt) || !m.allows(writer, e, bound == b.Entry) {
		return false
	}
	next, err := m.lanes[b.lane].Vote(b.Ballot, bound, slices.Contains(w.final, b.Prev))
	if err != nil {
		return false
	}
	m.lanes[b.lane] = next
	if e.successor {
		m.freezeFor(e.mandate)
	}
	return true
}

// take keeps a certificate by one of the lane's rules.
func (m *member) take(c ballot, rule func(ledger.LaneState, ledger.Ballot) (ledger.LaneState, error)) bool {
	next, err := rule(m.lanes[c.lane], c.Ballot)
	if err != nil {
		return false
	}
	m.lanes[c.lane] = next
	if e := m.world.entries[c.Entry]; e.successor {
		m.freezeFor(e.mandate)
	}
	return true
}

func (m *member) ack(c ballot) bool {
	barred := m.frozen && c.lane == deviceLane && m.world.weak != acksFrozen
	return !barred && m.take(c, ledger.LaneState.Certify)
}

// catchUp adopts a certificate after those below it.
func (m *member) catchUp(c ballot) {
	var below []ballot
	for id := c.Prev; id.Defined(); id = m.world.entries[id].Prev {
		below = append(below, m.world.certificateOf(id))
	}
	for _, b := range slices.Backward(below) {
		m.take(b, ledger.LaneState.AdoptFinal)
	}
	m.take(c, ledger.LaneState.Adopt)
}
