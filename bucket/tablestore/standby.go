package tablestore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
)

// This file holds the rule of when a standby takes over from another process of its device. Safety does not rest on it.

const (
	lookEvery = 500 * time.Millisecond
	// silence is how long holders must not have heard the writer. The standby then watches for as long again, because
	// nodes that have just started have not heard it yet.
	silence = journal.Ping + time.Second
	// headStart is what a new writer gets, since it is silent until the lease of the one before has ended.
	headStart = journal.Lease + journal.Ping

	lastStandbyRetry = 2 * journal.Ping
	mostChanges      = 16
	keysAfter        = time.Minute // between commits for the sake of changed access keys
)

// ErrStandby says that another process of this device writes, and that nothing was changed. It wraps table.ErrUnavailable.
var ErrStandby error = standbyError{}

// ErrUnsaved says that this machine's disk is full or fails. A gateway of a pair then leaves the writing to another.
var ErrUnsaved = fmt.Errorf("%w: the local copy of the table cannot be saved", table.ErrUnavailable)

type standbyError struct{}

func (standbyError) Error() string { return "this gateway is a standby" }

func (standbyError) Unwrap() error { return table.ErrUnavailable }

// Change is a change of the writing process that did not follow a clean stop.
type Change struct {
	From, To string    // describe the machines
	Time     time.Time // of the new writer's first commit
}

// vigil is what a standby remembers from one look to the next.
type vigil struct {
	seen      head      // the newest commit that it has looked at
	deposedIn uint64    // the last epoch of this process that another has ended
	lostIn    uint64    // the last epoch whose loss it has counted
	notBefore time.Time // the end of a head start
	silent    time.Time // of the first look in a row that has found no writer
}

// machine describes where a commit's writer runs, as far as the commit says.
func (m manifest) machine() string {
	if m.Host == "" {
		return "another machine"
	}
	return fmt.Sprintf("the machine %.64q", m.Host)
}

// standBy returns nil if this process is to restart now. Otherwise it follows the writer, and returns ErrStandby.
//
// SPEC: A standby restarts at once after a shutdown, or if the newest epoch is its own and no other process has ended it.
func (s *Store) standBy(ctx context.Context, el election, h head) error {
	v := &s.vigil
	since := v.silent
	v.silent = time.Time{}
	if !h.sameEpoch(v.seen) {
		v.notBefore = time.Now().Add(headStart)
	}
	if err := s.observeUpTo(ctx, el, h); err != nil {
		return err
	}
	s.checkCuts(h)
	if len(h.Seatings) == 0 || (h.Writer == s.id || s.wroteLocally(h)) && h.Epoch != v.deposedIn {
		return s.saveIn(0)
	}
	poll, err := s.followWriter(ctx, el, h)
	// A fence would only stop the writer.
	if errors.Is(err, errAstray) || err == nil && poll.Verdict(journal.Position{}) == journal.Undecided {
		return &UnheardError{poll.Unheard(), poll.Refusals()}
	} else if err != nil {
		return err
	}
	if poll.Deserted(silence) {
		if v.silent = since; since.IsZero() {
			v.silent = time.Now()
		}
		if time.Since(v.silent) >= silence && time.Now().After(v.notBefore) {
			return s.saveIn(0)
		}
	}
	return fmt.Errorf("%w for the one on %s", ErrStandby, h.machine())
}

// followWriter follows the newest epoch, and notes how far its records are durable. Under load the last record is
// seldom durable yet, so the last one of the look before is judged too.
func (s *Store) followWriter(ctx context.Context, el election, h head) (*journal.Poll, error) {
	before, sameEpoch := s.local.durable.Load().At, s.local.saved.Load().Epoch == h.Epoch
	poll, err := s.followHead(ctx, el, h)
	if err != nil {
		return poll, err
	}
	next := *s.local.durable.Load()
	if poll.Durable(next.At) {
		next.Acknowledged = next.At
	} else if sameEpoch && behind(next.At, before) && poll.Durable(before) {
		next.Acknowledged = before
	}
	if s.local.durable.Store(&next); s.local.saved.Load().Epoch != h.Epoch {
		err = s.saveIn(h.Epoch)
	}
	return poll, err
}

