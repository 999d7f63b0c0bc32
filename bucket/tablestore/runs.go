package tablestore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// This file holds the rule by which the writer's own work never fills the room that holders have for open logs.

const lastPaceRetry = 128 * time.Second

// partialRun is a run that is being written. Between commits it is kept in the local file, whose mark is behind its
// chunks. So it outlives a crash, and goes with a copy that is not on the chain.
type partialRun struct {
	Of    ident.CID        `cbor:"of"`    // the fingerprint of the commits that it continues
	Keeps int              `cbor:"keeps"` // how many of their runs stay before it
	Run   run              `cbor:"run"`
	At    journal.Position `cbor:"at"`   // behind transaction Run.Upto
	From  []byte           `cbor:"from"` // where its runWalk goes on; nil before the first part and after the last
}

// fingerprint is the same for all commits since a run was last finished. It differs from that of the releases that
// did not sort later runs, so neither continues a run of the other.
func (m manifest) fingerprint() ident.CID {
	return ident.SumRaw(wire.MustEncode(manifest{V: manifestVersion, Runs: m.Runs, Replay: m.Replay}))
}

// partialAfter returns the run that the commit after m continues, or nil.
func (l *local) partialAfter(m manifest) *partialRun {
	if p := l.saved.Load().Partial; p != nil && p.Of == m.fingerprint() {
		return p
	}
	return nil
}

// runsAreBehind is true from the first part of a long run until one commit after its last, and while the replay is long.
// That commit spares readers the replay of all that was written beside the run.
func (s *Store) runsAreBehind() bool {
	h := s.current()
	return s.local.saved.Load().Partial != nil || h.End.Log-h.Replay.Log > farBehind
}

func (s *Store) commitAfter() int64 { return cmp.Or(s.cfg.CommitAfter, defaultCommitAfter) }

// writeRuns appends the next part of a run, and changes the runs and the replay of m if that was the last part.
// At is the saved state.
//
// SPEC: Until the run is whole, each commit keeps the earlier `runs` and `replay`.
func (e *epoch) writeRuns(ctx context.Context, m *manifest, at mark) (err error) {
	local := e.store.local
	if at.At.Same(m.End) { // the log before is not needed
		at.At = m.End
	}
	if e.hurried {
		return nil
	}
	p := local.partialAfter(*m)
	if p == nil && local.saved.Load().Partial != nil {
		if err := local.set(func(s *saved) { s.Partial = nil }); err != nil {
			return err
		}
	}
	if p == nil {
		runs := runsOutside(m.Runs, e.emptied)
		if at.Number == upto(runs) {
			m.Runs, m.Replay = runs, at.At
			return nil
		}
		if runs, err = local.runsThatStay(searchableRuns(runs)); err != nil {
			return err
		}
		p = m.newRun(len(runs), at)
	}
	p, err = e.appendPart(ctx, *p, upto(m.Runs[:p.Keeps]))
	if errors.Is(err, errNoSort) { // a base needs no room on this machine's disk
		e.store.log.Warn("the whole table is written again", "error", err)
		p, err = e.appendPart(ctx, *m.newRun(0, at), 0)
	}
	if err != nil {
		return err
	}
	if p.From != nil {
		if err := local.save(); err != nil {
			return err
		}
		return local.set(func(s *saved) { s.Partial = p })
	}
	m.Runs, m.Replay = withinManifest(append(slices.Clone(m.Runs[:p.Keeps]), p.Run)), p.At
	if now := local.durable.Load(); now.Number == p.Run.Upto { // a reader need not replay the run's own records
		m.Replay = now.At
	}
	return nil
}

// newRun begins the run that follows so many of a commit's runs, and ends at a state.
func (m manifest) newRun(keeps int, at mark) *partialRun {
	return &partialRun{Of: m.fingerprint(), Keeps: keeps, Run: run{Upto: at.Number, Chunks: appendChunks(nil, nil)}, At: at.At}
}

