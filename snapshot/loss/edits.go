package loss

// lastEdits replaces each overwritten member by the last content of its name that has outlasted an event and gone too.
// Such content was ordinary work before the harm, and going back beyond it would lose that work. Each is listed once.
func (l *Look) lastEdits(lost []*member) []*member {
	last := map[uint64]*member{}
	for _, m := range l.in(missing, young, routine) {
		isLater := last[m.Name] == nil || m.Seen > last[m.Name].Seen
		if isLater && span(m.Written, m.Seen) >= l.pause() {
			last[m.Name] = m
		}
	}
	var contents []*member
	isListed := map[*member]bool{}
	for _, m := range lost {
		edit := last[m.Name]
		wasEdited := edit != nil && m.Fate == overwritten && edit.Seen > m.Seen
		if wasEdited && !l.Strict {
			m = edit
		}
		if !isListed[m] {
			isListed[m] = true
			contents = append(contents, m)
		}
	}
	return contents
}
