package tablestore

import (
	"bytes"
	"context"
	"slices"
	"time"

	"holdfast/bucket/journal"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/store/logs"
)

const (
	// settleTime is how long holders are given to cover the logs of a commit.
	settleTime = time.Hour

	// What is swept of one holder in a day. A holder may invent its leftovers.
	sweepBytes = logs.MaxSize
	sweepFiles = 32

	sweepListing = 10 * time.Second
)

// sweeper gives the leftovers at holders a way out: a rest beyond a cut, a part of a row, a copy. Each becomes a
// segment that one commit refers to, and ages out with that commit.
type sweeper struct {
	settled   head // the logs before its end are committed or cut off
	last, day time.Time
	spent     map[ident.PublicKey]allowance

	after    ident.CID // the commit whose successor is being attempted
	attempts int
}

type allowance struct {
	bytes int64
	files int
}

// sweep returns new segments for a commit, and the former seats that may still have leftovers. It does nothing at
// a second attempt, so it cannot make a commit fail for long.
func (w *sweeper) sweep(ctx context.Context, s *Store, el election, former []ident.PublicKey, closer *journal.Closer, seating journal.Seating) (swept []Closed, left []ident.PublicKey) {
	settled := w.settled
	if s.now().Sub(w.last) < settleTime || settled.Epoch > 0 && s.ledger.Now().Sub(settled.Commit.Time) < settleTime {
		return nil, former
	}
	if w.settled, w.last = s.current(), s.now(); settled.Epoch == 0 {
		return nil, former
	}
	w.renewAllowances(s.now())
	nodes := append(seatedNodes([]journal.Seating{seating, {Seats: el.Members}}), former...)
	slices.SortFunc(nodes, ident.PublicKey.Compare)
	nodes = slices.Compact(nodes)
	for i, found := range fan.Map(nodes, fan.All, func(node ident.PublicKey) leftovers { return s.leftovers(ctx, el, settled, node) }) {
		node := nodes[i]
		if (!found.complete || len(found.files) > 0) && slices.Contains(former, node) {
			left = append(left, node)
		}
		for _, f := range found.files {
			if w.allow(node, f.Size) {
				swept = sweepFile(ctx, closer, swept, heldFile{node, f}, seating)
			}
		}
	}
	// A node that has lost its seat since the settled commit may show leftovers only at the next sweep.
	for _, node := range former {
		if !slices.Contains(left, node) && !slices.Contains(settled.Former, node) {
			left = append(left, node)
		}
	}
	return swept, left
}

// sweepFile adds a file's segment to those of a commit, if enough seats have taken it.
func sweepFile(ctx context.Context, closer *journal.Closer, swept []Closed, f heldFile, seating journal.Seating) []Closed {
	segment, placed := closer.Sweep(ctx, f.node, f.File, seating)
	if !placed || slices.ContainsFunc(swept, func(c Closed) bool { return bytes.Equal(c.Descriptor, segment.Descriptor) }) {
		return swept
	}
	return append(swept, Closed(segment))
}

func (w *sweeper) renewAllowances(now time.Time) {
	if now.Sub(w.day) >= 24*time.Hour {
		w.day, w.spent = now, map[ident.PublicKey]allowance{}
	}
}

func (w *sweeper) allow(node ident.PublicKey, size int64) bool {
	a := w.spent[node]
	if a.files >= sweepFiles || a.bytes+size > sweepBytes {
		return false
	}
	w.spent[node] = allowance{a.bytes + size, a.files + 1}
	return true
}

type leftovers struct {
	files    []logs.File
	complete bool
}

// leftovers lists a holder's uncovered files that are older than a commit's open logs, in this lane and in those that it has replaced.
func (s *Store) leftovers(ctx context.Context, el election, settled head, node ident.PublicKey) leftovers {
	ctx, cancel := context.WithTimeout(ctx, sweepListing)
	defer cancel()
	holder, own, found := s.ledger.Logs(node), el.lanes[s.lane()], leftovers{complete: true}
	for key, l := range el.lanes {
		if key != s.lane() && l.generation >= own.generation {
			continue
		}
		var newest uint64
		_, err := journal.List(ctx, holder, logs.Query{From: logs.Name{Lane: key, Epoch: 1, Number: 1}, Uncovered: true}, func(f logs.File) bool {
			recent := key == settled.Commit.Lane && (f.Epoch > settled.Epoch || f.Epoch == settled.Epoch && f.Number >= settled.End.Log) ||
				key == s.lane() && settled.Commit.Lane != key
			if !recent {
				found.files, newest = append(found.files, f), max(newest, f.Epoch)
			}
			return !recent && len(found.files) < sweepFiles
		})
		if err == nil && key != s.lane() && newest > 0 { // a holder lets another lane close only what is fenced
			err = holder.Fence(ctx, key, min(newest, uint64(l.newest.Height)+1), own.order)
		}
		found.complete = found.complete && err == nil
	}
	return found
}
