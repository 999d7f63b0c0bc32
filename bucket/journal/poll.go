package journal

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"holdfast/erasure"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/store/logs"
)

const (
	pollTime = 15 * time.Second
	maxPages = 16 // of one holder's listing
)

// Question asks the holders for the open logs of an epoch.
type Question struct {
	Vault    ident.CID
	Lane     ident.PublicKey
	Epoch    uint64
	From     uint64 // the first log
	Seatings []Seating
	Members  []Seat // they may have copies
	Quorum   int    // of the Members
	Holders  Holders
	Gone     func(Seat) bool // such a seat counts as fenced and empty unless it answers
	Declared func(Seat) bool // the owner has declared it gone, so not even its statement keeps it unheard
	Grace    time.Duration   // how long the rest is waited for once a cut is possible

	Fence bool         // end the epoch first
	Order ident.Signed // the right to fence another lane
}

// Poll has the holders' answers. It is a Source.
type Poll struct {
	q        Question
	nodes    []ident.PublicKey
	answers  map[ident.PublicKey]*listed
	refusals map[ident.PublicKey]string
}

// listed is one holder's answer.
type listed struct {
	files  map[uint64][]logs.File             // by log
	stated map[ident.PublicKey]logs.Statement // by seat
	silent time.Duration                      // negative if unknown
	failed atomic.Bool                        // it did not deliver what it listed
	health Health
}

// reply is a holder's answer, or why there is none.
type reply struct {
	listed *listed
	err    error
}

// refusalError is the error of a holder that has answered.
type refusalError interface {
	error
	Reason() string
}

// Refusals returns the reasons of the nodes that are unheard because they have refused.
func (p *Poll) Refusals() map[ident.PublicKey]string { return p.refusals }

// Ask asks all seats and members at once.
func Ask(ctx context.Context, q Question) *Poll {
	p := &Poll{q: q, answers: map[ident.PublicKey]*listed{}, refusals: map[ident.PublicKey]string{}}
	if len(q.Seatings) == 0 {
		return p
	}
	for _, s := range append(slices.Clone(q.Seatings), Seating{Seats: q.Members}) {
		for _, seat := range s.Seats {
			if !seat.Node.IsZero() && !slices.Contains(p.nodes, seat.Node) {
				p.nodes = append(p.nodes, seat.Node)
			}
		}
	}
	ctx, cancel := q.limit(ctx)
	defer cancel()
	var endGrace func()
	for i, answer := range fan.Out(p.nodes, func(node ident.PublicKey) reply { return q.ask(ctx, node) }) {
		if answer.err == nil {
			p.answers[p.nodes[i]] = answer.listed
		} else if r, ok := errors.AsType[refusalError](answer.err); ok {
			p.refusals[p.nodes[i]] = r.Reason()
		}
		// A seat that has lost its disk answers too, and only the members then have its rows.
		awaitsMembers := q.Fence && !p.membersAreHeard()
		if endGrace == nil && !awaitsMembers && p.Verdict(Position{}) != Undecided {
			endGrace = q.afterGrace(ctx, cancel)
			defer endGrace()
		}
	}
	return p
}

// limit bounds the whole question. The waits of a fence grow on a slow line, because the commit that follows
// gives no rows to an unheard seat. A reader loses nothing with one, and does not wait longer.
//
// SPEC: The waits for a fence grow on [slow lines](protocol.md#slow-lines).
func (q Question) limit(ctx context.Context) (context.Context, context.CancelFunc) {
	if q.Fence {
		return pace.Within(ctx, pollTime)
	}
	return context.WithTimeout(ctx, pollTime)
}

// afterGrace calls f when the rest has had its time, unless stop is called before. The context is that of limit.
func (q Question) afterGrace(ctx context.Context, f func()) (stop func()) {
	if q.Fence {
		return pace.AfterFunc(ctx, q.Grace, f)
	}
	timer := time.AfterFunc(q.Grace, f)
	return func() { timer.Stop() }
}

