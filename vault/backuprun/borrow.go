package backuprun

import (
	"context"
	"errors"
	"maps"
	"slices"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/syncmap"
	"holdfast/seal"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// This file holds the rule by which a new machine does not send again what it has restored. It borrows chunks: it lists
// them in its own index part, where they are in another lane's segment. Later backups then believe only this lane, as ever,
// and their reference sets keep that segment whatever becomes of the other device and its snapshots.
//
// SPEC: A writer MUST NOT list a chunk of another lane's segment unless it has fetched that segment, coded it again to the
// same descriptor, and opened and checked each of its chunks with an identity of the vault.

// mostLent limits the segments of other lanes, so that the runs of a reference set suffice: 1 TiB of full ones.
const mostLent = 1 << 15

// loans is what a commit may use of other lanes.
type loans struct {
	segments map[ident.CID]bool // also in dedup.before; fixed before anything is read
	metas    syncmap.Map        // entry of this lane -> its metadata segment, which lists what it has borrowed
}

// borrower finds the loans of a run, and verifies each segment that it borrows more from.
type borrower struct {
	borrowerSession
	dedup  *dedup
	reader *object.Reader // nil unless this run borrows more

	mu       fan.LongLock                               // held while a segment is verified
	verified map[ident.CID]map[seal.ChunkID]index.Place // by segment, the chunks that are not borrowed yet; none if it has failed
}

// borrowerSession is what the borrower uses of a Session.
type borrowerSession interface {
	Device() ident.PublicKey
	DeviceLanes() []ident.PublicKey
	MakeFinal(ctx context.Context, l history.Link) error
	Warn(format string, args ...any)
	index() *index.Index
	history() *history.History
	neededEntries(ctx context.Context, lane ident.PublicKey, height int64) ([]history.Link, error)
	introducing(lane ident.PublicKey, listed map[ident.CID]bool) []history.Link
	enterSegments(ctx context.Context, links []history.Link) (segments.Numbered, error)
	verifyingReader() *object.Reader
}

// mayBorrow reports whether this is the first backup of a source on a machine that can read.
func (s *subject) mayBorrow(ctx context.Context) bool {
	storesObjects := s.job.Object || len(s.job.Objects) > 0
	isBackup := s.job.Carry == nil && !storesObjects && s.job.retag == nil
	if !isBackup || len(s.common.Paths) == 0 || s.CheckRead() != nil {
		return false
	}
	earlier, err := s.earlier(ctx)
	return err == nil && (len(earlier) == 0 || earlier[len(earlier)-1].Info.Partial)
}

// loadLent adds to dedup.before the segments of other lanes that this one has borrowed from, and for a first backup those that
// this machine has read from. They are then judged like its own.
func (b *borrower) loadLent(ctx context.Context, mayBorrow func(context.Context) bool) error {
	others := slices.DeleteFunc(b.DeviceLanes(), func(lane ident.PublicKey) bool { return lane == b.Device() || b.history().Height(lane) == 0 })
	if len(others) == 0 {
		return nil
	}
	for entry, meta := range b.dedup.before.Metas {
		b.dedup.loans.metas.Store(entry, meta)
	}
	listed, borrows := b.listedBy(b.dedup.before.Entries), mayBorrow(ctx)
	for i := 0; borrows && i < len(others); i++ {
		if read := b.listedBy(b.history().Lanes[others[i]]); len(read) > 0 {
			if _, err := b.neededEntries(ctx, others[i], 0); err == nil { // the history then knows their entries
				maps.Copy(listed, read)
			}
		}
	}
	var lenders []history.Link
	for _, lane := range others {
		links := b.introducing(lane, listed)
		if len(links) > 0 && (!borrows || b.MakeFinal(ctx, links[len(links)-1]) == nil) {
			lenders = append(lenders, links...)
		}
	}
	if len(lenders) == 0 {
		return nil
	}
	if borrows {
		b.reader, b.verified = b.verifyingReader(), map[ident.CID]map[seal.ChunkID]index.Place{}
	}
	return b.addLent(ctx, lenders)
}

func (b *borrower) listedBy(links []history.Link) map[ident.CID]bool {
	entries := make([]ident.CID, len(links))
	for i := range links {
		entries[i] = links[i].CID
	}
	return b.index().ListedBy(entries)
}

func (b *borrower) addLent(ctx context.Context, lenders []history.Link) error {
	lent, err := b.enterSegments(ctx, lenders)
	lent.Segments = lent.Segments[max(0, len(lent.Segments)-mostLent):] // an entry's metadata segment is its last
	b.dedup.loans.segments = map[ident.CID]bool{}
	for _, seg := range lent.Segments {
		b.dedup.loans.segments[seg.CID] = true
	}
	b.dedup.before.Segments, b.dedup.before.Entries = append(lent.Segments, b.dedup.before.Segments...), append(lent.Entries, b.dedup.before.Entries...)
	maps.Copy(b.dedup.before.Metas, lent.Metas)
	return err
}

// borrow is an object.WriterConfig.Borrow. What the index says is only a hint where to look.
func (b *borrower) borrow(ctx context.Context, id seal.ChunkID) (index.Place, bool) {
	if b.reader == nil {
		return index.Place{}, false
	}
	hints, _ := b.index().Places(seal.KindData, id) // without any, the chunk is sent
	for _, hint := range hints {
		if !b.dedup.loans.segments[hint.Segment] || !b.dedup.stored.has(hint.Segment) || b.index().IsReleased(hint.Segment) {
			continue
		}
		if place, ok := b.verify(ctx, hint, id); ok {
			return place, b.dedup.stored.use(place.Segment)
		}
	}
	return index.Place{}, false
}

// verify returns where a segment has a chunk. It fetches each segment once, and forgets the chunk: the writer asks once.
func (b *borrower) verify(ctx context.Context, hint index.Place, id seal.ChunkID) (index.Place, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	chunks, done := b.verified[hint.Segment]
	if !done {
		var err error
		if chunks, err = b.reader.Verify(ctx, hint.Segment, int64(hint.Sealed)); err != nil && ctx.Err() == nil && !errors.Is(err, object.ErrClosed) {
			b.Warn("some data of another machine's backup cannot be verified, and is stored again (%v)", err)
		}
	}
	place, ok := chunks[id]
	if delete(chunks, id); len(chunks) == 0 {
		chunks = nil // an emptied map keeps its memory
	}
	b.verified[hint.Segment] = chunks
	return place, ok
}

// close ends a verification that is under way.
func (b *borrower) close() {
	if b.reader != nil {
		b.reader.Close()
	}
}
