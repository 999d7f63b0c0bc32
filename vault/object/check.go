package object

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
)

// ShardCheck is what was found out about one shard.
type ShardCheck struct {
	Index    int
	Node     ident.PublicKey // the zero key: it is with nobody
	Claimed  bool            // the node says that it has it
	Verified int64           // bytes that were read and are right
	Err      error           // nil if all that was asked for went well
}

// SegmentCheck is what was found out about a segment, shard by shard.
type SegmentCheck struct {
	Shards   []ShardCheck
	IllCoded bool // rows that are right by their CIDs do not belong together
	Searched bool // too few shards are good, and a search has read all its data
}

// Good returns how many shards are all right, as far as was asked.
func (c SegmentCheck) Good() int {
	n := 0
	for _, s := range c.Shards {
		if s.Err == nil {
			n++
		}
	}
	return n
}

const (
	// checkWidth is how many columns of all rows are compared at once: n times that
	// is what a check takes up.
	checkWidth = 512 << 10
	checkAlign = 16 << 10 // a group of the shards' Bao trees
	// askedAtOnce is how many segments a holder is asked about in one go, and readAtOnce
	// how many are read.
	askedAtOnce = 1 << 10
	readAtOnce  = 2
)

// Placed is a segment and where it is.
type Placed struct {
	Segment ident.CID
	Location

	// Look, unless nil, is given the segment if all of it was read and its data rows are sound. The segment is
	// valid during the call. Several calls may run at once.
	Look func(context.Context, Checked)
}

// CheckShards asks the holders of a segment whether they have their shards. With
// readData above 0 it reads that fraction of every shard, n rows and not only k, at
// a place that nobody can foresee, and verifies it; and that the rows belong
// together. What is wrong stands in the result; the error is only for what kept it
// from asking.
func (r *Reader) CheckShards(ctx context.Context, segment ident.CID, l Location, readData float64) (SegmentCheck, error) {
	all, err := r.CheckSegments(ctx, []Placed{{Segment: segment, Location: l}}, readData, func(int) {})
	if err != nil {
		return SegmentCheck{}, err
	}
	return all[0], nil
}

// CheckSegments is CheckShards for many segments: each holder is asked about a thousand of
// them at once. Done is told how many are through, one call at a time.
func (r *Reader) CheckSegments(ctx context.Context, all []Placed, readData float64, done func(int)) ([]SegmentCheck, error) {
	ctx, leave, err := r.enter(ctx)
	if err != nil {
		return nil, fmt.Errorf("check segment: %w", err)
	}
	defer leave()
	var out []SegmentCheck
	for some := range slices.Chunk(all, askedAtOnce) {
		targets, checks := make([]*target, len(some)), make([]SegmentCheck, len(some))
		for i, p := range some {
			if targets[i], err = newTarget(p.Segment, p.Location); err != nil {
				return nil, fmt.Errorf("check segment: %w", err)
			}
			checks[i].Shards = make([]ShardCheck, targets[i].n())
		}
		r.askHolders(ctx, targets, checks)
		if readData > 0 && ctx.Err() == nil {
			err = r.readAll(ctx, some, targets, checks, min(readData, 1), func(n int) { done(len(out) + n) })
		}
		if err := cmp.Or(context.Cause(ctx), err); err != nil {
			return nil, fmt.Errorf("check segment: %w", err)
		}
		out = append(out, checks...)
		done(len(out))
	}
	return out, nil
}

// readAll reads a part of each segment.
func (r *Reader) readAll(ctx context.Context, placed []Placed, targets []*target, checks []SegmentCheck, fraction float64, done func(int)) error {
	wholes := newPool(fullBuffer, min(readAtOnce, r.cfg.CacheSegments))
	defer wholes.release()
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(readAtOnce)
	var mu sync.Mutex
	count := 0
	for i, t := range targets {
		g.Go(func() error {
			var err error
			if look := placed[i].Look; look != nil && fraction == 1 && t.size() <= wholeLimit {
				err = r.compareAndLook(ctx, t, &checks[i], wholes, look)
			} else {
				err = r.compareRows(ctx, t, &checks[i], fraction, nil)
			}
			if fraction == 1 && checks[i].Good() < t.k() {
				checks[i].Searched = r.searchWhole(ctx, t)
			}
			mu.Lock()
			defer mu.Unlock()
			count++
			done(count)
			return err
		})
	}
	return g.Wait()
}

