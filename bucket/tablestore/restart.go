package tablestore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/wire"
	"holdfast/seal"
	"holdfast/store/logs"
)

// How long a restart waits for holders that it could do without: at first, and once that has given no certain cut.
const (
	glanceAtUnheard = time.Second
	waitForUnheard  = 5 * time.Second
)

var errUnproven = fmt.Errorf("%w: too few members confirm the newest commit", table.ErrUnavailable)

// restart makes one attempt to become the writer. If that fails, the local copy has what can be read.
func (s *Store) restart(ctx context.Context) (*epoch, error) {
	el, err := s.elect(ctx)
	if err != nil {
		s.follows.Store(false)
		return nil, err
	}
	if err := s.mayWrite(el); err != nil {
		if !errors.Is(err, ErrOtherWriter) {
			err = errors.Join(err, s.follow(ctx, &el, false))
		}
		return nil, err
	}
	if _, err := el.head(); err != nil {
		return nil, err
	}
	if el, err = s.claim(ctx, el, false); err != nil {
		return nil, err
	}
	h, err := el.head()
	if err == nil && s.cfg.Standby && s.cfg.Owner.IsZero() && h.Commit.Lane == s.lane() {
		err = s.standBy(ctx, el, h)
	} else if err == nil {
		err = s.refuseTwin(ctx, h)
	}
	if err != nil {
		return nil, err
	}
	r, err := s.recover(ctx, h, el.lanes[s.lane()].order)
	if err != nil {
		return nil, err
	}
	return s.resume(ctx, el, h, r)
}

// resume commits what was recovered after a commit, and begins the next epoch.
func (s *Store) resume(ctx context.Context, el election, h head, r *recovered) (*epoch, error) {
	if h.Writer != s.id {
		s.counters.takeovers.Add(1)
		s.local.resets.Add(1) // that process has kept no log for the uploads of this one
	}
	next, err := s.commitRecovered(ctx, el, h, r)
	if err == nil {
		err = s.check(ctx)
	}
	if err == nil && !bg.Sleep(ctx, time.Until(s.notBefore)) {
		err = ctx.Err()
	}
	if err == nil {
		err = s.local.set(func(l *saved) { l.Writer, l.Epoch = s.id, next.Epoch })
	}
	if err != nil {
		return nil, err
	}
	s.wrote, s.cfg.Owner = true, ident.PrivateKey{}
	s.observe(next)
	return s.begin(ctx, next, h, len(r.logs) > 0), nil
}

func (s *Store) lane() ident.PublicKey { return s.cfg.Device.Public() }

// mayWrite reports why this process must not write under the terms and commits of one moment.
func (s *Store) mayWrite(el election) error {
	if s.cfg.Owner.IsZero() {
		if err := el.admits(s.lane()); err != nil {
			return err
		}
	} else if s.cfg.Owner.Public() != el.Owner {
		return fmt.Errorf("%w, and the words are not this vault's", ErrOtherWriter)
	}
	if !el.Proven {
		return errUnproven
	}
	if h := el.lanes[s.lane()].head; s.wrote && !s.cfg.Standby && h.Epoch > 0 && h.Writer != s.id {
		return fmt.Errorf("%w: another process of this device", ErrOtherWriter)
	}
	return canOpen(el.Terms)
}

// canOpen refuses a recipient to which this device could seal records that it could not recover.
func canOpen(t Terms) error {
	if !slices.ContainsFunc(t.Identities, func(id seal.Identity) bool { return id.Recipient() == t.Recipient }) {
		return errors.New("this device lacks the vault's newest key; enrol it again")
	}
	return nil
}

