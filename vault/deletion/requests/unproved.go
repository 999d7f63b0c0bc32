package requests

import (
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// Certificates are fetched oldest first, and a visit keeps none. One member or device can have so many
// certified that a later one never arrives. Its name in the members' cases is enough to announce and undo it.
//
// SPEC: A release that f+1 members name in a case is announced and undone without its certificate.

// Undoable returns the releases that an undo has to cover: Releases, and those that more than f members
// name although their certificates have not arrived. They are sorted.
func (k Case) Undoable() []ident.CID {
	out := slices.Clone(k.Releases)
	for id, members := range k.namedOnly() {
		if members > ledger.Faults(k.Members) {
			out = append(out, id)
		}
	}
	slices.SortFunc(out, ident.CID.Compare)
	return out
}

// Deleting returns the part of Undoable that keeps the request's snapshots deleted. Without its certificate,
// a release counts unless an honest member has its undo.
func (k Case) Deleting() []ident.CID {
	undone := k.namedIn(func(shown *ledger.Case) []ident.CID { return shown.Undone })
	return slices.DeleteFunc(k.Undoable(), func(id ident.CID) bool {
		if k.proved != nil && k.proved.Certs[id] != nil {
			return !k.proved.Certs[id].Forgets()
		}
		return undone[id] > k.liars()
	})
}

// namedOnly counts the members that name each release whose certificate has not arrived.
func (k Case) namedOnly() map[ident.CID]int {
	return k.namedIn(func(shown *ledger.Case) []ident.CID { return shown.Releases })
}

// namedIn is namedOnly for any list of releases in the members' cases.
func (k Case) namedIn(list func(*ledger.Case) []ident.CID) map[ident.CID]int {
	named := map[ident.CID]int{}
	for _, shown := range k.Papers.held {
		for _, id := range slices.Compact(slices.SortedFunc(slices.Values(list(shown)), ident.CID.Compare)) {
			if k.proved != nil && k.proved.Certs[id] == nil {
				named[id]++
			}
		}
	}
	return named
}

// mayHideRelease reports whether too few members name a release for Undoable, although they may be all the honest
// ones of a quorum. Announcing it would let a stranger alone invent so many that looks and undos take hours.
func mayHideRelease(c poll.Council, k Case) bool {
	for _, members := range k.namedOnly() {
		if members >= c.Alarming() && members <= ledger.Faults(k.Members) {
			return true
		}
	}
	return false
}

// OnlyShownBy returns the nodes of the members that show the request, if all of them may lie and no certificate
// proves it. With the owner's key they can invent any number of those.
func (k Case) OnlyShownBy() []ident.PublicKey {
	if len(k.Papers.held) > k.liars() || len(k.Releases) > 0 {
		return nil
	}
	return slices.Collect(maps.Keys(k.Papers.held))
}

// OnlyNamedBy returns, for each release without a certificate, the nodes of the members that name it, if all of
// them may lie. They can invent any number of those, also for a true request.
func (k Case) OnlyNamedBy() map[ident.CID][]ident.PublicKey {
	namers := map[ident.CID][]ident.PublicKey{}
	named := k.namedOnly()
	for node, shown := range k.Papers.held {
		for _, id := range shown.Releases {
			if n := named[id]; n > 0 && n <= k.liars() && !slices.Contains(namers[id], node) {
				namers[id] = append(namers[id], node)
			}
		}
	}
	return namers
}

// maxDoubtful is how many releases one member's word gets announced in a look if all who name them may lie,
// besides one for each request that it shows.
const maxDoubtful = 64

// Announced returns the part of Undoable that is news, sorted.
func (k Case) Announced() []ident.CID {
	return slices.DeleteFunc(k.Undoable(), func(id ident.CID) bool { return k.surplus[id] })
}

// limitDoubtful keeps strangers and liars from naming more releases than a watcher can ask about and pass on.
// They cannot use up an honest member's share. It reports whether it has left one out.
//
// SPEC: Of such releases that at most l members name, a client announces 64 for each member
func limitDoubtful(c poll.Council, cases []Case) (cut bool) {
	left := map[ident.PublicKey]int{}
	for _, m := range c.InForce.Members {
		left[m.Node] = maxDoubtful
	}
	for i := range cases {
		k := &cases[i]
		k.surplus = map[ident.CID]bool{}
		for id, members := range k.namedOnly() {
			if members > ledger.Faults(k.Members) && members <= k.liars() {
				k.surplus[id] = true
			}
		}
		for _, m := range c.InForce.Members {
			shown := k.Papers.held[m.Node]
			if shown == nil {
				continue
			}
			left[m.Node]++ // no request hides another
			for _, id := range shown.Releases {
				if k.surplus[id] && left[m.Node] > 0 {
					delete(k.surplus, id)
					left[m.Node]--
				}
			}
		}
		cut = cut || len(k.surplus) > 0
	}
	return cut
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
