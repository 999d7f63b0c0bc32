package snapshot

import "encoding/binary"

// MatchState is how far the patterns of a Matcher have come along a path. Equal states match the same
// names below, whatever the paths were. It lists the steps that go on, and then the patterns that have matched.
type MatchState string

// isMatched marks the patterns in a MatchState.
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
	var room [64]byte
	if state := at.appendTo(room[:0]); string(state) != string(from) {
		from = MatchState(state)
	}
	return from, x.decide(at.matched)
}

// Alive reports whether a pattern could still match below.
func (s MatchState) Alive() bool { return s != "" }

func (at position) appendTo(state []byte) []byte {
	for _, id := range at.steps {
		state = binary.LittleEndian.AppendUint32(state, uint32(id))
	}
	for _, i := range at.matched {
		state = binary.LittleEndian.AppendUint32(state, uint32(i)|isMatched)
	}
	return state
}

func (s MatchState) position() position {
	all, steps := make([]int32, 0, len(s)/4), 0
	for ; s != ""; s = s[4:] {
		n := binary.LittleEndian.Uint32([]byte(s[:4]))
		all = append(all, int32(n&^isMatched))
		if n&isMatched == 0 {
			steps++
		}
	}
	return position{steps: all[:steps], matched: all[steps:]}
}
