package loss

import "slices"

// lastEdits replaces each overwritten member by the last content of its name that has outlasted an event and gone too.
// Such content was ordinary work before the harm, and going back beyond it would lose that work.
func (l *Look) lastEdits(lost []*member) []*member {
	last := map[uint64]*member{}
	for _, m := range l.in(missing, young, routine) {
		isLater := last[m.Name] == nil || m.Seen > last[m.Name].Seen
		if isLater && span(m.Written, m.Seen) >= l.pause() {
			last[m.Name] = m
		}
	}
	lost = slices.Clone(lost)
	for i, m := range lost {
		if edit := last[m.Name]; edit != nil && m.Fate == overwritten && edit.Seen > m.Seen && !l.Strict {
			lost[i] = edit
		}
	}
	return lost
}