// saveIn saves the local copy, and notes the epoch that it follows unless that is 0. So it also tests the disk.
func (s *Store) saveIn(epoch uint64) error {
	if !s.local.usable() {
		return nil
	}
	if err := cmp.Or(s.local.save(), s.local.set(func(l *saved) { l.Epoch = cmp.Or(epoch, l.Epoch) })); err != nil {
		return fmt.Errorf("%w: %w", ErrUnsaved, err)
	}
	return nil
}

// checkCuts counts a loss if another machine has cut off what this one knew to be durable.
func (s *Store) checkCuts(h head) {
	for _, c := range h.Cuts {
		if c.Epoch == s.local.saved.Load().Epoch && c.Epoch != s.vigil.lostIn && behind(s.local.durable.Load().Acknowledged, c.At) {
			s.vigil.lostIn = c.Epoch
			s.noteLost(c.At)
		}
	}
}

// SetKeys gives a hash of the access keys of a gateway of a pair. Commits show it only under the device's secret key.
func (s *Store) SetKeys(sum [sha256.Size]byte) {
	seed := s.cfg.Device.Seed()
	tag, _ := hkdf.Key(sha256.New, seed[:], sum[:], "holdfast access keys", 16) // only a far greater length is refused
	s.keys.Store(tag)
}

func (s *Store) ownKeys() []byte { tag, _ := s.keys.Load().([]byte); return tag }

// keysDiffer reports whether the newest commit was made with other access keys than this process has.
func (s *Store) keysDiffer() bool {
	own := s.ownKeys()
	return own != nil && !bytes.Equal(own, s.current().Keys)
}

// stepDown is called when an epoch has ended, and returns the reason as it applies to a standby. The next look
// shows whether the successor is another device.
func (s *Store) stepDown(why error) error {
	s.vigil.seen = s.current()
	if !errors.Is(why, ErrOtherWriter) {
		return why
	}
	s.vigil.deposedIn, s.vigil.notBefore = s.current().Epoch, time.Now().Add(headStart)
	return ErrStandby
}

// observeUpTo goes through the commits since the last look, so that no shutdown between two writers is missed.
func (s *Store) observeUpTo(ctx context.Context, el election, h head) error {
	last := s.vigil.seen.Commit
	for _, c := range el.Commits {
		if c.Lane != last.Lane || c.Height <= last.Height || c.Height >= h.Commit.Height || c.Released {
			continue
		}
		m, err := s.manifests.read(ctx, c, el.Terms)
		if err != nil && !errors.Is(err, ErrMalformed) {
			return err
		}
		if err == nil && m.Epoch > 0 {
			s.observe(head{c, m})
		}
	}
	s.observe(h)
	return nil
}

func (s *Store) observe(h head) {
	before := s.vigil.seen
	deposed := before.Epoch == s.vigil.deposedIn && h.Epoch != before.Epoch // whatever the successor says of itself
	if (deposed || h.Writer != before.Writer && len(before.Seatings) > 0) && h.Commit.Lane == before.Commit.Lane {
		s.counters.changes.Store(new(withLatest(s.changes(), Change{before.machine(), h.machine(), h.Commit.Time})))
	}
	s.vigil.seen = h
}

// withLatest appends to a copy of a list, and keeps the last mostChanges.
func withLatest[T any](all []T, one T) []T {
	return append(all[max(0, len(all)+1-mostChanges):len(all):len(all)], one)
}

func (s *Store) changes() []Change {
	if all := s.counters.changes.Load(); all != nil {
		return *all
	}
	return nil
}

// Takeovers counts the restarts that have followed another process. What was read from the table before one is out of date.
func (s *Store) Takeovers() uint64 { return s.counters.takeovers.Load() }

// Defers reports whether clients have to ask another gateway: this one is a standby, or a writer of a pair that is not fresh.
// After a takeover with the words it only reads, and does not defer.
func (s *Store) Defers() bool { return s.cfg.Standby && !s.reads.Load() && s.State().Stale }

// ViewForClient is View, but fails with table.ErrUnavailable if the Store defers at any time meanwhile.
func (s *Store) ViewForClient(ctx context.Context, read func(table.View) error) error {
	if !s.cfg.Standby || s.reads.Load() {
		return s.View(ctx, read)
	}
	e, err := s.writing()
	if err != nil {
		return err
	}
	if err = s.View(ctx, read); s.State().Stale || s.epoch.Load() != e {
		return table.ErrUnavailable
	}
	return err
}