// runsThatStay leaves out the runs that the next one replaces: those that it has half the weight of.
func (l *local) runsThatStay(runs []run) ([]run, error) {
	if len(runs) == 0 {
		return nil, nil
	}
	sum, err := l.changedWeight(upto(runs))
	for len(runs) > 0 && (2*sum >= runs[len(runs)-1].Weight || len(runs) == maxRuns || upto(runs) < l.saved.Load().Base) {
		sum, runs = sum+runs[len(runs)-1].Weight, runs[:len(runs)-1]
	}
	return runs, err
}

// appendPart appends at least one chunk of the run of the changes after a transaction, and returns when that is durable.
//
// SPEC: A commit stops appending its run after 256 MiB, or once the open logs have grown by that much.
func (e *epoch) appendPart(ctx context.Context, p partialRun, after uint64) (_ *partialRun, err error) {
	defer func() {
		if err != nil || p.From == nil {
			e.endWalk()
		}
	}()
	// The walk is kept between the parts, so that a long run is sorted once.
	if continues := e.walk != nil && e.walk.upto == p.Run.Upto && bytes.Equal(e.walk.from, p.From); !continues {
		e.endWalk()
		if e.walk, err = e.store.local.walkRun(ctx, after, p.Run.Upto, p.From); err != nil {
			return nil, err
		}
	}
	if p.Run, err = e.extend(ctx, p.Run); err != nil {
		return nil, err
	}
	p.From = e.walk.from
	return &p, nil
}

func (e *epoch) endWalk() {
	e.walk.close()
	e.walk = nil
}

// extend returns a run with the next chunks of the walk.
func (e *epoch) extend(ctx context.Context, r run) (run, error) {
	chunks, err := r.chunks()
	if err != nil {
		return r, err
	}
	bounds := parseBounds(r.Bounds, len(chunks)-1)
	u := &upload{store: e.store, epoch: e, room: journal.RoomForVital}
	defer u.Close()
	most, before := e.store.commitAfter(), e.journal.Status().Uncommitted
	hasRoom := func(size int64) bool { return size == 0 || max(size, e.journal.Status().Uncommitted-before) < most }
	for size := int64(0); e.walk.from != nil && hasRoom(size); {
		bound := e.walk.from
		chunk, err := e.walk.next()
		if err == nil && len(chunk) > 0 {
			if len(chunks) > 0 || size > 0 {
				bounds = append(bounds, bound)
			}
			err = u.Add(ctx, chunk)
		}
		if err != nil {
			return r, err
		}
		size += int64(len(chunk))
		r.Weight += e.walk.weight
	}
	if err := e.journal.Flush(ctx); err != nil {
		return r, err
	}
	return r.withChunks(append(chunks, u.placed()...), bounds), nil
}

// CommitLogs is Commit without a new run, which can be as long as the table. A later commit writes that.
func (s *Store) CommitLogs(ctx context.Context) error {
	e, err := s.writing()
	if err != nil {
		return err
	}
	return e.inTurn(ctx, func(ctx context.Context) error {
		e.hurried = true
		defer func() { e.hurried, e.owed = false, true }()
		return e.commit(ctx, false)
	})
}

// Pace is called between the appends of long work. While commits keep up, it returns at once.
func (s *Store) Pace(ctx context.Context) error {
	e, err := s.writing()
	if err != nil {
		return err
	}
	return e.pace(ctx)
}

// pace repeats a commit that fails, for about four minutes. It must be called neither in the turn of the commits nor within the journal's Alone.
//
// SPEC: Rewinds, compaction, holds and copies wait for a commit whenever the open logs have 512 MiB.
func (e *epoch) pace(ctx context.Context) error {
	behind := func() bool { return e.journal.Status().Uncommitted/2 >= e.store.commitAfter() }
	for retry := firstRetry; behind(); retry *= 2 {
		err := e.beside(ctx, func(ctx context.Context) error {
			if !behind() {
				return nil
			}
			return e.commit(ctx, false)
		})
		if err == nil || retry > lastPaceRetry || e.life.Err() != nil || e.ending.Load() || errors.Is(err, table.ErrFull) || !bg.Sleep(ctx, retry) {
			return err
		}
	}
	return nil
}
