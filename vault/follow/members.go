package follow

import (
	"slices"

	"holdfast/placement/margin"
)

// leftByMembers is Open for a vault that follows its operators: what its members do not settle by themselves.
//
// SPEC: A vault that follows lists a removed operator until it has gone, and one that leaves or is gone while the members need a newcomer to let it go.
func (f Facts) leftByMembers() (items []Item) {
	unfit := slices.Clone(f.Unheard)
	for _, p := range f.Participants {
		if !p.Votes() {
			unfit = append(unfit, p.Key)
		}
	}
	for _, item := range f.Open() {
		isRebuilt := slices.Contains(f.Lost, item.Key) // its new server can get the vote back
		isGone := item.Kind == Gone && !isRebuilt
		if !isGone && item.Kind != Leaves && item.Kind != Removed {
			continue
		}
		item.NoSuccessor = margin.NeedsNewcomer(f.Chain, item.Key, unfit, f.Now)
		if item.NoSuccessor || item.Kind == Removed { // a removal may also lack the votes of members
			items = append(items, item)
		}
	}
	return items
}
