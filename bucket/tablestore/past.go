package tablestore

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/erasure"
	"holdfast/internal/system/linkguard"
)

// pastDir is the folder, in that of a Store, for its Snapshots.
const pastDir = "past"

// errPassed ends a replay at the first transaction after its time.
var errPassed = errors.New("the time has passed")

var errIncomplete = errors.New("nodes that may have more writes up to that time have not sent them, or the writer has stored garbage")

// OpenAt is OpenNewest for the table as it was at a time. Commit is the one that was the newest then. Complete is
// false if nodes that may have transactions up to that time do not answer. The error may be a *TooEarlyError,
// ErrFuture or ErrNoTable.
func OpenAt(ctx context.Context, l Ledger, at time.Time, dir string) (*Snapshot, error) {
	return SelectAt(ctx, l, at, dir, table.Selection{})
}

// SelectAt is OpenAt for some rows. It reads only the chunks of the runs that can have them.
func SelectAt(ctx context.Context, l Ledger, at time.Time, dir string, only table.Selection) (*Snapshot, error) {
	if err := checkPast(l, at); err != nil {
		return nil, err
	}
	return withSelection(ctx, l, dir, only, func(s *Snapshot, el election) error {
		return s.loadAt(ctx, el, at, askHolders(ctx, l, el))
	})
}

func askHolders(ctx context.Context, l Ledger, el election) holdersAfter {
	return func(start head) (journal.Source, func(journal.Position) bool) {
		poll := journal.Ask(ctx, start.question(el.Terms, l.Logs, nil, glanceTime))
		return poll, func(end journal.Position) bool { return el.Proven && poll.Verdict(end) == journal.Certain }
	}
}

func (s *Store) showsPast() bool { return s.cfg.Device.IsZero() && !s.cfg.At.IsZero() }

// loadPast makes the Store's own copy the table at Config.At. With errIncomplete that can be read all the same.
func (s *Store) loadPast(ctx context.Context) error {
	if err := checkPast(s.ledger, s.cfg.At); err != nil {
		return err
	}
	el, err := s.elect(ctx)
	if err != nil {
		return err
	}
	past := &Snapshot{replica: s.replica}
	if err := past.loadAt(ctx, el, s.cfg.At, askHolders(ctx, s.ledger, el)); err != nil {
		return err
	}
	if s.follows.Store(past.Complete); !past.Complete {
		return errIncomplete
	}
	return nil
}

// OpenFromAt is OpenAt with any source of open logs, and without a clock. Complete is true only if a later
// transaction or epoch was found.
func OpenFromAt(ctx context.Context, c Commits, open OpenLogs, at time.Time, dir string) (*Snapshot, error) {
	return withSnapshot(ctx, c, dir, func(s *Snapshot, el election) error {
		return s.loadAt(ctx, el, at, func(start head) (journal.Source, func(journal.Position) bool) {
			return open(start.Commit.Lane, start.Epoch), func(journal.Position) bool { return false }
		})
	})
}

// holdersAfter returns the logs that follow a commit, and a function that reports whether an end of them is certain.
type holdersAfter func(start head) (_ journal.Source, certain func(end journal.Position) bool)

func (s *Snapshot) loadAt(ctx context.Context, el election, at time.Time, open holdersAfter) error {
	if len(el.Commits) == 0 {
		return ErrNoTable
	}
	line := newTimeline(s.manifests, el.Standing)
	named, err := line.named(ctx, at)
	if err != nil {
		return err
	}
	if !line.standsAlone(named.Commit) && !named.isExactly(at) && !named.opensAt(at) {
		if err := s.replayTo(ctx, line, at, open); named.Epoch == 0 || !errors.As(err, new(*TooEarlyError)) {
			return err
		}
	}
	return s.loadAlone(ctx, named)
}

// replayTo loads the starting commit of a time, and the writes from there to that time.
func (s *Snapshot) replayTo(ctx context.Context, line timeline, at time.Time, open holdersAfter) error {
	start, err := line.start(ctx, at)
	if err != nil {
		return err
	}
	if start.Epoch == 0 || start.Commit.Released {
		return line.tooEarly(ctx, at, start)
	}
	s.adopt(start)
	s.Commit = start.Commit
	return s.rebuild(ctx, start, func() error {
		p := replay{Snapshot: s, line: line, start: start, until: at, at: start.End, unlinked: map[uint64]bounds{}}
		holders, certain := open(start)
		return p.run(ctx, holders, certain)
	})
}

// At is SelectAt, with the Snapshot's files in the Store's folder.
func (s *Store) At(ctx context.Context, at time.Time, only table.Selection) (*Snapshot, error) {
	dir, err := s.Scratch()
	if err != nil {
		return nil, err
	}
	return SelectAt(ctx, s.ledger, at, dir, only)
}

