package successions

import (
	"slices"

	"holdfast/internal/ident"
)

// The adversary has the owner's key, the device's key, the lying member and the network. It hoards all that is signed.
// Honest drivers whose messages are lost do nothing that it cannot do in their turns.

func pick[T any](w *world, list []T) (none T) {
	if len(list) == 0 {
		return none
	}
	return list[w.random.IntN(len(list))]
}

// some returns the members that a message reaches: mostly enough for a quorum.
func (w *world) some() []int { return w.random.Perm(honest)[:pick(w, []int{0, 1, 2, 2, 2, 3, 3})] }

// meddle takes one step at random. Only writers take part.
func (w *world) meddle(writers []int) {
	writer := pick(w, writers)
	switch w.random.IntN(12) {
	case 0:
		w.now += pick(w, []int64{1, turnLength, rotation, day})
	case 1:
		w.wanted = !w.wanted
	case 2:
		if writer < owner {
			w.endorse(writer, pick(w, w.mandates))
		}
	case 3:
		w.askFreezes(writer)
	case 4:
		w.showCertificate()
	case 5:
		if c := pick(w, w.certs); c.Height > 0 {
			w.certify(c, w.some())
		}
	default:
		w.tryEntry(writer)
	}
}

// someMandate returns any mandate, or a forged one.
func (w *world) someMandate() *mandate {
	if len(w.mandates) == 0 || w.random.IntN(8) == 0 {
		return &mandate{created: w.now, driver: liar, forged: true}
	}
	return pick(w, w.mandates)
}

func (w *world) askFreezes(writer int) {
	if writer == device {
		return
	}
	var d *mandate
	if writer != owner {
		d = w.someMandate()
	}
	for _, i := range w.some() {
		if heads, ok := w.members[i].freeze(d); ok {
			w.freezes[i] = append(w.freezes[i], heads)
		}
	}
}

func (w *world) showCertificate() {
	if c := pick(w, w.certs); c.Height > 0 {
		pick(w, w.members[:]).catchUp(c)
	}
}

// someEntry returns a new entry of a writer, or one that exists; nil if it can make none.
func (w *world) someEntry(writer int) *entry {
	lane := w.laneOf(writer)
	if e := pick(w, w.made); e != nil && e.lane == lane && w.random.IntN(2) == 0 {
		return e
	}
	enrols := writer == owner && w.random.IntN(2) == 0
	if writer == device || enrols {
		return w.add(entry{ballot: ballot{lane: lane}, writer: writer}, pick(w, w.members[:]).head(lane))
	}
	freezes := [][]ballot{{pick(w, append(w.certs[:len(w.certs):len(w.certs)], ballot{}))}} // the liar's
	for _, i := range w.random.Perm(honest)[:withLiar] {
		if len(w.freezes[i]) == 0 {
			return nil
		}
		freezes = append(freezes, pick(w, w.freezes[i]))
	}
	if writer == owner {
		return w.addSuccessor(writer, nil, freezes)
	}
	return w.addSuccessor(writer, w.someMandate(), freezes)
}

// tryEntry runs one attempt, of which each message reaches only some members.
func (w *world) tryEntry(writer int) {
	e := w.someEntry(writer)
	if e == nil {
		return
	}
	attempt := pick(w, []int64{0, 0, w.now})
	if writer < owner {
		attempt = pick(w, []int64{w.latestTurn(writer), w.latestTurn(writer), w.latestTurn(writer) - rotation, w.now, 0})
	}
	var bound ident.CID
	if attempt > 0 {
		reports := w.askReports(writer, e.ballot, attempt, w.some())
		if len(reports) < withLiar {
			return
		}
		lie := pick(w, w.certs)
		if lie.lane == e.lane && lie.Height == e.Height && lie.Attempt < attempt {
			reports = append(reports, lie)
		}
		bound = binding(reports)
	}
	if bound.Defined() {
		e = w.entries[bound]
	}
	b := e.ballot
	b.Attempt = attempt
	w.propose(writer, b, bound, w.some())
	if slices.Contains(w.certs, b) {
		w.certify(b, w.some())
	}
}

func (w *world) askReports(writer int, at ballot, attempt int64, asked []int) (reports []ballot) {
	for _, i := range asked {
		if c, ok := w.members[i].report(writer, at.lane, at.Height, attempt); ok {
			reports = append(reports, c)
		}
	}
	return reports
}

// binding returns the entry of the certificate with the highest attempt, if there is one.
func binding(reports []ballot) ident.CID {
	var highest ballot
	for _, c := range reports {
		higher := highest.Height == 0 || c.Attempt > highest.Attempt
		if c.Height > 0 && higher {
			highest = c
		}
	}
	return highest.Entry
}

// interrupt is what the lying member does between two messages of an honest writer. Time passes meanwhile, within the turn.
func (w *world) interrupt() {
	if (w.now+1)%turnLength != 0 {
		w.now++
	}
	w.showCertificate()
	m := pick(w, w.members[:])
	for _, attempt := range []int64{w.latestTurn(liar), w.now} {
		lane := w.laneOf(liar)
		m.report(liar, lane, m.lanes[lane].Height, attempt)
		m.report(liar, lane, m.lanes[lane].Height+1, attempt)
	}
}
