package drain

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// noteFollowing notes whether a vault's members take over an operator's vote without the owner, and whether they can.
func (s *Status) noteFollowing(chain ledger.Chain, operator ident.PublicKey, now time.Time) {
	ch := chain.Current()
	if !ch.Follows() {
		return
	}
	s.Following = append(s.Following, chain.ID().String())
	steps := []ledger.Step{{Kind: ledger.StepDrop, Out: operator}}
	for _, c := range ch.Candidates {
		steps = append(steps, ledger.Step{Kind: ledger.StepReplace, Out: operator, In: c.Operator})
	}
	_, votes := ch.Member(operator)
	if votes && !slices.ContainsFunc(steps, func(step ledger.Step) bool { return chain.CheckStep(step, now) == nil }) {
		s.NoSuccessor = append(s.NoSuccessor, chain.ID().String())
	}
}
