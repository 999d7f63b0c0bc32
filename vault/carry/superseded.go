package carry

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/vault"
	"holdfast/vault/catalog"
)

// This file holds the rule of which version of a snapshot is copied.

// superseded returns the snapshots that a copy leaves out for another version, as of FindForeign. A copy takes
// what a recovery would, except that an open request counts as passed: it should not spread a secret.
// Another machine's replacement counts only if it is chosen itself, and does not speak for another device.
// A revoked device's never does, whoever has carried it since.
func superseded(s *vault.Session, all, chosen []catalog.Snapshot, revoked func(catalog.Snapshot) error) map[ident.CID]bool {
	listed := entriesOf(chosen)
	early := maps.Clone(listed) // the replacements that do not count yet
	for _, snap := range catalog.Preferred(chosen) {
		delete(early, snap.Link.CID)
	}
	all = slices.DeleteFunc(slices.Clone(all), func(snap catalog.Snapshot) bool {
		return early[snap.Link.CID] || snap.Info.Carried != nil && !madeHere(s, snap) && (snap.SpeaksForAnother() || !listed[snap.Link.CID])
	})
	out := catalog.ReplacedBy(all, func(snap catalog.Snapshot) bool { return !errors.Is(revoked(snap), errRevoked) })
	maps.Copy(out, early)
	return out
}

// asDeleted is afterRequests, except in a move: the old vault is given up, so a mere request must not drop an original.
func (sel Selection) asDeleted(ctx context.Context, s *vault.Session, snaps []catalog.Snapshot) []catalog.Snapshot {
	if sel.everything {
		return snaps
	}
	return afterRequests(ctx, s, snaps)
}

// afterRequests marks the snapshots as Forgotten whose deletion is requested. It marks none if too few members
// answer: the copy may be a rescue, and the request may have been vetoed.
func afterRequests(ctx context.Context, s *vault.Session, snaps []catalog.Snapshot) []catalog.Snapshot {
	if len(catalog.Preferred(snaps)) == len(snaps) {
		return snaps
	}
	cases, st, err := s.Requests.CasesHeard(ctx)
	if err = cmp.Or(err, st.Enough()); err != nil {
		s.Replica.Warn("cannot tell whether a rewrite was vetoed, so originals are copied in place of their replacements: %v", err)
		return snaps
	}
	asked, out := openRequests(cases), slices.Clone(snaps)
	for i := range out {
		out[i].Forgotten = asked[out[i].Link.CID].Defined()
	}
	return out
}

func entriesOf(snaps []catalog.Snapshot) map[ident.CID]bool {
	out := map[ident.CID]bool{}
	for _, snap := range snaps {
		out[snap.Link.CID] = true
	}
	return out
}
