package object

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"holdfast/erasure"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/internal/system/memory"
)

// fetchWhole fills buf, which has the length of the k data rows, with the sealed segment.
func (r *Reader) fetchWhole(ctx context.Context, t *target, buf []byte) error {
	data := make([][]byte, t.k())
	for row := range data {
		data[row] = slotOf(buf, row, t.row)
	}
	return r.orSearch(ctx, t, 0, data, func() error { return r.wholeFromHolders(ctx, t, buf) })
}

// wholeFromHolders fetches k data rows at once, straight to their places, and parity rows in place
// of those that are missing, wrong or late. A healthy segment is decoded only for
// exercise, for rows of this machine, or in stripes. If that finds it ill-coded, its data rows are still what they are.
func (r *Reader) wholeFromHolders(ctx context.Context, t *target, buf []byte) error {
	first, spare, good := r.candidates(t)
	healthy := len(good) == t.n()
	if r.mayStripe(t) {
		defer r.stripes.measure(r.cfg.Line)()
	}
	if r.mayStripe(t) && len(good) > t.k() && !r.stripes.fast.Load() {
		err := (&striping{r: r, t: t, buf: buf, good: good}).fetch(ctx)
		if err == nil || ctx.Err() != nil {
			return err
		}
		if healthy && errors.Is(err, ErrIllCoded) {
			r.cfg.IllCoded(t.segment)
		}
		return r.fetchRows(ctx, t, buf, first, spare) // which asks all holders, and gives the verdict
	}
	rows, others, decodes := r.exercise(t, first, spare, healthy)
	if !decodes {
		rows, others, decodes = r.withNear(t, first, spare, good)
	}
	err := r.fetchRows(ctx, t, buf, rows, others)
	if decodes && errors.Is(err, ErrIllCoded) {
		r.cfg.IllCoded(t.segment)
		return r.fetchRows(ctx, t, buf, first, spare)
	}
	return err
}

// fetchRows fetches k rows, each slot's first choice or a spare, and decodes what is
// missing among the data rows.
func (r *Reader) fetchRows(ctx context.Context, t *target, buf []byte, first, spare []int) error {
	g := &gathering{r: r, t: t, pace: r.rowPace, size: t.row, spare: spare}
	if t.ahead {
		g.flow = &r.flow
	}
	g.fetch = func(ctx context.Context, _, row int, dst []byte) error { return r.fetchRow(ctx, t, row, dst) }
	rows, err := g.gather(ctx, first, t.slots(buf, span{0, t.row}))
	if err != nil {
		return r.salvageWhole(ctx, t, buf, err)
	}
	rebuilt, err := r.arrange(t, buf, rows, span{0, t.row})
	if err != nil {
		return err
	}
	return r.checkRebuilt(t, buf, rebuilt)
}

func slotOf(buf []byte, slot int, row int64) []byte {
	return buf[int64(slot)*row : int64(slot+1)*row : int64(slot+1)*row]
}

// slots returns some columns of each of a buffer's k rows.
func (t *target) slots(buf []byte, c span) [][]byte {
	slots := make([][]byte, t.k())
	for slot := range slots {
		slots[slot] = slotOf(buf, slot, t.row)[c.from:c.to:c.to]
	}
	return slots
}

// candidates returns the row that each slot begins with, its own if its holder is
// in good repute, and all other rows that have a holder, suspects last. Good
// are the rows of all holders in good repute.
func (r *Reader) candidates(t *target) (first, spare, good []int) {
	var suspects []int
	first = make([]int, t.k())
	for row := range t.n() {
		node := t.node(row)
		isData := row < t.k()
		switch {
		case node.IsZero():
		case r.avoids(t, row):
			suspects = append(suspects, row)
		case isData:
			first[row], good = row, append(good, row)
			continue
		default:
			spare, good = append(spare, row), append(good, row)
		}
		if isData {
			first[row] = -1
		}
	}
	if len(spare) > 0 { // not always the same parity rows first
		h := t.segment.Hash()
		spare = rotated(spare, int(h[0])%len(spare))
	}
	return first, append(spare, suspects...), good
}

// fetchRow fetches one verified row into dst.
func (r *Reader) fetchRow(ctx context.Context, t *target, row int, dst []byte) error {
	defer r.rates.Follow(t.node(row), pace.Of(ctx))()
	begun := time.Now()
	p, err := r.cfg.Holder(t.node(row)).Get(ctx, t.ref(row), t.cid(row), t.row, dst[:0])
	if err != nil {
		return err
	}
	if &p[0] != &dst[0] {
		copy(dst, p)
	}
	r.rowPace.Took(t.row, pace.Finish{Took: time.Since(begun), Far: pace.Of(ctx).IsFar()})
	r.cfg.Counters.Fetched.Add(t.row)
	return nil
}

