//go:build slow

package replica

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/ledgerrpc"
)

// liar is a member that keeps all that the writer has signed, sees the others' floors, and answers at will.
type liar struct {
	*seat
	keys ledgertest.Member

	mu    sync.Mutex
	plan  map[ledgerrpc.Verb][]lie // in turn, from the start of each run; the last is repeated
	turn  map[ledgerrpc.Verb]int
	hoard []question
	links []ledger.Link // with certificates
}

// lie is an answer, or what is done before one.
type lie func(ctx context.Context, l *liar, q question) (any, error)

// falseFloor makes up a floor.
type falseFloor func(l *liar, q question) int64

func (s *stage) lies(i int) *liar {
	l := &liar{seat: s.seats[i], keys: s.vault.Members[i]}
	s.locked(func() { l.meddle, l.delay = l.answer, 0 })
	return l
}

// begin starts a run with a plan.
func (l *liar) begin(plan map[ledgerrpc.Verb][]lie) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.plan, l.turn = plan, map[ledgerrpc.Verb]int{}
}

func (l *liar) answer(ctx context.Context, q question) (any, error) {
	l.mu.Lock()
	next := truth
	if plan := l.plan[q.verb]; len(plan) > 0 {
		next = plan[min(l.turn[q.verb], len(plan)-1)]
	}
	l.turn[q.verb]++
	if q.verb == ledgerrpc.Propose || q.verb == ledgerrpc.Report || q.verb == ledgerrpc.Certify {
		l.hoard = append(l.hoard, q)
	}
	l.mu.Unlock()
	if q.verb == ledgerrpc.Certify {
		l.keep(q.entry, q.link.Cert)
	}
	return next(ctx, l, q)
}

// kept returns what the writer has asked by a verb, the lowest attempt first.
func (l *liar) kept(verb ledgerrpc.Verb) []question {
	l.mu.Lock()
	defer l.mu.Unlock()
	kept := slices.DeleteFunc(slices.Clone(l.hoard), func(q question) bool { return q.verb != verb })
	slices.SortStableFunc(kept, func(a, b question) int { return cmp.Compare(a.place.Attempt, b.place.Attempt) })
	return kept
}

func (l *liar) keep(entry ident.CID, cert []byte) {
	for _, p := range l.kept(ledgerrpc.Propose) {
		if p.entry == entry {
			p.link.Cert = cert
			l.mu.Lock()
			defer l.mu.Unlock()
			l.links = append(l.links[max(0, len(l.links)-7):], p.link) // each costs time in plants
			return
		}
	}
}

// certified returns the nth link of a height that the liar has a certificate of.
func (l *liar) certified(height int64, n int) (ledger.Link, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	at := slices.DeleteFunc(slices.Clone(l.links), func(k ledger.Link) bool { return must(ledger.ParseEntry(k.Entry)).Height != height })
	if len(at) == 0 {
		return ledger.Link{}, false
	}
	return at[n%len(at)], true
}

// other returns the nth honest member.
func (l *liar) other(n int) *seat { return l.stage.seats[(l.i+1+n%3)%4] }

// at returns where the nth honest member stands in the writer's lane.
func (l *liar) at(n int) ledger.LaneHead {
	for _, h := range must(l.other(n).store.LaneHeads(l.stage.vault.ID())) {
		if h.Lane == l.stage.lane.Public() {
			return h
		}
	}
	return ledger.LaneHead{Lane: l.stage.lane.Public()}
}

func truth(_ context.Context, l *liar, q question) (any, error) { return q.answer(l.store) }

func silence(ctx context.Context, _ *liar, _ question) (any, error) {
	bg.Sleep(ctx, 5*time.Minute)
	return nil, ledgerrpc.ErrPaused
}

func late(d time.Duration, then lie) lie {
	return func(ctx context.Context, l *liar, q question) (any, error) {
		bg.Sleep(ctx, d)
		return then(ctx, l, q)
	}
}

func refuses(err error, floor falseFloor) lie {
	return func(_ context.Context, l *liar, q question) (any, error) {
		h := l.at(0)
		return nil, &ledgerrpc.HeadError{Err: err, Height: h.Height, Entry: h.Entry, Floor: max(0, floor(l, q))}
	}
}

func above(step int64) falseFloor {
	return func(_ *liar, q question) int64 { return q.place.Attempt + step }
}

func fromNow(d time.Duration) falseFloor {
	return func(*liar, question) int64 { return ledger.Millis(time.Now().Add(d)) }
}