// Scratch returns a folder for temporary files, which the next start empties.
func (s *Store) Scratch() (string, error) {
	dir := filepath.Join(s.cfg.Dir, pastDir)
	return dir, linkguard.MkdirAll(dir, 0o700)
}

// replay follows the chain from a starting commit to a time. It never leaves that commit's epoch:
// the next one began after that time.
type replay struct {
	*Snapshot
	line  timeline
	start head
	until time.Time

	at       journal.Position
	passed   bool
	garbled  bool              // the replay has ended at a record that cannot be used
	unlinked map[uint64]bounds // of the last record that counts, in each log that is known only at holders
}

type bounds struct{ start, end journal.Position }

// run reads the holders' logs first. No device can change those, while a stolen one can commit another chain.
//
// SPEC: The records come from the holders' logs and stubs and, where those end, from the segments of later commits.
func (p *replay) run(ctx context.Context, holders journal.Source, certain func(end journal.Position) bool) error {
	codes := map[uint64]erasure.Code{}
	err := p.follow(ctx, holders, func(rec journal.Record) {
		codes[rec.At.Log], p.unlinked[rec.At.Log] = rec.Code, bounds{rec.At, rec.Next()}
	})
	if err != nil {
		return err
	}
	p.setOpen(func(log uint64) (erasure.Code, []journal.Row) { return codes[log], holders.Rows(log) })
	unread := false
	for _, c := range p.line.commits {
		if !c.follows(p.start.Commit) || p.passed && len(p.unlinked) == 0 {
			continue
		}
		h, err := p.line.state(ctx, c)
		if err != nil {
			return err
		}
		if h.Epoch == 0 || h.Generation < p.start.Generation {
			continue
		}
		p.link(ctx, h)
		failed, err := p.followClosed(ctx, h)
		if err != nil {
			return err
		}
		if unread = unread || failed; failed && c.Released {
			return p.line.tooEarly(ctx, p.until, p.start)
		}
		if !h.sameEpoch(p.start) {
			p.Complete = h.Branch == p.start.Branch && p.at.Same(h.End)
			break
		}
	}
	p.Complete = !p.garbled && (p.Complete || p.passed || !unread && certain(p.at))
	return ctx.Err()
}

// follow applies what a source has of the chain, and calls used for each record that counts, wholly or in part.
func (p *replay) follow(ctx context.Context, source journal.Source, used func(journal.Record)) (err error) {
	if p.passed {
		return nil
	}
	chain := p.chain(p.start, source)
	// The last record that counts is read in each log, since link needs it.
	chain.Shortcut = p.only.shortcut(func(first, next passage) bool {
		return next.From.Log == first.From.Log && next.Time <= p.until.UnixMilli()
	})
	p.at, err = chain.Follow(ctx, p.at, func(rec journal.Record) error {
		all, err := p.transactions(rec)
		// SPEC: A record that cannot be opened, or whose transactions are malformed, ends step 2, and the table is then not complete.
		if p.garbled = err != nil || !ascend(all, p.local.durable.Load().Number); p.garbled {
			return errPassed
		}
		later := slices.IndexFunc(all, func(t transaction) bool { return t.time > p.until.UnixMilli() })
		if later != 0 {
			used(rec)
		}
		if later < 0 {
			return p.applyAll(all, rec.Next())
		}
		if err := p.applyAll(all[:later], rec.At); err != nil {
			return err
		}
		return errPassed
	})
	if p.passed = errors.Is(err, errPassed); p.passed {
		return nil
	}
	return err
}

// followClosed goes on in the logs that a commit has closed, and reports whether one of them could not be read.
func (p *replay) followClosed(ctx context.Context, h head) (failed bool, err error) {
	var failure atomic.Bool
	err = p.follow(ctx, journal.SourceFunc(func(number uint64) []journal.Row {
		if l, ok := h.closed(number); ok {
			return p.segmentRows(l, func(error) { failure.Store(true) })
		}
		return nil
	}), func(rec journal.Record) {
		l, _ := h.closed(rec.At.Log)
		p.remember(l)
		delete(p.unlinked, l.Number)
	})
	return failure.Load() && !p.passed, err
}

// link lets content be read from the segments that have the same records as the holders' logs. Each header has the
// hash of the one before, so comparing the last is enough.
func (p *replay) link(ctx context.Context, h head) {
	for _, l := range h.Logs {
		last, ok := p.unlinked[l.Number]
		if !ok {
			continue
		}
		rows := journal.SourceFunc(func(uint64) []journal.Row { return p.segmentRows(l, nil) })
		if rec, err := p.chain(h, rows).Record(ctx, l.Number, last.start.Offset); err == nil && rec.Next() == last.end {
			p.remember(l)
			delete(p.unlinked, l.Number)
		}
	}
}

func (m manifest) closed(number uint64) (closedLog, bool) {
	if i := slices.IndexFunc(m.Logs, func(l closedLog) bool { return l.Number == number }); i >= 0 {
		return m.Logs[i], true
	}
	return closedLog{}, false
}
