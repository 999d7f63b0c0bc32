package drain

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/node/book"
	"holdfast/node/volume"
	"holdfast/p2p/notice/partial"
	"holdfast/store"
)

// This file holds how a partial drain goes from one range to the next. Each position is offered once, and no
// range waits without limit, so the drain ends.

const (
	leastBatch  = 2048 // shards from which a range is chosen
	mostBatches = 256  // each costs a pass over the book

	stallLooks = 30 // so that a jumping clock alone ends no range
	mostStalls = 3
)

// window is the range that is offered.
type window struct {
	to      int64
	chosen  bool     // false while no vault of its shards has answered
	pending []*shard // that are expected to move
	moved   int64    // bytes whose space returns
	trash   time.Duration

	hasProgressed bool
	lastProgress  time.Time
	idleLooks     int
}

// patience is how long a range may go without progress. It covers a steward's pauses after failures and disputes.
func (g *Giver) patience() time.Duration { return min(max(g.Grace/2, 2*time.Minute), 90*time.Minute) }

// advance looks at the open range, and opens the next when that is finished.
func (g *Giver) advance(ctx context.Context) error {
	if g.open == nil {
		g.open = &window{lastProgress: g.Now()}
	}
	w, look := g.open, g.follow
	if !w.chosen {
		look = g.choose
	}
	if err := cmp.Or(look(ctx, w), ctx.Err()); err != nil {
		g.open = nil
		return err
	}
	w.idleLooks++
	waits := !w.chosen || len(w.pending) > 0
	stalled := waits && w.idleLooks >= stallLooks && g.Now().Sub(w.lastProgress).Abs() >= g.patience()
	if !waits || stalled {
		g.open = nil
		return g.finish(ctx, w, stalled)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.moved = w.moved
	if w.chosen {
		g.offered = partial.Read(true, g.saved.Next, w.to)
	}
	return nil
}

// choose ends a range where enough shards can move. It marks those that members place here, before any is offered.
func (g *Giver) choose(ctx context.Context, w *window) error {
	f := g.file()
	batch, end, err := g.batchFrom(ctx, f.Next)
	if err != nil {
		return err
	}
	w.to = end
	plan := g.examine(ctx, batch, g.patience())
	if len(batch) > 0 && !slices.ContainsFunc(batch, func(s *shard) bool { return s.state != unanswered }) {
		return nil
	}
	left := f.Partial.Needed - f.Partial.Moved
	for _, s := range batch {
		if s.state == elsewhere && s.obstacle == "" { // after an earlier drain, or before a restart
			left -= s.size
			w.count(s)
		}
	}
	var here []store.Key
	last := int64(-1)
	for _, s := range batch {
		if left <= 0 && s.position != last {
			w.to = s.position
			break
		}
		last = s.position
		if s.state == heldHere {
			here = append(here, s.key)
		}
		if plan.move(s) && s.obstacle == "" {
			left, w.pending = left-s.size, append(w.pending, s)
		}
	}
	w.chosen = true
	if len(w.pending) == 0 {
		return nil
	}
	return g.Volume.Use(ctx, func(p *volume.Stores) error { return p.Book.MarkOffered(here) })
}

// follow counts the shards that have moved, and stops waiting for those that no longer can.
func (g *Giver) follow(ctx context.Context, w *window) error {
	plan := g.examine(ctx, w.pending, g.patience())
	w.pending = slices.DeleteFunc(w.pending, func(s *shard) bool {
		if s.state == elsewhere {
			w.count(s)
			w.hasProgressed, w.lastProgress, w.idleLooks = true, g.Now(), 0
			return true
		}
		isUnclear := s.state == unanswered || s.isDisputed
		return !isUnclear && !plan.move(s)
	})
	return nil
}

func (w *window) count(s *shard) { w.moved, w.trash = w.moved+s.size, max(w.trash, s.trash) }

// finish closes a range, and the drain if nothing is left to try.
func (g *Giver) finish(ctx context.Context, w *window, stalled bool) error {
	f := g.file()
	s := &f.Partial
	f.Next, f.Trash, s.Moved, s.Stalled = w.to, max(f.Trash, w.trash), s.Moved+w.moved, s.Stalled || stalled
	if w.hasProgressed {
		f.Stalls = 0
	} else if stalled {
		f.Stalls++
	}
	if s.Done = s.Moved >= s.Needed || f.Next >= partial.End || f.Stalls >= mostStalls; s.Done {
		u, err := g.usage(ctx)
		if err != nil {
			return err
		}
		s.FreedBy = g.Now().UTC()
		if s.Moved > 0 {
			s.FreedBy = s.FreedBy.Add(g.MovedAfter + f.Trash + g.erasingTime(s.Moved, u))
		}
	}
	err := g.closeRange(f)
	if err == nil && s.Done {
		g.Log.Info("the partial drain has ended", "moved", s.Moved, "needed", s.Needed)
	}
	return err
}

// erasingTime is how long the deletion budget holds some bytes back. The default one shrinks with the node.
func (g *Giver) erasingTime(bytes int64, u store.Usage) time.Duration {
	const mostDays = 3650
	days := 0
	for ; days < mostDays; days++ {
		budget := book.DeletionBudget(g.Budget, u)
		if bytes, u.Used = bytes-budget, u.Used-budget; bytes <= 0 {
			break
		}
	}
	return time.Duration(days) * 24 * time.Hour
}

// batchFrom returns the next shards in order, and the position at which they end.
func (g *Giver) batchFrom(ctx context.Context, from int64) (batch []*shard, end int64, err error) {
	u, err := g.usage(ctx)
	if err != nil {
		return nil, 0, err
	}
	most, end := max(leastBatch, int(u.Shards/mostBatches)), partial.End
	trim := func() {
		slices.SortFunc(batch, func(a, b *shard) int { return cmp.Or(cmp.Compare(a.position, b.position), a.key.Compare(b.key)) })
		if len(batch) > most {
			end = max(batch[most].position, batch[0].position+1)
			batch = slices.DeleteFunc(batch, func(s *shard) bool { return s.position >= end })
		}
	}
	self := g.Self().Certificate.Node
	err = g.eachShard(ctx, func(e book.Entry) {
		if at := partial.Position(e.Key.Segment, self); from <= at && at < end {
			batch = append(batch, &shard{key: e.Key, size: e.Size, position: at})
		}
		if len(batch) > 2*most {
			trim()
		}
	})
	trim()
	return batch, end, err
}

// eachShard goes through the shards that are not in the trash.
func (g *Giver) eachShard(ctx context.Context, visit func(book.Entry)) error {
	return g.Volume.Use(ctx, func(p *volume.Stores) error {
		if err := p.Book.Flush(); err != nil {
			return err
		}
		for e, err := range p.Book.Scan() {
			if err := cmp.Or(err, ctx.Err()); err != nil {
				return err
			}
			if !e.Trashed {
				visit(e)
			}
		}
		return nil
	})
}
