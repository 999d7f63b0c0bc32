package margin

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// NeedsNewcomer reports whether the rules keep the members of a following vault from letting an operator go, even if all
// of them want that. They may neither lower f, nor let another operator hold more shards of a segment. The
// candidates of the unfit operators cannot take a vote.
func NeedsNewcomer(chain ledger.Chain, operator ident.PublicKey, unfit []ident.PublicKey, now time.Time) bool {
	steps := []ledger.Step{{Kind: ledger.StepExpel, Out: operator}}
	for _, c := range chain.Current().Candidates {
		if !slices.Contains(unfit, c.Operator) {
			steps = append(steps, ledger.Step{Kind: ledger.StepExpel, Out: operator, In: c.Operator})
		}
	}
	return !slices.ContainsFunc(steps, func(s ledger.Step) bool { return chain.CheckStep(s, now) == nil })
}
