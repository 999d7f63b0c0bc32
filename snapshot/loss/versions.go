package loss

import (
	"cmp"
	"slices"
)

// This file holds how the versions of one name count. A database in use has a new one at every look.

// wavering is by what part the size of a whole dump may differ from night to night.
const wavering = 50

// kindOfVersion is equal for the versions that count as one item together.
type kindOfVersion struct {
	name      uint64
	fate      fate
	hadRested bool // for longer than losses add up, so its end was no repetition
}

func (m *member) kindOfVersion() kindOfVersion {
	return kindOfVersion{m.Name, m.Fate, m.age() >= window}
}

// count returns how many items some members that have gone are.
//
// SPEC: Except at a trustee, versions of a name that went in the same way count as one item, unless one had lasted for four days.
func (l *Look) count(gone []*member) int {
	if l.Strict {
		return len(gone)
	}
	return len(versionsByKind(gone))
}

func versionsByKind(gone []*member) map[kindOfVersion][]*member {
	kinds := map[kindOfVersion][]*member{}
	for _, m := range gone {
		kinds[m.kindOfVersion()] = append(kinds[m.kindOfVersion()], m)
	}
	return kinds
}

// lastWhole leaves one of the cut versions of each name. Going back further would lose the work since then.
//
// SPEC: Of a name that was cut, that is the last version that lacks at most a fiftieth of its largest size.
func (l *Look) lastWhole(lost []*member) []*member {
	if l.Strict {
		return lost
	}
	cuts := where(lost, func(m *member) bool { return m.Fate == cut })
	largest, last := map[uint64]int64{}, map[uint64]*member{}
	for _, m := range cuts {
		largest[m.Name] = max(largest[m.Name], m.Size)
	}
	for _, m := range cuts {
		isWhole := largest[m.Name]-m.Size <= largest[m.Name]/wavering
		isLater := last[m.Name] == nil || m.Seen > last[m.Name].Seen
		if isWhole && isLater {
			last[m.Name] = m
		}
	}
	return where(lost, func(m *member) bool { return m.Fate != cut || m == last[m.Name] })
}

// thinVersions keeps a busy name from filling the tracker. It drops the versions that the next one lacks least of, so
// each step of a cut stays known. The first and the last stay too.
func (l *Look) thinVersions() {
	if l.Strict {
		return
	}
	for _, versions := range versionsByKind(l.in(missing)) {
		slices.SortFunc(versions, func(a, b *member) int { return cmp.Compare(a.Seen, b.Seen) })
		for len(versions) > manyItems {
			i := leastMissed(versions)
			versions[i].State = dropped
			versions = slices.Delete(versions, i, i+1)
		}
	}
}

func leastMissed(versions []*member) int {
	growth := func(i int) float64 { return float64(versions[i+1].Size+1) / float64(versions[i].Size+1) }
	best := 1
	for i := 2; i < len(versions)-1; i++ {
		if growth(i) > growth(best) {
			best = i
		}
	}
	return best
}