// columns is how wide a stripe is decoded at a time, in cache.
const columns = 32 << 10

// span is some columns of a segment's rows.
type span struct{ from, to int64 }

// arrange puts some columns of the data rows where they belong, when slots hold other rows. Those
// that are missing are rebuilt in place, and returned for checkRebuilt.
func (r *Reader) arrange(t *target, buf []byte, rows []int, c span) (rebuilt []int, err error) {
	there := make(map[int]int, len(rows)) // row -> slot
	for slot, row := range rows {
		there[row] = slot
	}
	var moves []int
	for row := range rows {
		if rows[row] == row {
			continue
		}
		moves = append(moves, row)
		if _, ok := there[row]; !ok {
			rebuilt = append(rebuilt, row)
		}
	}
	if len(moves) == 0 {
		return nil, nil
	}
	coder, err := r.coders.get(t.Descriptor.Code())
	if err == nil {
		err = decoding{coder, t, there, moves, rebuilt}.run(buf, c)
	}
	if err != nil {
		return nil, fmt.Errorf("segment %v: %w", t.segment, err)
	}
	return rebuilt, nil
}

// decoding is the work of arrange.
type decoding struct {
	coder   *erasure.Coder
	t       *target
	there   map[int]int // row -> slot
	moves   []int       // data rows that are not in their slots
	rebuilt []int       // of moves, those that are in no slot
}

func (d decoding) run(buf []byte, c span) error {
	coder, t, there, moves, rebuilt := d.coder, d.t, d.there, d.moves, d.rebuilt
	scratch := make([]byte, len(moves)*columns)
	stripe := make([][]byte, t.n())
	for at := c.from; at < c.to; at += columns {
		width := min(columns, c.to-at)
		clear(stripe)
		for row, slot := range there {
			stripe[row] = slotOf(buf, slot, t.row)[at : at+width]
		}
		for i, row := range moves {
			out := scratch[i*columns : i*columns+int(width) : (i+1)*columns]
			if p := stripe[row]; p != nil {
				copy(out, p)
			} else {
				stripe[row] = out[:0]
			}
		}
		if err := coder.Rebuild(stripe, rebuilt); err != nil {
			return err
		}
		for i, row := range moves {
			copy(slotOf(buf, row, t.row)[at:at+width], scratch[i*columns:])
		}
	}
	return nil
}

// checkRebuilt hashes the rows that were rebuilt, two at a time. One that is not the descriptor's
// means that the segment is ill-coded.
func (r *Reader) checkRebuilt(t *target, buf []byte, rebuilt []int) error {
	wrong := fan.Map(rebuilt, 2, func(row int) bool { return ident.SumRaw(slotOf(buf, row, t.row)) != t.cid(row) })
	for i, row := range rebuilt {
		if wrong[i] {
			return fmt.Errorf("segment %v: %w: row %d", t.segment, ErrIllCoded, row)
		}
	}
	if len(rebuilt) > 0 {
		r.cfg.Counters.Decoded.Add(1)
	}
	return nil
}

// coders keeps one coder for each code.
type coders struct {
	mu sync.Mutex
	m  map[erasure.Code]*erasure.Coder
}

func (c *coders) get(code erasure.Code) (*erasure.Coder, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if k := c.m[code]; k != nil {
		return k, nil
	}
	k, err := erasure.NewCoder(code)
	if err != nil {
		return nil, err
	}
	if c.m == nil {
		c.m = map[erasure.Code]*erasure.Coder{}
	}
	c.m[code] = k
	return k, nil
}

// Whole fetches a segment completely, verified, and rebuilt where rows are missing.
// The result is the caller's; its capacity is that of k whole rows, zeros behind
// its end, so that it can be coded again.
func (r *Reader) Whole(ctx context.Context, segment ident.CID) ([]byte, error) {
	return r.WholeWithRoom(ctx, segment, 0)
}

// WholeWithRoom is Whole with a capacity of at least so many bytes, for a caller that goes on working in the result.
func (r *Reader) WholeWithRoom(ctx context.Context, segment ident.CID, capacity int64) ([]byte, error) {
	ctx, leave, err := r.enter(ctx)
	if err != nil {
		return nil, fmt.Errorf("fetch segment: %w", err)
	}
	defer leave()
	t, err := r.locate(segment)
	if err != nil {
		return nil, fmt.Errorf("fetch segment: %w", err)
	}
	if t.padded() > wholeLimit/2 {
		memory.Reclaim() // of the segment before
	}
	buf := make([]byte, t.padded(), max(t.padded(), capacity))
	if err := r.fetchWhole(ctx, t, buf); err != nil {
		return nil, fmt.Errorf("fetch segment: %w", orCause(ctx, err))
	}
	return buf[:t.size()], nil
}
