package catchup

import (
	"context"
	"errors"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
)

// This file holds what a member asks those who are members no more.
//
// SPEC: For 30 days after a successor removes more than f members, they too are asked for `released` and `moves`.
// They may be the only ones that have heard of a release, or know where a shard has moved.

// FormerFor is how long former members are asked.
const FormerFor = 30 * 24 * time.Hour

// former takes in what was released, and where shards have moved, from former members. They are asked
// even if the lanes have had no time, so their moves wait for the entries that the charter starts after.
func (t *vaultPull) former(ctx context.Context) {
	var now, former ledger.Charter
	err := t.Volume.Use(ctx, func(p *volume.Stores) error {
		chain, err := p.Member.Chain(t.vault)
		if err == nil {
			now, former.Members = chain.Current(), chain.Former(t.Now().Add(-FormerFor))
		}
		if len(former.Members) > 0 {
			_, why := p.Member.Heads(t.vault, t.nonce)
			t.lags = errors.Is(why, ledger.ErrBehind)
		}
		return err
	})
	if err != nil {
		return // a paused volume
	}
	t.formers = former.Members
	for _, step := range []func(context.Context, ledger.Charter, ledger.Member) error{t.releases, t.moves} {
		for _, m := range former.Members {
			delete(t.silent, m.Node) // a page of releases may be too large for the line
		}
		t.fromAll(ctx, former, func(ctx context.Context, m ledger.Member) error { return step(ctx, now, m) })
	}
}

// tellerOf names whose order it is in which a member has something to tell. A former one has his
// own: his operator may have another node that is a member now.
func tellerOf(now ledger.Charter, m ledger.Member) ident.PublicKey {
	if _, member := now.MemberByNode(m.Node); member {
		return m.Operator
	}
	return m.Node
}
