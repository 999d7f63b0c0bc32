package repair

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// later is the nonce of what belongs to no commit.
var later shardrpc.Nonce

// deliver brings a job's rows to their new holders, who prove that they have them, and
// returns those that have arrived. What is there already, from a steward that was
// interrupted, is not sent again.
func (c *Crew) deliver(ctx context.Context, j Job) ([]Place, error) {
	descriptor, err := j.Descriptor(ctx, j.Segment.CID)
	if err != nil {
		return nil, err
	}
	if ident.SumDagCBOR(descriptor) != j.Segment.CID {
		return nil, errDescriptor
	}
	d, err := erasure.ParseDescriptor(descriptor)
	if err != nil {
		return nil, err
	}
	arrived, todo, refused := c.there(ctx, j, d)
	if len(todo) == 0 {
		return arrived, refused
	}
	rows := make([][]byte, d.N)
	defer func() { c.rows.put(rows...) }()
	had, missed := c.obtain(ctx, j, d, rows, todo)
	arrived, err = c.putAll(ctx, j, d, descriptor, rows, had, arrived)
	return arrived, errors.Join(missed, err, refused)
}

// there tells the rows that their new holders have and prove from those that are to be
// brought. A holder that takes long over it is sent the row, so that it uses up no other row's time.
func (c *Crew) there(ctx context.Context, j Job, d erasure.Descriptor) (arrived, todo []Place, refused error) {
	for _, to := range j.To {
		limited, stop := c.limited(ctx, false)
		has, err := j.Holder(to.Node).Has(limited, []shardrpc.Ref{{Segment: j.Segment.CID, Index: to.Row}})
		isListed := err == nil && len(has) == 1 && has[0]
		switch {
		case isListed && c.proveKept(limited, j, d, to) == nil:
			arrived = append(arrived, to)
		case err == nil && !isListed && keepsRoom(limited, j.Holder(to.Node), d.RowSize()):
			refused = errors.Join(refused, &TargetError{to.Node, shardrpc.ErrKeptRoom})
		default:
			todo = append(todo, to)
		}
		stop()
	}
	return arrived, todo, refused
}

// keepsRoom reports whether a new holder keeps its free space for other participants. It announces that space
// all the same, so its rows would be fetched in vain after every pause.
//
// SPEC: A steward fetches no row for a node whose `info` says that only kept room is left.
func keepsRoom(ctx context.Context, h shardrpc.Holder, size int64) bool {
	info, err := h.Info(ctx)
	return err == nil && info.Kept > 0 && info.Free < size
}

// obtain fills the rows that are to be brought, and returns those that it has.
func (c *Crew) obtain(ctx context.Context, j Job, d erasure.Descriptor, rows [][]byte, todo []Place) ([]Place, error) {
	if len(j.Others) > 0 {
		return c.copiedOrRebuilt(ctx, j, d, rows, todo)
	}
	if j.Move {
		return c.copied(ctx, j, d, rows, todo)
	}
	if err := c.rebuild(ctx, j, d, rows, rowsOf(todo)); err != nil {
		return nil, err
	}
	return todo, nil
}

func rowsOf(places []Place) []int {
	rows := make([]int, len(places))
	for i, p := range places {
		rows[i] = p.Row
	}
	return rows
}

// copied fetches each row that is to be moved from its holder. One that cannot be had keeps
// no other back.
func (c *Crew) copied(ctx context.Context, j Job, d erasure.Descriptor, rows [][]byte, todo []Place) (had []Place, err error) {
	for _, to := range todo {
		from := j.From[slices.IndexFunc(j.From, func(p Place) bool { return p.Row == to.Row })]
		resume := pace.Of(ctx).Pause()
		failed := c.budget.spend(ctx, d.RowSize())
		resume()
		if failed == nil {
			rows[to.Row], failed = c.fetch(ctx, j, d, from)
		}
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("%w: %w", ErrSources, failed))
			continue
		}
		had = append(had, to)
	}
	return had, err
}

// putAll puts rows at once, and returns those that have arrived with what went wrong.
func (c *Crew) putAll(ctx context.Context, j Job, d erasure.Descriptor, descriptor []byte, rows [][]byte, todo, arrived []Place) ([]Place, error) {
	errs := fan.Map(todo, fan.All, func(to Place) error { return c.put(ctx, j, d, descriptor, rows[to.Row], to) })
	for i, to := range todo {
		if errs[i] == nil {
			arrived = append(arrived, to)
		}
	}
	return arrived, errors.Join(errs...)
}

// put brings one row to its new holder, and has it proved.
func (c *Crew) put(ctx context.Context, j Job, d erasure.Descriptor, descriptor, row []byte, to Place) error {
	if err := c.budget.spend(ctx, int64(len(row))); err != nil {
		return err
	}
	err := j.Holder(to.Node).Put(ctx, later, to.Row, descriptor, row)
	if err == nil {
		c.count(0, int64(len(row)))
		err = c.prove(ctx, j, d, to)
	}
	if err != nil {
		return &TargetError{to.Node, err}
	}
	return nil
}

// prove has a holder show one piece of a row, at random. A holder that has withheld the row serves
// all of it: it passes samples anyway, and would be given the row again for ever.
func (c *Crew) prove(ctx context.Context, j Job, d erasure.Descriptor, to Place) error {
	if slices.Contains(j.Unread, to.Row) {
		return c.readWhole(ctx, j, d, to)
	}
	var seed [8]byte
	if _, err := rand.Read(seed[:]); err != nil {
		return err
	}
	size := d.RowSize()
	off := int64(binary.BigEndian.Uint64(seed[:])%uint64(store.Groups(size))) * store.GroupSize
	n := min(store.GroupSize, size-off)
	_, err := j.Holder(to.Node).Range(ctx, shardrpc.Ref{Segment: j.Segment.CID, Index: to.Row}, d.Shards[to.Row], size, off, n, nil)
	return err
}

// proveKept is prove for a row that was not sent. A holder that has lost only some of its groups
// passes most samples, so it serves all of it.
func (c *Crew) proveKept(ctx context.Context, j Job, d erasure.Descriptor, to Place) error {
	if slices.Contains(j.Back, to.Row) {
		return c.readWhole(ctx, j, d, to)
	}
	return c.prove(ctx, j, d, to)
}

// readWhole reads a row from a holder and verifies it.
func (c *Crew) readWhole(ctx context.Context, j Job, d erasure.Descriptor, at Place) error {
	if err := c.budget.spend(ctx, d.RowSize()); err != nil {
		return err
	}
	row, err := c.fetch(ctx, j, d, at)
	c.rows.put(row)
	return err
}
