package schedule

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// Two entries that take turns over four attempts, while the writer builds on each: the final one
// stays, and every member can catch up with what was built.
func TestForgedRivals(t *testing.T) { hold(t, forgeRivals) }

// forgeRivals plays one schedule of the shape of the attack in the package comment. All members
// are asked for reports and votes, and chance decides which of them see a certificate.
func forgeRivals(v vault, random *rand.Rand) *world {
	w := newWorld(v, random)
	var rivals, children [2]int
	for i := range rivals {
		rivals[i] = w.add(entry{height: 1})
		children[i] = w.add(entry{height: 2, prev: rivals[i]})
	}
	for attempt := range int64(4) {
		i := random.IntN(2)
		s := subject{place{height: 1, attempt: attempt}, rivals[i]}
		w.canvass(s)
		for _, m := range w.honest {
			if w.certified(s) && random.IntN(2) == 0 {
				w.show(m, s, true)
			}
			if len(w.certs) > 0 && random.IntN(4) == 0 {
				w.show(m, w.certs[random.IntN(len(w.certs))], false)
			}
		}
		w.canvass(subject{place{height: 2}, children[i]})
	}
	for _, child := range children {
		w.handOver(subject{place{height: 2}, child})
	}
	return w
}

// canvass asks all honest members for their reports, and then for their votes.
func (w *world) canvass(s subject) {
	if s.attempt > 0 {
		for _, m := range w.honest {
			w.question(m, s.place)
		}
	}
	for _, m := range w.honest {
		w.ask(m, s)
	}
}

// handOver notes when a member cannot adopt a certified entry together with the first certificate
// of the entry below. The later ones may be lost with the members that had them.
func (w *world) handOver(child subject) {
	if !w.certified(child) {
		return
	}
	first := slices.IndexFunc(w.certs, func(c subject) bool { return c.entry == w.entries[child.entry].prev })
	for member, m := range w.minds {
		_ = m.take(w.facts, w.certs[first], false) // a member that is further refuses it
		if err := m.take(w.facts, child, false); err != nil {
			w.breach("member %d cannot catch up with entry %d: %v", member, child.entry, err)
		}
	}
}

// isFollowed says whether a certified entry of the same charter follows this one.
func (f *facts) isFollowed(s subject) bool {
	return slices.ContainsFunc(f.certs, func(c subject) bool {
		return c.charter == s.charter && f.entries[c.entry].prev == s.entry
	})
}

// hasAcked says whether a member has acked an entry at any attempt.
func (f *facts) hasAcked(member, id int) bool {
	return slices.ContainsFunc(f.certs, func(c subject) bool { return c.entry == id && f.acks[c].has(member) })
}
