package audit

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the order in which a round visits holders. One operator may have a thousand nodes that
// each take as long as they can, and nothing is entered until the round ends.
//
// SPEC: The operator whose nodes have taken the least time is asked next. After half the interval, nodes
// of one that has taken a quarter of an hour wait for the next round, where they come first.

// queue is the visits to the nodes of one operator.
type queue struct {
	waiting []*visit // the one whose last visit is longest ago first
	running int
	took    time.Duration
}

// queuesOf sorts visits by operator. A node is in the queue of each that has certified it: none can
// hold up another's node by claiming it.
func queuesOf(visits []*visit) (all []*queue) {
	of := map[ident.PublicKey]*queue{}
	for _, w := range slices.SortedStableFunc(slices.Values(visits), func(a, b *visit) int { return cmp.Compare(a.visited, b.visited) }) {
		for _, operator := range w.operators {
			if of[operator] == nil {
				of[operator] = new(queue)
				all = append(all, of[operator])
			}
			of[operator].waiting = append(of[operator].waiting, w)
		}
	}
	return all
}

func (q *queue) compare(r *queue) int {
	return cmp.Or(cmp.Compare(q.running, r.running), cmp.Compare(q.took, r.took))
}

// visitAll runs visits, several at once. Those that it leaves out are not complete.
func visitAll(ctx context.Context, b *Board, visits []*visit) {
	type ended struct {
		*queue
		after time.Duration
	}
	queues, begun, ends := queuesOf(visits), map[*visit]bool{}, make(chan ended)
	for began, running := time.Now(), 0; ; {
		late := time.Since(began) >= b.rules.Every/2
		queues = slices.DeleteFunc(queues, func(q *queue) bool { return len(q.waiting) == 0 || late && q.took >= challengeLimit })
		if running == askAtOnce || len(queues) == 0 || ctx.Err() != nil {
			if running == 0 {
				return
			}
			e := <-ends
			running, e.running, e.took = running-1, e.running-1, e.took+e.after
			continue
		}
		q := slices.MinFunc(queues, (*queue).compare)
		w := q.waiting[0]
		if q.waiting = q.waiting[1:]; begun[w] {
			continue
		}
		begun[w], running, q.running = true, running+1, q.running+1
		go func() {
			from := time.Now()
			w.run(ctx, b)
			w.complete = ctx.Err() == nil
			ends <- ended{q, time.Since(from)}
		}()
	}
}

// leftOut enters the holders that a whole round had no time for, because their operator's other nodes took it.
// They would else count as serving for as long as that operator likes.
//
// SPEC: Until then they count as holders that answer and prove nothing.
func (b *Board) leftOut(visits []*visit) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := ledger.Millis(b.rules.Now())
	for _, w := range visits {
		if !w.complete && w.at.node != w.auditor.Me {
			b.record(w.at).Mute.heard(nothing, false, 0, now, 3*b.rules.Every)
		}
	}
}
