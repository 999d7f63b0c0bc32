package snapshot

import "encoding/binary"

// MatchState is how far the patterns of a Matcher have come along a path. Equal states match the same
// names below, whatever the paths were. It lists the steps that go on, and then the patterns that have matched.
type MatchState string

// isMatched marks the patterns in a MatchState. No step begins with that bit.
const isMatched = 1 << 31

// Start returns the state at the root.
func (m *Matcher) Start() MatchState { return MatchState(m.indexed().start().appendTo(nil)) }

// Step goes from a folder to a name in it. Meant is what Match says of that path, and Unmatched
// takes note in the same way.
func (m *Matcher) Step(from MatchState, name string) (next MatchState, meant bool) {
	x := m.indexed()
	folded := name
	if x.folds {
		folded = lower(name)
	}
	at := x.follow(from.position(), name, folded)
	var room [128]byte
	if state := at.appendTo(room[:0]); string(state) != string(from) {
		from = MatchState(state)
	}
	return from, x.decide(at.matched)
}

// Alive reports whether a pattern could still match below.
func (s MatchState) Alive() bool { return s != "" }

func (at position) appendTo(state []byte) []byte {
	for _, s := range at.steps {
		state = binary.BigEndian.AppendUint64(state, uint64(s))
	}
	for _, i := range at.matched {
		state = binary.BigEndian.AppendUint32(state, uint32(i)|isMatched)
	}
	return state
}

func (s MatchState) position() position {
	at := position{steps: make([]step, 0, len(s)/8)}
	for s != "" {
		if n := binary.BigEndian.Uint32([]byte(s[:4])); n&isMatched != 0 {
			at.matched = append(at.matched, int32(n&^isMatched))
			s = s[4:]
			continue
		}
		at.steps = append(at.steps, step(binary.BigEndian.Uint64([]byte(s[:8]))))
		s = s[8:]
	}
	return at
}
