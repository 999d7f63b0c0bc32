package newstext

import (
	"slices"

	"holdfast/internal/prose"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/node/admission"
)

// followChanges lists another consent, the new candidates and servers, and the changes of whom the owner declines.
func followChanges(before, after ledger.Charter) (all []string) {
	if before.Follow != after.Follow {
		all = append(all, FollowText(after))
	}
	for _, s := range after.Candidates {
		was, stays := before.Candidate(s.Operator)
		_, voted := before.Member(s.Operator)
		isNew := !stays && !voted
		switch {
		case admission.IsStandIn(s) && was != s:
			all = append(all, visible.Name(s.Name)+" is moving to another site")
		case was == admission.StandIn(s) && was != s:
			all = append(all, visible.Name(s.Name)+" is at another site")
		case stays && !was.Same(s):
			all = append(all, visible.Name(s.Name)+" has another server")
		case isNew && before.Admits(s.Operator): // any other is named as newly allowed to store data
			all = append(all, visible.Name(s.Name)+" may get a vote")
		}
	}
	if refused := slices.DeleteFunc(slices.Clone(after.Declined), before.Declines); len(refused) > 0 {
		all = append(all, "the operators may no longer bring in "+prose.Plural(len(refused), "operator")+" ("+fingerprints(before, refused)+")")
	}
	if freed := slices.DeleteFunc(slices.Clone(before.Declined), after.Declines); len(freed) > 0 && after.Follows() {
		all = append(all, "the owner no longer refuses "+prose.Plural(len(freed), "operator")+" ("+fingerprints(after, freed)+")")
	}
	return all
}
