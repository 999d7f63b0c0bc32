package branch

import (
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// ErrUnknown says that an ID names no branch, or several.
var ErrUnknown = errors.New("not the ID of one branch")

// Fork is the branches of a vault, of which a reader has chosen one. The zero value leaves nothing out.
type Fork struct {
	All    []Branch // the main one first
	Chosen int

	lanes  map[ident.PublicKey]lane
	byID   map[ident.CID]*Entry
	inTime []*Entry           // oldest first
	owners map[ident.CID]int  // indexes into All
	taken  map[ident.CID]bool // the entries of the chosen branch
}

// Take chooses a branch by its index.
func (f Fork) Take(i int) Fork {
	if len(f.All) == 0 {
		return f
	}
	f.Chosen, f.taken = i, map[ident.CID]bool{}
	for key := range f.lanes {
		for e := range f.line(f.All[i].Chain, key, f.All[i].tops[key]) {
			f.taken[e.CID()] = true
		}
	}
	return f
}

// Named chooses a branch by the start of the ID of any of its own entries. An empty one changes nothing.
func (f Fork) Named(ref string) (Fork, error) {
	if ref == "" {
		return f, nil
	}
	var found []int
	for i, b := range f.All {
		if slices.ContainsFunc(b.Own, func(e *Entry) bool { return strings.HasPrefix(e.CID().Hex(), strings.ToLower(ref)) }) {
			found = append(found, i)
		}
	}
	if len(found) != 1 {
		return f, fmt.Errorf("%.64q: %w", ref, ErrUnknown)
	}
	return f.Take(found[0]), nil
}

// IsOpen reports whether the owner has yet to choose between branches.
func (f Fork) IsOpen() bool {
	return slices.ContainsFunc(f.All, func(b Branch) bool { return b.Open })
}

// Has reports whether the chosen branch has an entry.
func (f Fork) Has(entry ident.CID) bool { return f.taken[entry] }

// Elsewhere returns the name of the branch of an entry that the chosen one lacks. It is zero for any other.
func (f Fork) Elsewhere(entry ident.CID) ident.CID {
	if i, known := f.owners[entry]; known && !f.taken[entry] {
		return f.All[i].Newest().CID()
	}
	return ident.CID{}
}

// WasElsewhere reports whether the vault was in another branch at a time. Deletions name no entry, so this places them.
//
// SPEC: A release belongs to the branches that have the last entry which was certified before its request.
func (f Fork) WasElsewhere(at time.Time) bool {
	n := sort.Search(len(f.inTime), func(i int) bool { return f.inTime[i].Time.After(at) })
	return n > 0 && f.Elsewhere(f.inTime[n-1].CID()).Defined()
}

// Later returns the snapshots and commits of other branches after which the chosen one has none of their source.
func (f Fork) Later() (later []*Entry) {
	type source struct {
		lane ident.PublicKey
		id   [16]byte
	}
	followed := map[source]bool{}
	for _, e := range slices.Backward(f.inTime) {
		switch of := (source{e.Lane, e.Source}); {
		case e.Kind != ledger.KindSnapshot:
		case f.taken[e.CID()]:
			followed[of] = true
		case !followed[of]:
			later = append(later, e)
		}
	}
	return later
}
