package newstext

import (
	"slices"

	"holdfast/internal/prose"
	"holdfast/internal/visible"
	"holdfast/ledger"
)

// followChanges lists another consent, the candidates that have another server, and the operators that the owner no longer declines.
func followChanges(before, after ledger.Charter) (all []string) {
	if before.Follow != after.Follow {
		all = append(all, FollowText(after))
	}
	for _, s := range after.Candidates {
		was, stays := before.Candidate(s.Operator)
		if stays && !was.Same(s) {
			all = append(all, visible.Name(s.Name)+" has another server")
		}
	}
	if freed := slices.DeleteFunc(slices.Clone(before.Declined), after.Declines); len(freed) > 0 && after.Follows() {
		all = append(all, "the owner no longer refuses "+prose.Plural(len(freed), "operator")+" ("+fingerprints(after, freed)+")")
	}
	return all
}
