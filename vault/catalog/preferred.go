package catalog

import (
	"slices"

	"holdfast/internal/errkind"
)

// This file holds the rule of which version of a snapshot a recovery takes.

// Preferred leaves out the replacements that do not count yet. Members cannot check that a replacement has the
// files of its original, so only the deletion of that, which the vault's rules protect, makes the change.
// A false claim of origin hides only the claimant, or a rewrite by the same device.
//
// SPEC: Until the deletion of a snapshot has passed, it is preferred to its replacements
func Preferred(all []Snapshot) []Snapshot {
	if !slices.ContainsFunc(all, func(s Snapshot) bool { return s.Info.Carried != nil }) {
		return all
	}
	byID := map[string]Snapshot{}
	for _, s := range all {
		byID[s.ID()] = s
	}
	all = slices.DeleteFunc(slices.Clone(all), func(s Snapshot) bool {
		from := s.Info.CarriedFrom()
		return from != "" && (byID[from].outlasts(s) || byID[s.Original()].outlasts(s))
	})
	fullest := map[version]Snapshot{}
	for _, s := range all {
		if f := fullest[s.version()]; !f.outlasts(s) || s.outlasts(f) && s.Rewrites() < f.Rewrites() {
			fullest[s.version()] = s
		}
	}
	return slices.DeleteFunc(all, func(s Snapshot) bool {
		f := fullest[s.version()]
		return f.Rewrites() < s.Rewrites() && f.outlasts(s)
	})
}

// outlasts reports whether a snapshot can be restored in place of a later version.
func (s Snapshot) outlasts(later Snapshot) bool {
	return s.Open && !s.Info.Partial && (!s.Forgotten || later.Forgotten)
}

// ErrOriginalClosed says that the latest snapshot is a replacement that does not count yet, and may lack files.
var ErrOriginalClosed = errkind.New(errkind.Incomplete, "its original is not deleted, and cannot be opened on this machine")

// closedOriginals returns a lookup of the closed snapshot that would be preferred to a replacement if it were open.
func closedOriginals(all []Snapshot) func(Snapshot) (Snapshot, bool) {
	closed := map[string]Snapshot{}
	for _, s := range all {
		if !s.Open && !s.Forgotten {
			closed[s.ID()] = s
		}
	}
	return func(s Snapshot) (Snapshot, bool) {
		if len(closed) == 0 || s.Info.CarriedFrom() == "" {
			return Snapshot{}, false
		}
		original, found := closed[s.Original()]
		if !found {
			original, found = closed[s.Info.CarriedFrom()]
		}
		return original, found
	}
}

// version is what a snapshot shares with the replacements that count as its device's.
type version struct {
	author   author
	original string
}

func (s Snapshot) version() version { return version{s.author(), s.Original()} }
