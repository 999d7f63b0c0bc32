package ui

import (
	"cmp"

	"holdfast/internal/vault/situation"
)

// inOwnWords gives a lone owner the sentences about his disks, in place of those about operators.
func inOwnWords(p phrase) phrase {
	own := map[string]string{
		"verdict_checking": "own_checking", "next_checking": "own_next_checking", "lost_votes": "own_lost_votes", "verdict_safe_bare": "own_safe_bare",
	}
	p.Key = cmp.Or(own[p.Key], p.Key)
	return p
}

// nextForUnseen is the step for a part of the vault that could not be checked.
func nextForUnseen(store situation.Store) phrase {
	if store.Alone {
		return sayPlan(store.Next())
	}
	return say("next_unseen")
}
