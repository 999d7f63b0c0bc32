package snapshot

import "os"

// Excluding compiles a backup's patterns as they are typed on this machine, in the current folder.
// Those in folded ignore case.
func Excluding(exact, folded []string) (*Matcher, error) {
	dir, err := os.Getwd()
	if err != nil {
		dir = "/"
	}
	return ExcludingFrom(dir, exact, folded)
}

// ExcludingFrom is Excluding in another folder, whose path is absolute.
func ExcludingFrom(dir string, exact, folded []string) (*Matcher, error) {
	m := &Matcher{patterns: make([]pattern, 0, len(exact)+len(folded))}
	for _, p := range exact {
		if err := m.addFrom(dir, p, false); err != nil {
			return nil, err
		}
	}
	for _, p := range folded {
		if err := m.addFrom(dir, p, true); err != nil {
			return nil, err
		}
	}
	return m, nil
}

// addFrom adds a pattern that was typed in a folder. An error names it as it was typed.
func (m *Matcher) addFrom(dir, pattern string, fold bool) error {
	typed := Typed(pattern)
	whole := PatternFrom(dir, typed)
	if whole != typed {
		if _, err := parsePattern(typed, fold); err != nil {
			return err
		}
	}
	return m.add(whole, fold)
}