// agrees signs whatever is asked, and keeps no promise. With n above 0 a report shows a certificate.
func agrees(n int) lie {
	return func(_ context.Context, l *liar, q question) (any, error) {
		key, operator := l.keys.Vote, l.keys.Operator.Public()
		switch q.verb {
		case ledgerrpc.Propose:
			return ledger.SignVote(key, ledger.Vote{Place: q.place, Entry: q.entry, Operator: operator, Clock: ledger.Millis(time.Now())})
		case ledgerrpc.Report:
			r := ledger.Report{Place: q.place, Operator: operator}
			if link, ok := l.certified(q.place.Height, n); ok && n > 0 {
				r.Highest = link.Cert
			}
			return ledger.SignReport(key, r)
		case ledgerrpc.Certify:
			return ledger.SignAck(key, ledger.Ack{Place: q.place, Entry: q.entry, Operator: operator})
		}
		return nil, nil
	}
}

// shows answers from the hoard.
func shows(n int) lie {
	return func(ctx context.Context, l *liar, q question) (any, error) {
		if link, ok := l.certified(q.place.Height, n); ok && q.verb == ledgerrpc.Links && q.place.Lane == l.stage.lane.Public() {
			link.Body = nil
			return [][]byte{must(link.Encode())}, nil
		}
		for _, p := range l.kept(ledgerrpc.Propose) {
			switch {
			case q.verb == ledgerrpc.Entry && p.entry == q.entry:
				return ledger.Link{V: 1, Entry: p.link.Entry}.Encode()
			case q.verb == ledgerrpc.Body && ident.SumDagCBOR(p.link.Body) == q.entry:
				return p.link.Body, nil
			}
		}
		return truth(ctx, l, q)
	}
}

// garbles flips a bit of the true answer, or answers with nothing.
func garbles(ctx context.Context, l *liar, q question) (any, error) {
	v, err := truth(ctx, l, q)
	if s, ok := v.(ident.Signed); ok && err == nil {
		s.Object = slices.Clone(s.Object)
		s.Object[len(s.Object)/2] ^= 1
		return s, nil
	}
	return nil, err
}

// replays hands the nth honest member the lowest later attempt or proposal of the hoard that it takes.
func replays(verb ledgerrpc.Verb, n int, then lie) lie {
	return func(ctx context.Context, l *liar, q question) (any, error) {
		at := l.at(n)
		for _, old := range l.kept(verb) {
			if old.place.Attempt <= q.place.Attempt || old.place.Height < at.Height || old.place.Height > at.Height && old.place.Attempt <= at.Floor {
				continue
			}
			if _, err := old.answer(l.other(n).store); err == nil {
				l.stage.tell("%d gets %s %d/%d from the liar", l.other(n).i, verb, old.place.Height, old.place.Attempt)
				break
			}
		}
		return then(ctx, l, q)
	}
}

// collects asks the others for their votes itself, and keeps the certificate.
func collects(then lie) lie {
	return func(ctx context.Context, l *liar, q question) (any, error) {
		if q.verb != ledgerrpc.Propose {
			return then(ctx, l, q)
		}
		votes := []ident.Signed{must(agrees(0)(ctx, l, q)).(ident.Signed)}
		for n := 0; n < 3 && len(votes) < 3; n++ {
			if vote, err := q.answer(l.other(n).store); err == nil {
				votes = append(votes, vote.(ident.Signed))
			}
		}
		if cert, err := ledger.NewCertificate(votes, l.stage.vault.Charter); err == nil {
			l.stage.tell("the liar certifies %d/%d %.6s", q.place.Height, q.place.Attempt, q.entry.Hex())
			l.keep(q.entry, cert)
		}
		return then(ctx, l, q)
	}
}

// plants hands the nth honest member the first certificate of the hoard that changes its head.
func plants(n int, then lie) lie {
	return func(ctx context.Context, l *liar, q question) (any, error) {
		was := l.at(n)
		l.mu.Lock()
		links := slices.Clone(l.links)
		l.mu.Unlock()
		for _, link := range links {
			if e := must(ledger.ParseEntry(link.Entry)); e.Height < was.Height || e.CID() == was.Entry {
				continue
			}
			_ = l.other(n).store.Adopt(l.stage.vault.ID(), l.keys.Node.Public(), link) // most are stale
			if l.at(n).Entry != was.Entry {
				l.stage.tell("%d adopts %.6s from the liar", l.other(n).i, link.Entry.CID().Hex())
				break
			}
		}
		return then(ctx, l, q)
	}
}

