package drain

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
)

// voterLimit is how long a member has to show that it can vote. The whole answer is due within a minute.
const voterLimit = 5 * time.Second

// askVoters replaces what is remembered of lost votes by what the members show now.
//
// SPEC: A member counts only if it signs for the vault at that moment.
func (s *StopChecker) askVoters(ctx context.Context, views []stopView, answering map[ident.PublicKey]bool) {
	if s.Heads == nil {
		return
	}
	voters := fan.Map(views, currentAtOnce, func(v stopView) map[ident.PublicKey]bool { return s.voters(ctx, v.charter, answering) })
	for i, able := range voters {
		views[i].lost = func(m ledger.Member) bool { return !able[m.Node] }
	}
}

// voters returns the nodes of the other members that sign their heads with the vote keys of a charter.
func (s *StopChecker) voters(ctx context.Context, charter ledger.Charter, answering map[ident.PublicKey]bool) map[ident.PublicKey]bool {
	nonce, err := members.NewNonce()
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, voterLimit)
	defer cancel()
	others := slices.DeleteFunc(slices.Clone(charter.Members), func(m ledger.Member) bool { return m.Node == s.Node || !answering[m.Node] })
	able := map[ident.PublicKey]bool{}
	for _, a := range members.AskAll(ctx, others, func(ctx context.Context, m ledger.Member) (ledger.Heads, error) {
		signed, err := s.Heads(ctx, m.Node, charter.ID(), nonce)
		if err != nil {
			return ledger.Heads{}, err
		}
		return ledger.VerifyHeads(signed, charter, m, nonce)
	}) {
		able[a.Member.Node] = true
	}
	return able
}