// askHolders asks every holder once for all its shards.
func (r *Reader) askHolders(ctx context.Context, targets []*target, checks []SegmentCheck) {
	type asked struct {
		refs   []shardrpc.Ref
		shards []*ShardCheck
	}
	held := map[ident.PublicKey]*asked{}
	for i, t := range targets {
		for row := range checks[i].Shards {
			node, s := t.node(row), &checks[i].Shards[row]
			*s = ShardCheck{Index: row, Node: node}
			if node.IsZero() {
				s.Err = errNobody
				continue
			}
			if held[node] == nil {
				held[node] = &asked{}
			}
			held[node].refs, held[node].shards = append(held[node].refs, t.ref(row)), append(held[node].shards, s)
		}
	}
	var group sync.WaitGroup
	for node, a := range held {
		group.Go(func() {
			has, err := r.cfg.Holder(node).Has(ctx, a.refs)
			for i, ref := range a.refs {
				s := a.shards[i]
				s.Claimed = err == nil && i < len(has) && has[i]
				if s.Err = err; err == nil && !s.Claimed {
					s.Err = shardrpc.ErrNotFound
				}
				if s.Err != nil && ctx.Err() == nil {
					r.fault(node, ref, s.Err)
				}
			}
		})
	}
	group.Wait()
}

// compareAndLook is compareRows for a whole segment, which it keeps in a buffer of the pool for Placed.Look.
func (r *Reader) compareAndLook(ctx context.Context, t *target, c *SegmentCheck, wholes *pool, look func(context.Context, Checked)) error {
	whole, ok := wholes.get(ctx.Done())
	if !ok {
		return context.Cause(ctx)
	}
	defer wholes.put(whole)
	if err := cmp.Or(r.compareRows(ctx, t, c, 1, whole), ctx.Err()); err != nil {
		return err
	}
	lacksData := slices.ContainsFunc(c.Shards[:t.k()], func(s ShardCheck) bool { return s.Err != nil })
	if !lacksData && !c.IllCoded {
		look(ctx, Checked{r, t, whole[:t.size()]})
	}
	return nil
}

// compareRows reads columns of all rows that are still good, at the same time. Those of the data rows go to their
// places in whole, unless that is nil.
func (r *Reader) compareRows(ctx context.Context, t *target, c *SegmentCheck, fraction float64, whole []byte) error {
	coder, err := r.coders.get(t.Descriptor.Code())
	if err != nil {
		return err
	}
	off, end := portion(t.row, fraction)
	stripe, again := make([][]byte, t.n()), make([][]byte, t.n())
	for i := range stripe {
		stripe[i], again[i] = make([]byte, min(checkWidth, end-off)), make([]byte, min(checkWidth, end-off))
	}
	for ; off < end && ctx.Err() == nil; off += checkWidth {
		width := min(checkWidth, end-off)
		if whole != nil {
			copy(stripe, t.slots(whole, span{off, off + width}))
		}
		r.readStripe(ctx, t, c, stripe, off, width)
		same, err := belongTogether(coder, t, c, stripe, again, int(width))
		if err != nil {
			return err
		}
		c.IllCoded = c.IllCoded || !same
	}
	return nil
}

// portion returns which columns to read: a fraction of them, from a random place.
func portion(row int64, fraction float64) (off, end int64) {
	n := int64(math.Ceil(fraction * float64(row)))
	n = min(row, (n+checkAlign-1)/checkAlign*checkAlign)
	if room := (row - n) / checkAlign; room > 0 {
		off = rand.Int64N(room+1) * checkAlign
	}
	if n > 0 && row-off-n < checkAlign { // no other place covers the row's last, shorter group
		return off, row
	}
	return off, off + n
}

func (r *Reader) readStripe(ctx context.Context, t *target, c *SegmentCheck, stripe [][]byte, off, width int64) {
	var group sync.WaitGroup
	for row := range c.Shards {
		s := &c.Shards[row]
		if s.Err != nil {
			continue
		}
		group.Go(func() {
			err := r.fetchColumns(ctx, t, row, off, stripe[row][:width])
			if err == nil {
				s.Verified += width
				return
			}
			if s.Err = err; ctx.Err() == nil {
				r.fault(s.Node, t.ref(row), err)
			}
		})
	}
	group.Wait()
}

// belongTogether rebuilds all rows but k of the good ones, and compares.
func belongTogether(coder *erasure.Coder, t *target, c *SegmentCheck, stripe, again [][]byte, width int) (bool, error) {
	from := make([][]byte, t.n())
	var others []int
	used := 0
	for row, s := range c.Shards {
		switch {
		case s.Err != nil:
		case used < t.k():
			from[row] = stripe[row][:width]
			used++
		default:
			from[row] = again[row][:0]
			others = append(others, row)
		}
	}
	if len(others) == 0 {
		return true, nil
	}
	if err := coder.Rebuild(from, others); err != nil {
		return false, err
	}
	for _, row := range others {
		if !bytes.Equal(from[row], stripe[row][:width]) {
			return false, nil
		}
	}
	return true, nil
}
