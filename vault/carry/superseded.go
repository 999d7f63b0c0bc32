package carry

import (
	"context"
	"errors"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/vault"
	"holdfast/vault/catalog"
)

// This file holds the rule of which version of a snapshot is copied.

// superseded returns the snapshots that a copy leaves out for another version, as of FindForeign.
// Another machine's replacement counts only if it is chosen itself, and does not speak for another device.
// A revoked device's never does, whoever has carried it since.
func superseded(ctx context.Context, s *vault.Session, all, chosen []catalog.Snapshot, revoked func(catalog.Snapshot) error) map[ident.CID]bool {
	listed := entriesOf(chosen)
	all = slices.DeleteFunc(slices.Clone(all), func(snap catalog.Snapshot) bool {
		return snap.Info.Carried != nil && !madeHere(s, snap) && (snap.SpeaksForAnother() || !listed[snap.Link.CID])
	})
	undone := undoneRewrites(ctx, s, all)
	all = slices.DeleteFunc(all, func(snap catalog.Snapshot) bool { return undone[snap.Link.CID] })
	out := catalog.ReplacedBy(all, func(snap catalog.Snapshot) bool { return !errors.Is(revoked(snap), errRevoked) })
	maps.Copy(out, undone)
	return out
}

// undoneRewrites returns the rewritten snapshots whose deletion is requested while an earlier version stays.
// Retention keeps them listed, often for weeks. Another tree is a rewrite, whatever it is called.
func undoneRewrites(ctx context.Context, s *vault.Session, all []catalog.Snapshot) map[ident.CID]bool {
	replaced, earlier := catalog.Replaced(all), map[string][]catalog.Snapshot{}
	for _, snap := range all {
		if replaced[snap.Link.CID] {
			earlier[snap.Original()] = append(earlier[snap.Original()], snap)
		}
	}
	if len(earlier) == 0 {
		return nil
	}
	asked, _, err := Deletions(ctx, s)
	if err != nil { // a copy may be the rescue of a vault without a quorum
		s.Warn("cannot tell whether a rewrite was undone, so replacements are copied in place of their originals: %v", err)
	}
	out := map[ident.CID]bool{}
	for _, snap := range all {
		stays := func(old catalog.Snapshot) bool {
			differs := old.Rewrites() < snap.Rewrites() || snap.Info.Carried != nil && old.Info.Root != snap.Info.Root
			return differs && old.Maker() == snap.Maker() && !asked[old.Link.CID].Defined()
		}
		if asked[snap.Link.CID].Defined() && slices.ContainsFunc(earlier[snap.Original()], stays) {
			out[snap.Link.CID] = true
		}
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