func (q Question) ask(ctx context.Context, node ident.PublicKey) reply {
	h := q.Holders(node)
	if q.Fence {
		if err := h.Fence(ctx, q.Lane, q.Epoch, q.Order); err != nil {
			return reply{err: err}
		}
	}
	most := 0 // files of one log: its own row, and a copy from each other seat
	for _, s := range q.Seatings {
		most = max(most, len(s.Seats)+1)
	}
	var files []logs.File
	silent, err := List(ctx, h, logs.Query{From: logs.Name{Lane: q.Lane, Epoch: q.Epoch, Number: q.From}}, func(f logs.File) bool {
		if f.Epoch == q.Epoch {
			files = append(files, f)
		}
		return f.Epoch <= q.Epoch
	})
	if err != nil {
		return reply{err: err}
	}
	l := &listed{files: map[uint64][]logs.File{}, silent: silent, stated: q.readStatements(ctx, h, files)}
	for _, f := range files {
		have := len(l.files[f.Number])
		isOwn := f.Copy == 0 && have < 2*most
		// Any node can give an honest holder junk, which must not crowd out the seats' copies.
		if have < most || isOwn || l.isStated(f) {
			l.files[f.Number] = append(l.files[f.Number], f)
		}
	}
	return reply{listed: l}
}

// List calls each for a holder's files, page by page, until it returns false. It returns for how long the holder
// has not heard the lane's writer, which is negative if it does not know.
func List(ctx context.Context, h logs.Holder, q logs.Query, each func(logs.File) bool) (time.Duration, error) {
	for range maxPages {
		page, err := h.List(ctx, q)
		if err != nil {
			return 0, err
		}
		silent := time.Duration(min(max(page.Silent, -1), 1<<40)) * time.Millisecond
		for _, f := range page.Files {
			if f.Lane = q.From.Lane; f.Size > 0 && f.Size <= logs.MaxSize && !each(f) {
				return silent, nil
			}
		}
		if !page.More || len(page.Files) == 0 {
			return silent, nil
		}
		lane := q.From.Lane
		q.From = page.Files[len(page.Files)-1].Name
		q.From.Lane = lane
		q.From.Copy++
	}
	return 0, errors.New("the holder lists too many logs")
}

// Rows implements Source.
//
// SPEC: A holder that does not deliver what it has listed is unheard.
func (p *Poll) Rows(log uint64) (rows []Row) {
	for _, node := range p.nodes {
		l := p.answers[node]
		if l == nil {
			continue
		}
		for _, f := range l.files[log] {
			read := reading(p.q.Holders(node), f.Name)
			rows = append(rows, Row{Index: f.Row, Size: f.Size, Health: &l.health, Read: func(ctx context.Context, offset, size int64) ([]byte, error) {
				b, err := read(ctx, offset, size)
				if ctx.Err() == nil && (err != nil || int64(len(b)) != size) {
					l.failed.Store(true)
				}
				return b, err
			}})
		}
	}
	return rows
}

// size returns how much a node has of its row of a log.
func (p *Poll) size(node ident.PublicKey, log uint64, row int) (size int64) {
	if l := p.answers[node]; l != nil {
		for _, f := range l.files[log] {
			if f.Row == row && f.Copy == 0 {
				size = max(size, f.Size)
			}
		}
	}
	return size
}

func (p *Poll) answer(s Seating, row int, cut Position) Answer {
	seat := s.Seats[row]
	if stated, ok := p.standIn(s, seat); ok {
		return statedAnswer(stated, cut)
	}
	switch l := p.usable(seat.Node); {
	case l == nil && p.statesMore(seat, cut) && !p.q.Declared(seat):
		return Unheard
	case seat.Node.IsZero(), l == nil && p.q.Gone(seat) && p.membersAreHeard():
		return Ends
	case l == nil:
		return Unheard
	case p.goesOn(seat, row, cut):
		return GoesOn
	}
	return Ends
}

// goesOn reports whether a seat lists bytes behind a cut.
func (p *Poll) goesOn(seat Seat, row int, cut Position) bool {
	return p.size(seat.Node, cut.Log, row) > int64(cut.Offset) || p.size(seat.Node, cut.Log+1, row) > 0
}

// MayHide reports whether an acknowledged record may lie behind a cut, if all seats that answer have kept their files.
func (p *Poll) MayHide(cut Position) bool {
	return slices.ContainsFunc(p.q.Seatings, func(s Seating) bool {
		return s.Enough(func(row int) bool {
			seat := s.Seats[row]
			return p.answers[seat.Node] == nil || p.goesOn(seat, row, cut)
		})
	})
}

