package health

import (
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/concern"
	"holdfast/internal/vault/follow"
)

// ofNetwork says what a closed network asks of the charter.
func (f Facts) ofNetwork() []concern.Concern {
	switch {
	case f.Urgent():
		next := HintFollow
		if !f.Status.Voters.Accept() { // no change passes without a quorum
			next = StepText(f.Status.NextForBackups(f.Standing))
		}
		return []concern.Concern{warning(ChangeUrgent, "", "a change is urgent, so fetch the kit: "+f.DueText(), next)}
	case len(f.Due) > 0:
		return []concern.Concern{note(ChangeDue, "a change is due", HintFollow)}
	}
	return nil
}

// Urgent reports whether what is due is worth fetching the kit.
func (f Facts) Urgent() bool {
	return slices.ContainsFunc(f.Due, func(i follow.Item) bool { return i.Urgent })
}

// DueText names the first items that are due.
func (f Facts) DueText() string {
	const most = 4
	var texts []string
	for _, item := range f.Due[:min(len(f.Due), most)] {
		texts = append(texts, item.Text())
	}
	if len(f.Due) > most {
		texts = append(texts, fmt.Sprintf("%d more changes are due", len(f.Due)-most))
	}
	return strings.Join(texts, "; ")
}
