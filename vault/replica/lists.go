package replica

import (
	"context"
	"slices"

	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/releases"
)

// lists is what the members show beside their heads. Without a cache it reaches back to the vault's first day.
type lists struct {
	released []poll.Answer[releases.Shown]
	moves    []poll.Answer[movesPage]
}

// askLists begins to ask every member. What it returns waits for the answers, and must be called.
func (rep *Replica) askLists(ctx context.Context) func() lists {
	released, moved := releases.Ask(ctx, rep.Council(), rep.Releases), rep.askMoves(ctx)
	return func() lists { return lists{released(), moved()} }
}

// askAll is AskHeads with the lists of the same members. It asks for both at once, unless the cache lacks later entries
// of the owner that this machine has seen: those may have changed the members, and the lists would come twice.
func (rep *Replica) askAll(ctx context.Context, seen remembered) ([]poll.Answer[ledger.Heads], poll.Standing, lists, error) {
	joined := rep.join(ctx)
	var asked []ledger.Member
	await := func() lists { return lists{} }
	if owner := rep.charter.Owner; seen.height(owner) <= max(rep.History.Height(owner), 1) {
		asked = rep.charter.Members
		await = rep.askLists(ctx)
	}
	answers, st, err := rep.AskHeads(ctx)
	got := await()
	joined()
	if err != nil {
		return answers, st, got, err
	}
	// AskHeads may have found other members, or reached some only at its second try.
	sameMembers := slices.EqualFunc(asked, rep.charter.Members, func(a, b ledger.Member) bool { return a.Node == b.Node })
	if !sameMembers || poll.AlsoAsked(st, got.released).Freshness != st.Freshness {
		got = rep.askLists(ctx)()
	}
	return answers, st, got, nil
}