// Verdict judges a cut by every list of seats. Without a fence it holds only for the moment of the question.
func (p *Poll) Verdict(cut Position) Verdict {
	v := Certain
	for _, s := range p.q.Seatings {
		v = min(v, s.Judge(func(row int) Answer { return p.answer(s, row, cut) }))
	}
	return v
}

// Durable reports whether enough rows list the record that ends at a position.
func (p *Poll) Durable(end Position) bool {
	return end.Offset > 0 && slices.ContainsFunc(p.q.Seatings, func(s Seating) bool {
		return s.Enough(func(row int) bool { return p.size(s.Seats[row].Node, end.Log, row) >= int64(end.Offset) })
	})
}

// Unheard returns the seats that have not answered, not even through a statement, and are not gone.
func (p *Poll) Unheard() (seats []Seat) {
	for _, s := range p.q.Seatings {
		for row, seat := range s.Seats {
			if p.answer(s, row, Position{}) == Unheard && !slices.Contains(seats, seat) {
				seats = append(seats, seat)
			}
		}
	}
	return seats
}

// Heard reports whether more operators than may lie have heard the writer within that time.
func (p *Poll) Heard(within time.Duration) bool {
	return slices.ContainsFunc(p.q.Seatings, func(s Seating) bool {
		return s.operators(func(row int) bool {
			l := p.answers[s.Seats[row].Node]
			return l != nil && l.silent >= 0 && l.silent < within
		}) > s.Faults
	})
}

// Deserted reports whether so many seats have not heard the writer within that time that it cannot be writing.
//
// SPEC: The writer is **gone** if more than f operators have not heard it, and the other rows are not enough.
func (p *Poll) Deserted(within time.Duration) bool {
	return !slices.ContainsFunc(p.q.Seatings, func(s Seating) bool {
		silent := func(row int) bool {
			if _, isStated := p.standIn(s, s.Seats[row]); isStated { // it takes no appends
				return true
			}
			l := p.answers[s.Seats[row].Node]
			return l != nil && (l.silent < 0 || l.silent >= within)
		}
		return s.operators(silent) <= s.Faults || s.Enough(func(row int) bool { return !silent(row) })
	})
}

// LeaseLeft returns for how long a writer that was fenced may still think itself fresh.
func (p *Poll) LeaseLeft() (left time.Duration) {
	if len(p.Stated()) > 0 { // a statement does not say when the writer was last heard
		return Lease
	}
	for _, s := range p.q.Seatings {
		for _, seat := range s.Seats {
			if l := p.answers[seat.Node]; l != nil {
				left = max(left, Lease-max(l.silent, 0))
			}
		}
	}
	return left
}

// Seats returns the list on which a log of that code was written: the one that has most of it.
func (p *Poll) Seats(log uint64, code erasure.Code) []Seat {
	best, most := make([]Seat, code.N), int64(-1)
	for _, s := range p.q.Seatings {
		var sum int64
		for row, seat := range s.Seats {
			sum += p.size(seat.Node, log, row)
		}
		if s.Code() == code && sum > most {
			best, most = s.Seats, sum
		}
	}
	return best
}

// Backlog is what the holders claim about the open logs.
type Backlog struct {
	Bytes   int64     // in their data rows
	Written time.Time // when the oldest of them last grew; zero if there is none
	Behind  []Lag
}

// Backlog sums up the answers without reading a log. It counts what k rows show.
func (p *Poll) Backlog() (b Backlog) {
	for _, l := range p.OpenLogs() {
		b.Bytes += l.Size * int64(l.K)
		for row, seat := range l.Seats {
			b.addLag(Lag{seat, row, l.Size - p.kept(seat, l.Number, row)})
			switch {
			case !b.Written.IsZero():
			case len(l.Copies[row]) > 0:
				stated, _ := p.copies(seat, l.Number, row)
				b.Written = time.UnixMilli(stated.Written)
			case l.Has[row]:
				b.Written = time.UnixMilli(p.answers[seat.Node].files[l.Number][0].Written)
			}
		}
	}
	return b
}

func (b *Backlog) addLag(l Lag) {
	if l.Bytes <= 0 {
		return
	}
	if i := slices.IndexFunc(b.Behind, func(o Lag) bool { return o.Seat == l.Seat && o.Row == l.Row }); i >= 0 {
		b.Behind[i].Bytes += l.Bytes
	} else {
		b.Behind = append(b.Behind, l)
	}
}