// claim makes this lane the one with the highest generation, if it is not, and returns the ledger after that.
// With anew it also passes its own generation.
func (s *Store) claim(ctx context.Context, el election, anew bool) (election, error) {
	own, m := el.lanes[s.lane()], manifest{V: manifestVersion, Generation: 1}
	var err error
	if anew || el.admits(s.lane()) != nil { // mayWrite has let it pass, so the words are here
		m.Generation = max(el.rival(s.lane()).generation, own.generation) + 1
		m.Order, err = logs.SignOrder(s.cfg.Owner, logs.Order{Vault: el.Vault, Device: s.lane(), Generation: m.Generation})
	} else if own.generation > 0 {
		return el, nil
	}
	if err == nil {
		_, err = s.ledger.Commit(ctx, Draft{After: own.newest.Entry, Nonce: logs.NewCommitNonce(), Manifest: wire.MustEncode(m), Aside: true})
	}
	if err != nil {
		return el, err
	}
	if el, err = s.elect(ctx); err != nil {
		return el, err
	}
	if !el.Proven || el.lanes[s.lane()].generation < m.Generation {
		return el, errUnproven
	}
	if m.Generation > 1 {
		s.cfg.Owner = ident.PrivateKey{} // the words take over once
	}
	return el, el.admits(s.lane())
}

// check is made after a commit that names a new epoch or new seats, and before they are used.
//
// SPEC: Either the old writer sees the claim, or the new one sees the commit.
func (s *Store) check(ctx context.Context) error {
	el, err := s.elect(ctx)
	if err != nil {
		return err
	}
	if err := el.admits(s.lane()); err != nil {
		return err
	}
	if !el.Proven {
		return errUnproven
	}
	return canOpen(el.Terms)
}

// refuseTwin refuses to fence a living writer with this device's key on another machine. Safety does not rest on it.
func (s *Store) refuseTwin(ctx context.Context, h head) error {
	if h.Commit.Lane != s.lane() || h.Writer == s.id || s.wroteLocally(h) || !s.cfg.Owner.IsZero() {
		return nil
	}
	for start := time.Now(); bg.Sleep(ctx, 0); bg.Sleep(ctx, journal.Ping/2) {
		watched := time.Since(start)
		poll := journal.Ask(ctx, s.question(h, followTime))
		// A call that was on its way when the writer died may have arrived in the first second.
		if poll.Heard(watched - time.Second) {
			return fmt.Errorf("%w: the same device on %s", ErrOtherWriter, h.machine())
		}
		if !poll.Heard(2*journal.Ping) || watched > journal.Lease {
			break
		}
	}
	return ctx.Err()
}

// recovered is the open logs of a fenced epoch, up to the cut.
type recovered struct {
	poll *journal.Poll
	logs []*journal.Log
	cut  journal.Position
}

func (r *recovered) add(rec journal.Record) error {
	if rec.At.Offset == 0 {
		r.logs = append(r.logs, journal.NewLog(rec.Code, r.poll.Seats(rec.At.Log, rec.Code)))
	}
	return r.logs[len(r.logs)-1].Add(rec)
}

// recover fences a commit's epoch, and brings the local copy to the cut.
func (s *Store) recover(ctx context.Context, h head, order ident.Signed) (r *recovered, err error) {
	for waited := false; ; waited = true {
		r, err = s.fence(ctx, h, order)
		if s.patient = err != nil || r.poll.Verdict(r.cut) != journal.Certain; err != nil {
			return nil, err
		}
		switch verdict, unheard := r.poll.Verdict(r.cut), r.poll.Unheard(); {
		case verdict == journal.Certain:
			return r, nil
		case verdict == journal.Undecided:
			return nil, &UnheardError{unheard, r.poll.Refusals()}
		case waited || len(unheard) == 0:
			s.counters.doubtful.Add(1)
			s.log.Warn("the end of the journal is doubtful: a last write is left out, which was not acknowledged unless more nodes have failed than the vault allows for",
				"log", r.cut.Log, "offset", r.cut.Offset, "unheard", len(unheard))
			return r, nil
		}
		bg.Sleep(ctx, waitForUnheard)
	}
}

// UnheardError says that a restart waits for these seats. It wraps table.ErrUnavailable.
type UnheardError struct {
	Seats    []Seat
	refusals map[ident.PublicKey]string // by node
}

func (e *UnheardError) Error() string {
	var down, refusing string
	for _, seat := range e.Seats {
		if reason, refused := e.refusals[seat.Node]; refused {
			refusing += " " + seat.Operator.String() + " (" + reason + ")"
		} else {
			down += " " + seat.Operator.String()
		}
	}
	const text = "the newest writes may be at operators that "
	if refusing == "" {
		return text + "do not answer:" + down
	}
	return text + "refuse:" + refusing + prose.Mark(down != "", ", or do not answer:"+down)
}

