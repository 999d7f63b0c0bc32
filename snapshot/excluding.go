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
	each := func(patterns []string, read func(string) string) (out []string) {
		for _, p := range patterns {
			out = append(out, read(p))
		}
		return out
	}
	exact, folded = each(exact, Typed), each(folded, Typed)
	if _, err := NewMatcher(exact, folded); err != nil {
		return nil, err // with the pattern as it was typed
	}
	fromHere := func(p string) string { return PatternFrom(dir, p) }
	return NewMatcher(each(exact, fromHere), each(folded, fromHere))
}
