package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p/shardrpc"
)

// gather fetches any k rows, each compared with the descriptor, into rows, which is
// empty. A source that fails or is slow is replaced. The caller gives the buffers
// back, also after an error.
func (c *Crew) gather(ctx context.Context, j Job, d erasure.Descriptor, rows [][]byte) error {
	sources := c.order(j)
	g := pace.Gathering{Needed: d.Code().K, Size: d.RowSize(), Trials: &c.trials}
	for _, from := range sources {
		g.Sources = append(g.Sources, from.Node)
	}
	g.Fetch = func(ctx context.Context, source int) error {
		resume := pace.Of(ctx).Pause()
		err := c.budget.spend(ctx, d.RowSize())
		resume()
		if err == nil {
			ended := c.speeds.Ask(sources[source].Node, d.RowSize())
			rows[sources[source].Row], err = c.fetch(ctx, j, d, sources[source])
			ended(err == nil)
		}
		return err
	}
	if have, failures := g.Run(ctx); have < g.Needed {
		return fmt.Errorf("%w: %d of %d: %w", ErrSources, have, g.Needed, errors.Join(append(failures, ctx.Err())...))
	}
	return nil
}

// order is the sources, those of this node first; then those that would send soonest. Equal ones begin with
// another one for each segment, so that all share the work. Those that the plan has put last, because
// they may not answer, stay behind.
func (c *Crew) order(j Job) []Place {
	own, rest := []Place(nil), []Place(nil)
	for _, p := range j.From {
		if p.Node == c.Self {
			own = append(own, p)
		} else {
			rest = append(rest, p)
		}
	}
	if sure := j.Sure - len(own); sure > 1 {
		hash := j.Segment.CID.Hash()
		at := int(hash[0]) % sure
		rest = append(append(append([]Place(nil), rest[at:sure]...), rest[:at]...), rest[sure:]...)
		c.soonestFirst(rest[:sure], j.Segment.RowSize)
	}
	return append(own, rest...)
}

// SPEC: It first asks the holders that would send soonest, by their speed so far and by what they still owe it.
func (c *Crew) soonestFirst(sources []Place, size int64) {
	takes := map[Place]time.Duration{}
	for _, at := range sources {
		takes[at] = c.speeds.Prospect(at.Node, size).Takes
	}
	slices.SortStableFunc(sources, func(a, b Place) int { return cmp.Compare(takes[a], takes[b]) })
}

// fetch gets one row from its holder, compared with its name. It was paid for.
func (c *Crew) fetch(ctx context.Context, j Job, d erasure.Descriptor, from Place) ([]byte, error) {
	buffer := c.rows.get(d.RowSize())
	data, err := j.Holder(from.Node).Get(ctx, shardrpc.Ref{Segment: j.Segment.CID, Index: from.Row}, d.Shards[from.Row], d.RowSize(), buffer)
	if err != nil {
		c.rows.put(buffer)
		return nil, fmt.Errorf("row %d: %w", from.Row, err)
	}
	c.count(int64(len(data)), 0)
	return data, nil
}

func (c *Crew) count(read, written int64) {
	if c.Moved != nil {
		c.Moved(read, written)
	}
}

// spareLimit is how long a failed holder has to prove a row.
const spareLimit = 10 * time.Second

// withSpare adds to a job's sources the spare rows of which their holders prove a group, as in an
// audit. If too few do, no row has been fetched in vain.
func (c *Crew) withSpare(ctx context.Context, j Job, d erasure.Descriptor) (Job, error) {
	var failed error
	for _, at := range j.Spare {
		within, cancel := context.WithTimeout(ctx, spareLimit)
		err := c.prove(within, j, d, at)
		cancel()
		if failed = errors.Join(failed, err); err == nil {
			j.From = append(slices.Clip(j.From), at)
		}
	}
	if k := d.Code().K; failed != nil && len(j.From) < k {
		return j, fmt.Errorf("%w: %d of %d: %w", ErrSources, len(j.From), k, failed)
	}
	return j, nil
}

// rebuild makes the wanted rows of any k.
func (c *Crew) rebuild(ctx context.Context, j Job, d erasure.Descriptor, rows [][]byte, want []int) error {
	j, err := c.withSpare(ctx, j, d)
	if err != nil {
		return err
	}
	if err := c.gather(ctx, j, d, rows); err != nil {
		return err
	}
	want = slices.DeleteFunc(slices.Clone(want), func(row int) bool { return len(rows[row]) > 0 }) // spare rows that were read
	for _, row := range want {
		rows[row] = c.rows.get(d.RowSize())
	}
	coder, err := c.coder(d.Code())
	if err != nil {
		return err
	}
	if err = compute(coder, d, rows, want); !errors.Is(err, ErrIllCoded) {
		return err
	}
	// A segment that is called ill-coded is never repaired again: not for a failing memory here.
	for row, data := range rows {
		if slices.Contains(want, row) {
			rows[row] = data[:0]
		} else if len(data) > 0 && ident.SumRaw(data) != d.Shards[row] {
			return fmt.Errorf("%w: row %d has changed in memory", ErrSources, row)
		}
	}
	return compute(coder, d, rows, want)
}

// compute fills the wanted rows from the others, and compares them with their names.
func compute(coder *erasure.Coder, d erasure.Descriptor, rows [][]byte, want []int) error {
	if err := coder.Rebuild(rows, want); err != nil {
		return err
	}
	for _, row := range want {
		// SPEC: If verified rows rebuild to a CID other than the descriptor's, the segment was
		// ill-coded by its writer.
		if ident.SumRaw(rows[row]) != d.Shards[row] {
			return fmt.Errorf("%w: row %d", ErrIllCoded, row)
		}
	}
	return nil
}
