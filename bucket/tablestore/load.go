package tablestore

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	bolt "go.etcd.io/bbolt"
)

// loadBatch is the weight of the rows that one transaction of the local file loads.
const loadBatch = 512 << 10

// rebuild loads the table as it is at a commit's end, with the records that further then applies, unless it is nil.
// The copy is complete also if further fails. It is written once and in the order of the keys: the base has that
// order, and all later changes are sorted first.
func (r *replica) rebuild(ctx context.Context, h head, further func() error) (err error) {
	if err := r.local.reset(); err != nil {
		return err
	}
	later, err := newSorter(r.local.path+".sort", sortMemory)
	if err != nil {
		return err
	}
	r.sorting = later
	defer func() { later.close(); r.sorting = nil }()
	base := h.Runs[:min(1, len(h.Runs))]
	r.only.beginWith(h.Runs)
	sources := sourcesOf(h.Runs)
	if err := r.readRuns(ctx, sources[len(base):], r.only.ranges, later.add); err != nil {
		return err
	}
	r.local.durable.Store(&layer{mark: mark{Number: upto(h.Runs), Time: h.Time, At: h.Replay}, tree: newTree(), floor: upto(h.Runs)})
	if err = r.replayClosed(ctx, h, nil); errors.Is(err, errAstray) {
		return fmt.Errorf("%w: the logs of commit %.8s do not lead to its end", ErrMalformed, h.Commit.Entry.Hex())
	} else if err != nil {
		return err
	}
	var failure error
	if further != nil {
		failure = further()
	}
	end := r.local.durable.Load().mark
	if err := r.merge(ctx, sources[:len(base)], &loader{local: r.local, inRuns: upto(h.Runs), last: end.Number}); err != nil {
		return err
	}
	if err := r.local.set(func(s *saved) { s.Mark, s.Base, s.Complete = end, upto(base), true }); err != nil {
		return err
	}
	return failure
}

// merge gives a loader the base, if there is one, and the sorted changes.
func (r *replica) merge(ctx context.Context, base []*runSource, l *loader) error {
	add := func(c *change) error { return l.add(ctx, c) }
	err := r.readRuns(ctx, base, r.only.ranges, func(c *change) error {
		if err := r.sorting.drain(c.Key, add); err != nil {
			return err
		}
		return add(c)
	})
	if err != nil {
		return err
	}
	if err := r.sorting.drain(nil, add); err != nil {
		return err
	}
	return l.flush(ctx)
}

// loader fills an empty local file with changes that come in the order of their keys. The last of each key counts.
type loader struct {
	local  *local
	inRuns uint64 // the last transaction of the runs
	last   uint64 // and of the table
	batch  []weighed
	weight int64
}

// weighed is a change with the greatest weight that its row has had.
type weighed struct {
	*change
	heft int64
}

func (l *loader) add(ctx context.Context, c *change) error {
	// Replayed changes share one number, as those of a run do, so the index of changes grows at few places.
	// A number that is too high only lets a later run repeat the change.
	if c.number > l.inRuns {
		c.number = l.last
	}
	if n := len(l.batch) - 1; n >= 0 {
		switch order := bytes.Compare(l.batch[n].Key, c.Key); {
		case order == 0:
			l.batch[n], l.weight = weighed{c, max(l.batch[n].heft, weight(c.Row))}, l.weight+weight(c.Row)
			return nil
		case order > 0:
			// SPEC: The keys of the base MUST ascend.
			return fmt.Errorf("%w: the keys of its base do not ascend", ErrMalformed)
		case l.weight >= loadBatch:
			if err := l.flush(ctx); err != nil {
				return err
			}
		}
	}
	l.batch, l.weight = append(l.batch, weighed{c, weight(c.Row)}), l.weight+weight(c.Row)
	return nil
}

func (l *loader) flush(ctx context.Context) error {
	batch := l.batch
	l.batch, l.weight = batch[:0], 0
	if err := ctx.Err(); err != nil || len(batch) == 0 {
		return err
	}
	return l.local.update(func(tx *bolt.Tx, s *saved) error {
		w := newRowWriter(tx, s)
		w.rows.FillPercent = 0.9
		for _, c := range batch {
			if err := w.put(c.change, c.heft); err != nil {
				return err
			}
		}
		return w.countLive(tx)
	})
}
