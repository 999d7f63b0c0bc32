package seats

import (
	"cmp"
	"errors"
	"slices"
)

// ErrDiverged says that two parts of a store have each gone on without the other.
var ErrDiverged = errors.New("have diverged: each has gone on without the other, and they cannot be joined")

// DivergesFrom reports whether neither of two layouts of a store follows from the other. Both lists only grow.
//
// SPEC: Folders whose histories have diverged are refused, and named.
func (l Layout) DivergesFrom(other Layout) bool {
	return l.Store == other.Store && (forks(l.Losses, other.Losses) || forks(l.Replaced, other.Replaced))
}

// isLaterThan counts replacements before generations. A replaced disk that is read elsewhere can gain generations there,
// as when its seats get other ports.
func (l Layout) isLaterThan(other Layout) bool {
	return cmp.Or(cmp.Compare(len(l.Replaced), len(other.Replaced)), cmp.Compare(l.Generation, other.Generation)) > 0
}

func forks(a, b []string) bool {
	n := min(len(a), len(b))
	return !slices.Equal(a[:n], b[:n])
}
