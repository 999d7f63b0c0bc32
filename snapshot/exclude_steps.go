package snapshot

// MatchState is how far the patterns of a Matcher have come along a path. Equal states match the same
// names below, whatever the paths were. It has a byte for each element of each pattern, and for its end.
type MatchState string

// Start returns the state at the root.
func (m *Matcher) Start() MatchState {
	var out []byte
	for i := range m.patterns {
		at := make([]byte, len(m.patterns[i].elements)+1)
		at[0] = 1
		m.patterns[i].passStars(at)
		out = append(out, at...)
	}
	return MatchState(out)
}

// Step goes from a folder to a name in it. Meant is what Match says of that path, and Unmatched
// takes note in the same way.
func (m *Matcher) Step(from MatchState, name string) (next MatchState, meant bool) {
	out := make([]byte, len(from))
	start := 0
	for i := range m.patterns {
		p := &m.patterns[i]
		end := start + len(p.elements) + 1
		if p.step(from[start:end], out[start:end], name); out[end-1] == 1 {
			if (meant || !p.negated) && !p.used.Load() {
				p.used.Store(true)
			}
			meant = !p.negated
		}
		start = end
	}
	if string(out) == string(from) {
		return from, meant
	}
	return MatchState(out), meant
}

// Alive reports whether a pattern could still match below.
func (s MatchState) Alive() bool {
	for i := range len(s) {
		if s[i] == 1 {
			return true
		}
	}
	return false
}

func (p *pattern) step(from MatchState, to []byte, name string) {
	if p.fold {
		name = lower(name)
	}
	last := len(p.elements)
	if to[last] = from[last]; to[last] == 1 {
		return
	}
	if !p.anchored {
		to[0] = 1
	}
	for i, e := range p.elements {
		switch {
		case from[i] == 0:
		case e == "**":
			to[i] = 1
		case p.matches(e, name):
			to[i+1] = 1
		}
	}
	if p.passStars(to); to[last] == 1 {
		clear(to[:last])
	}
}

func (p *pattern) passStars(at []byte) {
	for i, e := range p.elements {
		if at[i] == 1 && e == "**" {
			at[i+1] = 1
		}
	}
}
