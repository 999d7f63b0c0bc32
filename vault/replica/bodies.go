package replica

import (
	"context"
	"os"

	"golang.org/x/sync/errgroup"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/history"
)

// bodiesAtOnce is how many bodies are on their way from the members.
const bodiesAtOnce = 16

// FetchBodies brings the bodies of snapshots into the cache that are not there, many at
// once and from all members that answer: a machine that sees a vault for the first time
// needs each of them. What does not come is left to Body, which says why.
func (rep *Replica) FetchBodies(ctx context.Context, links []history.Link) {
	var missing []history.Link
	for _, l := range links {
		if l.Entry.Kind != ledger.KindSnapshot {
			continue
		}
		if _, err := os.Stat(rep.History.BodyPath(l)); err != nil {
			missing = append(missing, l)
		}
	}
	if len(missing) < 2 {
		return
	}
	// The first shows whether bodies can be had and kept.
	if _, err := rep.Body(ctx, missing[0]); err != nil {
		return
	}
	if _, kept := rep.History.CachedBody(missing[0]); !kept {
		return
	}
	members := rep.readiest()
	members = members[:max(1, len(members)/2)]
	var g errgroup.Group
	g.SetLimit(bodiesAtOnce)
	for i, l := range missing[1:] {
		if ctx.Err() != nil {
			break
		}
		m := rep.Member(members[i%len(members)])
		g.Go(func() error {
			p, err := m.Body(ctx, rep.vault, l.Entry.Body)
			if err == nil && ident.SumDagCBOR(p) == l.Entry.Body {
				rep.History.CacheBody(l, p)
			}
			return nil
		})
	}
	_ = g.Wait() // none of them fails
}
