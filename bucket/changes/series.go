package changes

import (
	"holdfast/bucket"
	"holdfast/bucket/table"
)

// series holds the rule of what is undone. It takes the edits of one Subject in their order.
//
// SPEC: The last unbroken series of chosen changes is undone, unless another change has followed it.
type series struct {
	subject bucket.Subject
	before  map[string]table.Row // the rows that the last series has changed, as they were; nil if no change was chosen
	held    map[fingerprint]bool // every value that those rows had in it
	last    Stamp                // of its last change
	broken  bool                 // another change has followed it
	other   *Stamp               // the last change that has followed any chosen one
}

func (s *series) add(e edit, chosen bool) {
	// SPEC: A rewind that gives rows only values which they had in the series, access aside, does not break it.
	retraces := e.Author.ID == table.ByRewind && s.held[e.after]
	// SPEC: The expiry of older versions joins the series that it follows.
	joins := e.tidies && s.before != nil && !s.broken
	switch {
	case chosen || joins:
		s.extend(e)
	case s.before != nil && !retraces:
		s.broken = true
		s.other = &e.Stamp
	}
}

func (s *series) extend(e edit) {
	if s.before == nil || s.broken {
		s.before = map[string]table.Row{}
		s.held = map[fingerprint]bool{}
		s.broken = false
	}
	if _, known := s.before[string(e.key)]; !known {
		s.before[string(e.key)] = e.before
		s.held[fingerprintOf(e.key, e.before)] = true
	}
	s.held[e.after] = true
	s.last = e.Stamp
}
