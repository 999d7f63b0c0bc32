package offsite

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"holdfast/internal/system/memory"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/vault/object"
)

// segmentRoom returns how many bytes of segments are on their way: two full ones, or one where memory is tight.
func segmentRoom() int64 { return min(memory.Pick[int64](33<<20, 33<<20, 160<<20), 72<<20) }

// Progress counts the bytes of the segments that a run has to copy. Read it at any time.
type Progress struct {
	Done, Total atomic.Int64
	Begins      func() // is called when there are some; may be nil

	// FallsShort is called before a run sends older snapshots to a copy that has no room for the newest. It may be nil.
	FallsShort func(*Shortfall)
}

func (p *Progress) expect(ctx context.Context, all []segment) {
	for _, s := range all {
		p.Total.Add(s.size())
	}
	if len(all) > 0 && p.Begins != nil && ctx.Err() == nil {
		p.Begins()
	}
}

func (m *mirror) lacks(o layout.Object) bool { return !m.inv.isKept(o) }

func (m *mirror) storeChain(ctx context.Context, chain []layout.Object) error {
	for _, o := range chain {
		content, err := m.source.File(ctx, o.Original())
		switch {
		case errors.Is(err, errUnserved) && o.Spare:
			return nil
		case errors.Is(err, errUnserved):
			return m.change(func() { m.tally.Unserved++ })
		case err != nil:
			return fmt.Errorf("%w: %w", ErrVault, err)
		}
		if err := m.storeOne(ctx, o, content); err != nil {
			return err
		}
	}
	return nil
}

// unread describes the segments that the vault could not give.
type unread struct {
	lost         int
	isOutOfReach bool // some may be readable later
}

// storeSegments goes on past a segment that the vault cannot give, and notes it in missed.
func (m *mirror) storeSegments(ctx context.Context, all []segment, missed *unread) error {
	room := semaphore.NewWeighted(segmentRoom())
	return forAll(ctx, all, func(ctx context.Context, s segment) error {
		if err := room.Acquire(ctx, min(s.size(), segmentRoom())); err != nil {
			return err
		}
		defer room.Release(min(s.size(), segmentRoom()))
		files, err := m.source.Shards(ctx, s.ID)
		if err != nil {
			if whole, err := m.keepUnserved(ctx, s); whole || err != nil {
				return err
			}
		}
		switch {
		case errors.Is(err, object.ErrLost) || errors.Is(err, object.ErrIllCoded):
			return m.change(func() { missed.lost++ })
		case errors.Is(err, object.ErrOutOfReach):
			return m.change(func() { missed.isOutOfReach = true })
		case err != nil:
			return fmt.Errorf("%w: %w", ErrVault, err)
		}
		return m.storeShards(ctx, s, files)
	})
}

func (m *mirror) storeShards(ctx context.Context, s segment, files [][]byte) error {
	return forAll(ctx, s.shards(), func(ctx context.Context, o layout.Object) (err error) {
		if m.lacks(o) {
			err = m.storeOne(ctx, o, files[o.Number])
		}
		if err == nil && m.lacks(o.AsSpare()) {
			err = m.storeOne(ctx, o.AsSpare(), s.parityOf(files[o.Number]))
		}
		if err == nil {
			m.progress.Done.Add(s.RowSize)
		}
		return err
	})
}

// storeOne uploads an object, unless a version that is there already turns out to be right.
func (m *mirror) storeOne(ctx context.Context, o layout.Object, content []byte) error {
	isRight := func(v remote.Version) (bool, error) { return m.isRight(ctx, o, v, content) }
	if found, err := m.adopt(ctx, o, isRight); found || err != nil {
		return err
	}
	until := m.lockFor(m.wanted.hold(o))
	v, err := m.store.Put(ctx, m.name(o), content, until)
	if errors.Is(err, remote.ErrIrreplaceable) { // the rest must still reach the copy
		return m.change(func() {
			m.unreplaced = err
			if !o.Spare {
				m.gap = err
			}
		})
	}
	if err != nil {
		return err
	}
	return m.change(func() {
		m.keep(o, versionOf(v), until)
		m.tally.Sent, m.tally.SentBytes = m.tally.Sent+1, m.tally.SentBytes+v.Size
	})
}

func (m *mirror) keep(o layout.Object, v version, locked time.Time) {
	it := m.inv.getOrNew(o)
	it.keep(v, locked)
	it.Held = m.wanted.hold(o)
	m.inv.put(o, it)
	if o.Kind != layout.Shard && !o.Spare {
		m.inv.Witness = m.name(o)
	}
}
