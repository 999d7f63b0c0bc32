package loss

import (
	"cmp"
	"slices"
)

// This file holds how the versions of one name count. A database in use has a new one at every look.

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

// thinVersions keeps a busy name from filling the tracker. Its first and last versions stay, since an alarm may have to
// name their states. So do its largest, which show a cut that takes several steps.
func (l *Look) thinVersions() {
	if l.Strict {
		return
	}
	for _, versions := range versionsByKind(l.in(missing)) {
		slices.SortFunc(versions, func(a, b *member) int { return cmp.Compare(a.Seen, b.Seen) })
		kept := Shorten(slices.Clone(versions), manyItems, func(m *member) int64 { return m.Size })
		for _, m := range versions {
			if !slices.Contains(kept, m) {
				m.State = dropped
			}
		}
	}
}
