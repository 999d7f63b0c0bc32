package object

import (
	"context"
	"errors"
	"sync"

	"holdfast/p2p/salvage"
	"holdfast/p2p/shardrpc"
	"holdfast/seal"
	"holdfast/vault/index"
)

// This file holds the rule of when damaged shards are read.
//
// SPEC: Readers can combine the good groups of damaged shards when too few are whole.

// damaged returns a segment to be read so, or nil where no holder has spoken of damage: of
// those that are silent nothing can be had either.
func (r *Reader) damaged(t *target, err error) *salvage.Segment {
	var short *shortage
	if !errors.As(err, &short) || short.admitted == 0 {
		return nil
	}
	s := &salvage.Segment{CID: t.segment, Descriptor: t.Descriptor, Holders: make([]shardrpc.Holder, t.n())}
	for row := range t.n() {
		if node := t.node(row); !node.IsZero() {
			s.Holders[row] = r.cfg.Holder(node)
		}
	}
	return s
}

// salvageWhole is fetchRows for a segment that has failed with err. It returns that error if it
// fails as well.
func (r *Reader) salvageWhole(ctx context.Context, t *target, buf []byte, err error) error {
	s := r.damaged(t, err)
	if s == nil || ctx.Err() != nil {
		return err
	}
	var group sync.WaitGroup
	errs := make([]error, t.k())
	for row := range t.k() {
		group.Go(func() { errs[row] = s.Row(ctx, row, slotOf(buf, row, t.row)) })
	}
	group.Wait()
	return r.salvaged(t, err, errors.Join(errs...))
}

// salvagePiece is rebuildPiece for one that has failed with err.
func (r *Reader) salvagePiece(ctx context.Context, t *target, p piece, err error) error {
	s := r.damaged(t, err)
	if s == nil || ctx.Err() != nil {
		return err
	}
	return r.salvaged(t, err, s.Range(ctx, p.row, p.off, p.dst))
}

// salvageOwn ends a piece after rebuildPiece and the failure of the row's own holder. If only that
// one has spoken of damage, its copy has not been tried yet, and the others have no more to give.
func (r *Reader) salvageOwn(ctx context.Context, t *target, p piece, rebuilt, direct error) error {
	err := with(rebuilt, direct)
	s := r.damaged(t, err)
	if s == nil || ctx.Err() != nil || r.damaged(t, rebuilt) != nil {
		return err
	}
	clear(s.Holders[:p.row])
	clear(s.Holders[p.row+1:])
	return r.salvaged(t, err, s.Range(ctx, p.row, p.off, p.dst))
}

func (r *Reader) salvaged(t *target, before, now error) error {
	switch {
	case now == nil:
		r.cfg.Salvaged(t.segment)
		return nil
	case errors.Is(now, salvage.ErrIllCoded) && !r.cfg.Guesses:
		return errors.Join(ErrIllCoded, now)
	}
	return before
}

// readStart is readRange, but after a failure p has the bytes before the first missing one, and then zeros.
func (r *Reader) readStart(ctx context.Context, t *target, off int64, p []byte) error {
	err := r.readRange(ctx, t, off, p)
	if err == nil {
		return nil
	}
	good := 0
	for bad, try := len(p), 1; try < bad && try > good && ctx.Err() == nil; try = (good + bad) / 2 {
		if r.readRange(ctx, t, off+int64(good), p[good:try]) == nil {
			good = try
		} else {
			bad = try
		}
	}
	clear(p[good:])
	return err
}

// readWithoutEnd reads a chunk from the head of its section and from body, which it fills.
func (r *Reader) readWithoutEnd(ctx context.Context, t *target, p index.Place, body extent, dst []byte) ([]byte, error) {
	size := int64(p.Sealed)
	o := r.openings.get(sectionName{p.Segment, size})
	head := o.head.Load()
	if head == nil {
		head = &extent{0, make([]byte, min(seal.HeadSize, size))}
		lacking := r.readStart(ctx, t, 0, head.p) // the header is shorter
		key, err := seal.UnwrapHead(head.p, r.cfg.Identities)
		if err != nil {
			return nil, errors.Join(lacking, err)
		}
		o.setKey(key)
	}
	if err := r.readRange(ctx, t, body.off, body.p); err != nil {
		return nil, err
	}
	key, _ := o.fileKey()
	s, err := seal.OpenDamagedSection(extents{size, []extent{body, *head}}, size, key)
	if err != nil {
		return nil, err
	}
	plain, err := s.ReadChunk(dst, p.Row)
	if err == nil { // only now is the nonce in the head proved
		o.head.Store(head)
	}
	return plain, err
}
