package replica

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p/ledgerrpc"
	"holdfast/vault/replica/history"
)

const (
	batchesAtOnce = 2
	batchLimit    = 3 * time.Second // short, since the bodies can also come one by one
)

// fetchBatches brings bodies into the cache, many in each request. It gives up at the first failure.
func (rep *Replica) fetchBatches(ctx context.Context, links []history.Link) {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(batchesAtOnce)
	for batch := range slices.Chunk(links, ledgerrpc.MaxBodies) {
		if ctx.Err() != nil {
			break
		}
		g.Go(func() error { return rep.fetchBatch(ctx, batch) })
	}
	_ = g.Wait() // the caller fetches the rest one by one
}

func (rep *Replica) fetchBatch(ctx context.Context, links []history.Link) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	ctx, cancel := pace.Within(ctx, batchLimit)
	defer cancel()
	names := make([]ident.CID, len(links))
	for i, l := range links {
		names[i] = l.Entry.Body
	}
	m := rep.readiest()[0]
	begun := time.Now()
	bodies, err := rep.Member(m).Bodies(ctx, rep.vault, names)
	blameless := errors.Is(err, ledgerrpc.ErrBadRequest) || ctx.Err() != nil // it lacks the verb, or the line is slow
	if blameless {
		rep.paces.note(m.Node, time.Since(begun), nil)
	} else {
		rep.paces.note(m.Node, time.Since(begun), err)
	}
	for i, body := range bodies {
		rep.History.CacheBody(links[i], body)
	}
	return err
}
