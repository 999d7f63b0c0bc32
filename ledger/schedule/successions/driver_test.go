package successions

import "slices"

// The honest driver, which serves the owner and the members alike. The liar gives it no signature, and interrupts it.

var everyone = []int{0, 1, 2}

// freezeAll returns the freezes of all honest members, or none.
func (w *world) freezeAll(d *mandate) (freezes [][]ballot) {
	for _, m := range w.members {
		if heads, ok := m.freeze(d); ok {
			freezes = append(freezes, heads)
		}
	}
	if len(freezes) < honest {
		return nil
	}
	return freezes
}

// takeTurn lets an honest member end the freeze for its stored mandate, by that mandate or by a renewal.
func (w *world) takeTurn(driver int) {
	d := w.members[driver].stored
	if d == nil {
		return
	}
	if w.weak == ownDriverOnly && d.driver != driver && !w.isStale(d) {
		return
	}
	if w.freezeAll(d) == nil {
		d = w.endorse(driver, d)
	}
	if d != nil {
		w.drive(driver, d, w.now)
	}
}

// drive uses one attempt, at as many heights as it takes. It reports whether it has made a successor final.
func (w *world) drive(writer int, d *mandate, attempt int64) bool {
	var decided int64 // the height up to which the lane is final
	for range len(w.made) + 2 {
		head := w.level(w.laneOf(writer))
		freezes := w.freezeAll(d)
		if freezes == nil {
			return false
		}
		at := head
		if head.Height == decided {
			at = w.addSuccessor(writer, d, freezes).ballot
		}
		e := w.decide(writer, at, attempt)
		if e == nil {
			continue // it tries again, but only a hoarded entry above that height makes that succeed
		}
		if e.successor {
			return true
		}
		decided = e.Height
	}
	return false
}

// level gives all honest members the highest head of a lane, and returns it.
func (w *world) level(lane int) ballot {
	head := slices.MaxFunc(w.members[:], func(a, b *member) int { return int(a.lanes[lane].Height - b.lanes[lane].Height) }).head(lane)
	if head.Height == 0 {
		return head
	}
	for _, m := range w.members {
		m.catchUp(head)
	}
	return head
}

// decide makes an entry final at the height of b: the bound one, or else b. It returns nil if it fails.
func (w *world) decide(writer int, b ballot, attempt int64) *entry {
	w.interrupt()
	reports := w.askReports(writer, b, attempt, everyone)
	if len(reports) < honest {
		return nil
	}
	bound := binding(reports)
	if bound.Defined() {
		b = w.entries[bound].ballot
	}
	b.Attempt = attempt
	w.interrupt()
	if w.propose(writer, b, bound, everyone) < honest {
		return nil
	}
	w.interrupt()
	if w.certify(b, everyone) < honest {
		return nil
	}
	return w.entries[b.Entry]
}