func (e *UnheardError) Unwrap() error { return table.ErrUnavailable }

func (s *Store) fence(ctx context.Context, h head, order ident.Signed) (r *recovered, err error) {
	q := s.question(h, glanceAtUnheard)
	if q.Fence, q.Order = true, order; s.patient {
		q.Grace = waitForUnheard
	}
	r = &recovered{poll: journal.Ask(ctx, q)}
	// SPEC: A writer that fences an epoch which it did not write waits until the old writer's views are no longer fresh.
	if until := time.Now().Add(r.poll.LeaseLeft()); h.Writer != s.id && !s.wroteLocally(h) && until.After(s.notBefore) {
		s.notBefore = until
	}
	each := r.add
	if r.poll.Verdict(journal.Position{}) == journal.Undecided {
		each = nil // it will not write, so the logs need not be read again
	}
	r.cut, err = s.advance(ctx, h, r.poll, each, func(end journal.Position) bool { return s.expendable(h, r.poll, end) })
	if errors.Is(err, errAstray) || err == nil && each == nil {
		return nil, &UnheardError{r.poll.Unheard(), r.poll.Refusals()}
	}
	if err == nil && !r.endsAtCut(h.End) { // a rebuild has read the chain a second time
		err = fmt.Errorf("%w: the holders have changed their answers", table.ErrUnavailable)
	}
	return r, err
}

func (r *recovered) endsAtCut(start journal.Position) bool {
	if len(r.logs) == 0 {
		return r.cut == start
	}
	last := r.logs[len(r.logs)-1]
	return last.Start.Log == r.cut.Log && last.Size == int64(r.cut.Offset)
}

// commitRecovered closes the recovered logs, and commits them with a new epoch and its seats.
func (s *Store) commitRecovered(ctx context.Context, el election, h head, r *recovered) (head, error) {
	var before []Seat
	if len(h.Seatings) > 0 {
		before = h.Seatings[len(h.Seatings)-1].Seats
	}
	seating, _, err := s.seatingAfter(ctx, before, s.move.Swap(nil))
	if err != nil {
		return head{}, err
	}
	own, m := el.lanes[s.lane()], h.manifest
	// SPEC: An epoch is one more than the height of the lane's commit before, so no lane uses one twice.
	m.Generation, m.Order, m.Epoch, m.Writer = own.generation, own.order, uint64(own.newest.Height)+1, s.id
	m.End, m.Time, m.Host = r.cut.NextLog(), s.local.durable.Load().Time, s.cfg.Host
	m.markOpening(monthOf(s.ledger.Now()))
	m.unseat(seating)
	if h.Commit.Lane != s.lane() {
		m.Cuts = nil
	} else if s.cfg.Standby && len(h.Seatings) > 0 && !s.wroteLocally(h) {
		m.Cuts = withLatest(m.Cuts, cut{h.Epoch, r.cut})
	}
	closer := s.closer(s.chain(h, r.poll), own.newest.Entry)
	for _, seat := range slices.Concat(r.poll.Unheard(), r.poll.Stated()) {
		closer.Skip(seat.Node)
	}
	next, err := s.offer(ctx, m, closer, r.logs, func(l *journal.Log) []Seat { return wantedFor(l, seating) }, nil)
	if err == nil {
		s.adopt(next)
	}
	return next, err
}

// seating chooses the seats for new logs.
func (s *Store) seating(ctx context.Context, before []Seat) (journal.Seating, error) {
	seats, err := s.ledger.Seats(ctx, before)
	t := s.terms.Load()
	seating := journal.Seating{K: t.Code.K, Faults: t.Faults, Seats: seats}
	if err == nil && (seating.Code() != t.Code || !seating.Enough(func(int) bool { return true })) {
		err = fmt.Errorf("%w to hold the code %v", table.ErrUnavailable, t.Code)
	}
	return seating, err
}
