package journal

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"holdfast/erasure"
	"holdfast/internal/fan"
)

// This file holds the rule of which holders are asked for a range.

const (
	hedgeTime = 250 * time.Millisecond // after which another row of an open log is asked too, besides the time for the bytes
	hedgeRate = 1 << 20
	hedgeWait = 3 // a request may wait for others at its holder, up to this many times its own size in all
)

// choosing is held from the choice of holders until their load counts, so that stripes which start together choose different ones.
var choosing sync.Mutex

// stripe is the same range of one data row, or of all k.
type stripe struct {
	from, to int64
	extents  []*extent
	whole    bool     // all data rows are wanted, so any k rows cost the same
	data     [][]byte // by index
	senders  []Row    // of the rows in data that were not rebuilt
	buffers  [][]byte // that nothing else uses

	first, spare []Row // that were not asked yet, under choosing
}

// stripesOf returns one stripe if the extents fill at least nine tenths of it, and otherwise one for each extent.
//
// SPEC: A read that needs the same range of all k data rows takes it from the k holders with the fewest bytes under way.
func stripesOf(code erasure.Code, extents []*extent, rows []Row) (stripes []*stripe) {
	all, wanted, filled := &stripe{from: extents[0].from, extents: extents, whole: true}, map[int]bool{}, int64(0)
	for _, e := range extents {
		all.from, all.to, filled, wanted[e.row] = min(all.from, e.from), max(all.to, e.to), filled+e.to-e.from, true
		stripes = append(stripes, &stripe{from: e.from, to: e.to, extents: []*extent{e}})
	}
	size := all.to - all.from
	if len(wanted) == code.K && len(rows) > code.K && size <= maxExtent && 10*filled >= 9*size*int64(code.K) {
		return []*stripe{all}
	}
	return stripes
}

// order returns the rows that have the range, the best first.
func (s *stripe) order(code erasure.Code, rows []Row) []Row {
	rows = slices.DeleteFunc(slices.Clone(rows), func(r Row) bool { return r.Size < s.to || r.Index < 0 || r.Index >= code.N })
	if !s.whole {
		return preferred(rows, s.extents[0].row)
	}
	busy := map[*Health]int64{}
	for _, r := range rows {
		busy[r.Health] = r.Health.load(0)
		if r.Health.suspected() {
			busy[r.Health] += 1 << 60
		} else if r.Unproven != nil && r.Unproven.IsNear() {
			busy[r.Health] -= 1 << 60
		}
	}
	slices.SortStableFunc(rows, func(a, b Row) int { return cmp.Or(cmp.Compare(busy[a.Health], busy[b.Health]), a.Index-b.Index) })
	return rows
}

// fetch gives the extents their data. It asks the wanted row alone if it can, else k rows, and one more for each that fails or is late.
func (s *stripe) fetch(ctx context.Context, code erasure.Code, rows []Row) error {
	choosing.Lock()
	rows, s.data = s.order(code, rows), make([][]byte, code.N)
	late := make(chan time.Time, len(rows))
	g := fan.Gathering[Row, sent]{Sources: rows, First: code.K, Needed: code.K, Late: late}
	if !s.whole && len(rows) > 0 && rows[0].Index == s.extents[0].row {
		if g.First = 1; rows[0].Verified { // it is rebuilt by its own Read
			g.Sources = rows[:1]
		}
	}
	s.first, s.spare = rows[:min(g.First, len(rows))], rows[min(g.First, len(rows)):]
	for _, r := range s.first {
		r.Health.load(s.to - s.from)
	}
	choosing.Unlock()
	g.Fetch = func(ctx context.Context, _ Row) (sent, error) {
		r, done := s.nextRow(code)
		defer done()
		p, err := r.hedged(ctx, s.from, s.to-s.from, func() { late <- time.Now() })
		return sent{r, p}, err
	}
	g.Take = func(_ Row, got sent) bool {
		r, p := got.by, got.data
		if r.Verified || r.Unproven != nil {
			s.buffers = append(s.buffers, p)
		}
		if s.data[r.Index] == nil {
			s.data[r.Index], s.senders = p, append(s.senders, r)
		}
		return len(s.senders) >= code.K || !s.whole && s.data[s.extents[0].row] != nil
	}
	if enough, failures := g.Run(ctx); !enough && len(rows) > 0 && rows[0].Verified {
		return cmp.Or(errors.Join(failures...), ErrUnreadable)
	} else if !enough {
		return errors.Join(ErrUnreadable, errors.Join(failures...))
	}
	return s.complete(code)
}

// sent is a holder's answer.
type sent struct {
	by   Row
	data []byte
}

// nextRow returns the row to ask now, whose load counts until done is called. A further row is chosen only when it is
// needed: by then a fast holder has sent what it owed, and a slow one has not.
func (s *stripe) nextRow(code erasure.Code) (r Row, done func()) {
	choosing.Lock()
	defer choosing.Unlock()
	if len(s.first) > 0 {
		r, s.first = s.first[0], s.first[1:]
	} else {
		rows := s.order(code, s.spare)
		r, s.spare = rows[0], rows[1:]
		r.Health.load(s.to - s.from)
	}
	return r, func() { r.Health.load(s.from - s.to) }
}

// complete rebuilds the wanted rows that no holder has sent.
func (s *stripe) complete(code erasure.Code) error {
	var missing []int
	for _, e := range s.extents {
		if s.data[e.row] == nil {
			p := Buffer(int(s.to - s.from))
			s.data[e.row], s.buffers, missing = p[:0], append(s.buffers, p), append(missing, e.row)
		}
	}
	if missing != nil {
		if err := coderOf(code).Rebuild(s.data, missing); err != nil {
			return err
		}
	}
	for _, e := range s.extents {
		e.data = s.data[e.row][e.from-s.from : e.to-s.from]
	}
	return nil
}

// hedged reads a range, and calls late at most once if another row should be asked too.
func (r Row) hedged(ctx context.Context, offset, size int64, late func()) ([]byte, error) {
	if r.Unproven != nil {
		p := Buffer(int(size))
		return p, r.Unproven.Read(ctx, offset, p, late)
	}
	timer := time.AfterFunc(hedgeTime+time.Duration(min(max(r.Health.load(0), size), hedgeWait*size))*time.Second/hedgeRate, late)
	p, err := r.read(ctx, offset, size)
	if !timer.Stop() && err != nil { // the others were faster
		r.Health.suspect()
	}
	return p, err
}
