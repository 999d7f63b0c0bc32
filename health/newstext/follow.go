package newstext

import (
	"slices"

	"holdfast/internal/prose"
	"holdfast/internal/visible"
	"holdfast/ledger"
)

// followChanges lists how the owner's consent, the candidates' servers and the declined operators differ between two charters.
func followChanges(before, after ledger.Charter) (all []string) {
	switch {
	case before.Follow == after.Follow:
	case !after.Follows():
		all = append(all, "only the owner changes the operators")
	default:
		all = append(all, "the operators may admit others without the owner, and replace one that is absent for "+prose.FormatSpan(after.AbsentAfter()))
	}
	for _, s := range after.Candidates {
		was, stays := before.Candidate(s.Operator)
		if stays && !was.Same(s) {
			all = append(all, visible.Name(s.Name)+" has another server")
		}
	}
	if refused := slices.DeleteFunc(slices.Clone(after.Declined), before.Declines); len(refused) > 0 {
		all = append(all, "the owner refuses "+prose.Plural(len(refused), "operator")+" ("+fingerprints(before, refused)+")")
	}
	if freed := slices.DeleteFunc(slices.Clone(before.Declined), after.Declines); len(freed) > 0 && after.Follows() {
		all = append(all, "the owner no longer refuses "+prose.Plural(len(freed), "operator")+" ("+fingerprints(after, freed)+")")
	}
	return all
}