// misstates signs heads with another clock, and the writer's lane as an honest member has it but for change.
func misstates(n int, skew time.Duration, change func(*liar, *ledger.LaneHead)) lie {
	return func(_ context.Context, l *liar, q question) (any, error) {
		v := l.stage.vault
		h := ledger.Heads{Vault: v.ID(), Charter: v.Charter.CID(), Nonce: q.nonce, Operator: l.keys.Operator.Public(), Clock: ledger.Millis(time.Now().Add(skew))}
		h.Lanes = must(l.other(n).store.LaneHeads(v.ID()))
		lane := l.at(n)
		change(l, &lane)
		h.Lanes = append(slices.DeleteFunc(h.Lanes, func(o ledger.LaneHead) bool { return o.Lane == lane.Lane }), lane)
		return ledger.SignHeads(l.keys.Vote, h)
	}
}

func anyFloor(r *rand.Rand) falseFloor {
	n, near, fixed := r.IntN(3), pick[int64](r, -2, -1, 0, 1), pick[int64](r, 0, 1, 500, 1022, 1023, 1024, 1025, 1<<40, 1<<63-1)
	return pick(r, above(1), above(pick[int64](r, 0, 2, 100)),
		fromNow(pick(r, -time.Hour, -time.Minute, 0)), fromNow(pick(r, 5*time.Second, 30*time.Second, 9*time.Minute, time.Hour)),
		func(*liar, question) int64 { return fixed },
		func(l *liar, _ question) int64 { return l.at(n).Floor + near })
}

func anyHead(r *rand.Rand) func(*liar, *ledger.LaneHead) {
	floor, n, way, locks := anyFloor(r), r.IntN(8), r.IntN(6), r.IntN(2) == 0
	return func(l *liar, h *ledger.LaneHead) {
		switch way {
		case 0:
			h.Height, h.Entry = 0, ident.CID{}
		case 1:
			h.Height, h.Entry = max(1, h.Height+int64(n%3)), ident.SumDagCBOR(nil)
		case 2, 3:
			if link, ok := l.certified(h.Height+int64(way-2), n); ok {
				h.Height, h.Entry = h.Height+int64(way-2), link.Entry.CID()
			}
		}
		h.Floor, h.Lock = max(0, floor(l, question{})), ledger.Lock{}
		if kept := l.kept(ledgerrpc.Propose); locks && len(kept) > 0 {
			h.Lock = ledger.Lock{Height: h.Height + 1, Attempt: h.Floor, Entry: kept[len(kept)-1-n%len(kept)].entry}
		}
	}
}

func anyLie(r *rand.Rand, verb ledgerrpc.Verb) lie {
	refusal := refuses(pick(r, ledger.ErrBehind, ledger.ErrStale, ledger.ErrFork, ledger.ErrUndecided, ledger.ErrEarly, ledger.ErrRevoked, ledger.ErrCharter,
		ledger.ErrInvalid, ledger.ErrFrozen, ledgerrpc.ErrLocked, ledgerrpc.ErrUnknownEntry, ledgerrpc.ErrForgotten, ledgerrpc.ErrPaused, ledgerrpc.ErrBusy), anyFloor(r))
	var fits lie
	switch verb {
	case ledgerrpc.Heads:
		fits = misstates(r.IntN(3), pick(r, 0, 0, -time.Hour, 9*time.Minute, 1000*time.Hour), anyHead(r))
	case ledgerrpc.Links, ledgerrpc.Entry, ledgerrpc.Body:
		fits = shows(r.IntN(4))
	case ledgerrpc.Report:
		fits = pick(r, refuses(ledger.ErrAttempt, anyFloor(r)), agrees(r.IntN(4)))
	default:
		fits = pick(r, refuses(ledger.ErrAttempt, anyFloor(r)), refuses(ledger.ErrAttempt, anyFloor(r)), agrees(0))
	}
	l := pick(r, fits, fits, fits, fits, fits, refusal, refusal, pick(r, truth, silence, garbles))
	for range 2 {
		n := r.IntN(3)
		l = pick(r, l, l, l, l, collects(l), plants(n, l), replays(pick(r, ledgerrpc.Report, ledgerrpc.Report, ledgerrpc.Propose), n, l),
			late(pick(r, 20*time.Millisecond, 6*time.Second, 50*time.Second), l))
	}
	return l
}

func anyPlan(r *rand.Rand) map[ledgerrpc.Verb][]lie {
	plan := map[ledgerrpc.Verb][]lie{}
	for _, verb := range []ledgerrpc.Verb{ledgerrpc.Heads, ledgerrpc.Links, ledgerrpc.Entry, ledgerrpc.Body, ledgerrpc.Propose, ledgerrpc.Report, ledgerrpc.Certify, ledgerrpc.Adopt} {
		for range pick(r, 1, 1, 2, 3, 4) {
			plan[verb] = append(plan[verb], anyLie(r, verb))
		}
	}
	return plan
}
