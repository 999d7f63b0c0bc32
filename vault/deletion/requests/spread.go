package requests

import (
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/releases"
)

// spread hands the papers of open cases, and vetoes, to the members that lack them:
// whoever looks helps, so that what one member has heard all come to know. What a
// member does not take is missing in its next answer, too. It ends at the limit for an
// answer: a member that takes nothing must not hold up every backup, which looks as well.
// It returns, by request, how many more members it has made judge it vetoed.
func spread(ctx context.Context, c poll.Council, r *releases.Set, cases []Case) map[ident.CID]int {
	wait := poll.Wait{Enough: len(c.InForce.Members), Limit: poll.AskLimit}
	answers := poll.Gather(ctx, c.InForce.Members, wait, func(ctx context.Context, m ledger.Member) (vetoed []ident.CID, err error) {
		for _, k := range heldFirst(cases, m) {
			if ctx.Err() != nil || c.Stragglers.PassedOver(m.Node) {
				break
			}
			if k.Papers.answered[m.Node] && (k.State.Open() || k.State == ledger.StateVetoed) && handOver(ctx, c, m, k) {
				vetoed = append(vetoed, k.Request.CID())
			}
			handReleases(ctx, c, m, r, k)
		}
		return vetoed, ctx.Err()
	})
	told := map[ident.CID]int{}
	for _, a := range answers {
		for _, request := range a.Value {
			told[request]++
		}
	}
	return told
}

// heldFirst puts the cases that a member has shown before the others, of which a liar can show enough
// to use up the time.
func heldFirst(cases []Case, m ledger.Member) []Case {
	var held, others []Case
	for _, k := range cases {
		if k.Papers.held[m.Node] != nil {
			held = append(held, k)
		} else {
			others = append(others, k)
		}
	}
	return append(held, others...)
}

// handOver brings one member what it did not show, vetoes first. It reports whether a member that did
// not judge the case vetoed has taken a veto.
func handOver(ctx context.Context, c poll.Council, m ledger.Member, k Case) (vetoed bool) {
	p, vault := k.Papers, c.InForce.ID()
	held := p.held[m.Node]
	if held == nil {
		if c.Member(m).Request(ctx, vault, p.Request, p.Successor) != nil {
			return false
		}
		held = &ledger.Case{}
	}
	has := map[ledger.Stance][]ident.PublicKey{ledger.Approve: held.Approvers(), ledger.Veto: held.Vetoers()}
	for _, stance := range []ledger.Stance{ledger.Veto, ledger.Approve} {
		for by, signed := range p.Opinions[stance] {
			if slices.Contains(has[stance], by) {
				continue
			}
			if c.Member(m).Opine(ctx, vault, stance, signed) != nil {
				return vetoed
			}
			vetoed = vetoed || stance == ledger.Veto && held.State != ledger.StateVetoed
		}
	}
	return vetoed
}

// doubtVeto opens a case again if only liars may have its veto, although so many more members were just
// told: the others would carry it out. It never counts as passed, so this client does not.
//
// SPEC: While any member judges a request open, a client takes it as vetoed only if l+1 members have
// the veto or take it from the client, and n-q+l+1 if l > f.
func doubtVeto(c poll.Council, k *Case, told int) {
	if k.State != ledger.StateVetoed || !k.openSomewhere() {
		return
	}
	have := k.Says(ledger.StateVetoed) + told
	if have > k.liars() && (c.Strangers() == 0 || have >= c.Proven()) {
		return
	}
	without := *k
	if concludeUnvetoed(c, &without); without.State.Open() || without.State == ledger.StateCertified {
		k.State, k.Why = ledger.StateRequested, fmt.Sprintf("%s, but only %d of %d operators have the veto", k.Why, have, k.Members)
	}
}
