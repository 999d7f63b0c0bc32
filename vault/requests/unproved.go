package requests

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Certificates are fetched oldest first, and a visit keeps none. One member or device can have so many
// certified that a later one never arrives. Its name in the members' cases is enough to announce and undo it.
//
// SPEC: A release that f+1 members name in a case is announced and undone without its certificate.

// Undoable returns the releases that an undo has to cover: Releases, and those that more than f members
// name although their certificates have not arrived. They are sorted.
func (k Case) Undoable() []ident.CID {
	named := map[ident.CID]int{}
	for _, shown := range k.Papers.held {
		for _, id := range slices.Compact(slices.SortedFunc(slices.Values(shown.Releases), ident.CID.Compare)) {
			named[id]++
		}
	}
	out := slices.Clone(k.Releases)
	for id, members := range named {
		if members > ledger.Faults(k.Members) && k.proved != nil && k.proved.Certs[id] == nil {
			out = append(out, id)
		}
	}
	slices.SortFunc(out, ident.CID.Compare)
	return out
}

// noteUnproved tells each case which requests have releases without certificates.
func noteUnproved(cases []Case) {
	var unproved []ledger.Request
	for _, k := range cases {
		if len(k.Undoable()) > len(k.Releases) {
			unproved = append(unproved, k.Request)
		}
	}
	for i := range cases {
		cases[i].unproved = unproved
	}
}

// shareTarget reports whether two requests name the same snapshot.
func shareTarget(a, b ledger.Request) bool {
	return slices.ContainsFunc(a.Targets, func(target ident.CID) bool {
		_, found := slices.BinarySearchFunc(b.Targets, target, ident.CID.Compare)
		return found
	})
}
