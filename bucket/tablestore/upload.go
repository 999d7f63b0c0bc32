package tablestore

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/internal/bg"
	"holdfast/seal"
)

// upload implements table.Upload. Its chunks go into the gathering record, which is not sent for their sake until
// it is full. So a small object and its transaction share one record.
type upload struct {
	store   *Store
	epoch   *epoch // from the first chunk on
	chunks  []table.Chunk
	waiting []*journal.Batch // of the last chunks, whose Sealed is not set yet
	durable int              // how many of the chunks are known to be
	resets  uint64           // of the local copy, before the first chunk
	pinned  []uint64
	room    journal.Room // that it may use
	closed  bool

	ofClient bool
}

// NewUpload implements table.Store.
func (s *Store) NewUpload() table.Upload { return &upload{store: s, ofClient: true} }

// Add implements table.Upload.
func (u *upload) Add(ctx context.Context, plain []byte) error {
	deadline, n := table.LastingUntil(ctx), len(u.chunks)
	if deadline.IsZero() {
		return u.addOrWait(ctx, plain)
	}
	for {
		err := u.addOrWait(ctx, plain)
		if err == nil {
			if err = refused(u.epoch.journal.Flush(ctx)); err == nil {
				u.durable = len(u.placed())
				return nil
			}
			u.chunks, u.waiting = u.chunks[:n], u.waiting[:len(u.waiting)-1]
		}
		if !errors.Is(err, table.ErrUnavailable) || u.durable < n || time.Now().After(deadline) || !bg.Sleep(ctx, time.Second) {
			return err
		}
		if n == 0 {
			u.epoch = nil
		}
	}
}

// outlivesEpoch reports whether a later epoch has all chunks. A restart that drops a durable record rebuilds the local copy.
//
// SPEC: An upload goes on after a restart only if all its records were durable, the local copy was not rebuilt, and no other process has written.
func (u *upload) outlivesEpoch() bool {
	return u.durable > 0 && u.durable == len(u.chunks) && u.resets == u.store.local.resets.Load()
}

func (u *upload) add(ctx context.Context, plain []byte) error {
	if len(plain) == 0 || len(plain) > table.MaxChunk {
		return table.ErrTooLarge
	}
	if u.closed {
		return errors.New("the upload is closed")
	}
	if u.epoch == nil {
		u.resets = u.store.local.resets.Load()
	}
	// The epoch is read first, since a restart rebuilds the copy before it begins one.
	if e, err := u.store.writing(); u.epoch == nil || u.outlivesEpoch() {
		if err != nil {
			return err
		}
		u.epoch = e
	}
	buf := journal.Buffer(len(plain) + len(plain)/128 + 128)
	defer journal.Recycle(buf)
	stored, coding := seal.Compress(buf, plain)
	c := table.Chunk{ID: u.store.terms.Load().Keys.ID(seal.KindData, plain), Size: uint32(len(plain))}
	// Only one long upload at a time waits at the journal, so a short one does not compete with hundreds.
	if u.room == journal.RoomForContent && (len(u.chunks) > 0 || len(plain) >= table.ChunkSize) {
		select {
		case u.store.longUpload <- struct{}{}:
			defer func() { <-u.store.longUpload }()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	err := u.epoch.journal.Write(ctx, u.room, len(stored), func(b *journal.Batch) {
		offset := b.AddChunk(seal.Row{ID: c.ID, Plain: c.Size, Coding: coding}, stored)
		c.Place = table.Place{Log: b.Log, Record: b.Offset, Offset: offset, Stored: uint32(len(stored)), Coding: coding}
		u.chunks = append(u.placed(), c)
		u.waiting = append(u.waiting, b)
		if !slices.Contains(u.pinned, b.Log) {
			u.pin(b.Log)
		}
	})
	if err == nil && len(u.chunks) == 1 && len(plain) <= maxCached {
		u.store.cache.add(keyOf(c), bytes.Clone(plain))
	}
	return refused(err)
}

// placed returns the chunks, with the lengths of the records that have been cut. The journal is locked, or has been flushed.
func (u *upload) placed() []table.Chunk {
	for len(u.waiting) > 0 && u.waiting[0].Sealed() > 0 {
		u.chunks[len(u.chunks)-len(u.waiting)].Sealed = u.waiting[0].Sealed()
		u.waiting = u.waiting[1:]
	}
	return u.chunks
}

// pin makes commits keep a log until Close.
func (u *upload) pin(log uint64) {
	u.pinned = append(u.pinned, log)
	u.store.pins.add(log, 1)
}

// Close implements table.Upload.
func (u *upload) Close() {
	for _, log := range u.pinned {
		u.store.pins.add(log, -1)
	}
	u.pinned, u.closed = nil, true
}

// pins counts the reasons, other than rows, for which commits must keep a log. It is safe for concurrent use.
type pins struct {
	mu     sync.Mutex
	counts map[uint64]int
}

func (p *pins) add(log uint64, n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.counts[log] += n; p.counts[log] == 0 {
		delete(p.counts, log)
	}
}

func (p *pins) logs() []uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Keys(p.counts))
}
