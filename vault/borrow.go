package vault

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/history"
	"holdfast/vault/index"
	"holdfast/vault/object"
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
	segments map[ident.CID]bool // also in commit.before; fixed before anything is read
	metas    sync.Map           // entry of this lane -> its metadata segment, which lists what it has borrowed
	reader   *object.Reader     // nil unless this run borrows more

	mu       sync.Mutex                                 // held while a segment is verified
	verified map[ident.CID]map[seal.ChunkID]index.Place // by segment, the chunks that are not borrowed yet; none if it has failed
}

// mayBorrow reports whether this is the first backup of a source on a machine that can read.
func (c *commit) mayBorrow(ctx context.Context) bool {
	if c.job.Carry != nil || c.job.Object || len(c.job.Objects) > 0 || c.job.retag != nil || len(c.common.Paths) == 0 || c.CheckRead() != nil {
		return false
	}
	earlier, err := c.earlier(ctx)
	return err == nil && (len(earlier) == 0 || earlier[len(earlier)-1].Info.Partial)
}

// loadLent adds to c.before the segments of other lanes that this one has borrowed from, and for a first backup those that
// this machine has read from. They are then judged like its own.
func (c *commit) loadLent(ctx context.Context) error {
	others := slices.DeleteFunc(c.DeviceLanes(), func(lane ident.PublicKey) bool { return lane == c.Device() || c.History.Height(lane) == 0 })
	if len(others) == 0 {
		return nil
	}
	for entry, meta := range c.before.Metas {
		c.loans.metas.Store(entry, meta)
	}
	listed, borrows := c.listedBy(c.before.Entries), c.mayBorrow(ctx)
	for i := 0; borrows && i < len(others); i++ {
		if read := c.listedBy(c.History.Lanes[others[i]]); len(read) > 0 {
			if _, err := segments.Needed(ctx, c.Replica, others[i], 0); err == nil { // the history then knows their entries
				maps.Copy(listed, read)
			}
		}
	}
	var lenders []history.Link
	for _, lane := range others {
		links := segments.Introducing(c.Replica, lane, listed)
		if len(links) > 0 && (!borrows || c.MakeFinal(ctx, links[len(links)-1]) == nil) {
			lenders = append(lenders, links...)
		}
	}
	if len(lenders) == 0 {
		return nil
	}
	if borrows {
		cfg := c.Content.ReaderConfig(nil, c.Holder)
		cfg.Identities = c.Profile.Identities // a thief could seal a segment to this device's index key alone
		c.loans.reader, c.loans.verified = object.NewReader(cfg), map[ident.CID]map[seal.ChunkID]index.Place{}
	}
	return c.addLent(ctx, lenders)
}

func (c *commit) listedBy(links []history.Link) map[ident.CID]bool {
	entries := make([]ident.CID, len(links))
	for i := range links {
		entries[i] = links[i].CID
	}
	return c.Index.ListedBy(entries)
}

func (c *commit) addLent(ctx context.Context, lenders []history.Link) error {
	if err := segments.Enter(ctx, c.Replica, c.Index, lenders); err != nil {
		return err
	}
	lent, err := segments.Of(c.Replica, lenders)
	lent.Segments = lent.Segments[max(0, len(lent.Segments)-mostLent):] // an entry's metadata segment is its last
	c.loans.segments = map[ident.CID]bool{}
	for _, seg := range lent.Segments {
		c.loans.segments[seg.CID] = true
	}
	c.before.Segments, c.before.Entries = append(lent.Segments, c.before.Segments...), append(lent.Entries, c.before.Entries...)
	maps.Copy(c.before.Metas, lent.Metas)
	return err
}

// borrow is an object.WriterConfig.Borrow. What the index says is only a hint where to look.
func (c *commit) borrow(ctx context.Context, id seal.ChunkID) (index.Place, bool) {
	if c.loans.reader == nil {
		return index.Place{}, false
	}
	hints, _ := c.Index.Places(seal.KindData, id) // without any, the chunk is sent
	for _, hint := range hints {
		if !c.loans.segments[hint.Segment] || !c.stored.has(hint.Segment) || c.Index.IsReleased(hint.Segment) {
			continue
		}
		if place, ok := c.verified(ctx, hint, id); ok {
			return place, c.stored.use(place.Segment)
		}
	}
	return index.Place{}, false
}

// verified returns where a segment has a chunk. It fetches each segment once, and forgets the chunk: the writer asks once.
func (c *commit) verified(ctx context.Context, hint index.Place, id seal.ChunkID) (index.Place, bool) {
	c.loans.mu.Lock()
	defer c.loans.mu.Unlock()
	chunks, done := c.loans.verified[hint.Segment]
	if !done {
		var err error
		if chunks, err = c.loans.reader.Verify(ctx, hint.Segment, int64(hint.Sealed)); err != nil && ctx.Err() == nil && !errors.Is(err, object.ErrClosed) {
			c.Warn("some data of another machine's backup cannot be verified, and is stored again (%v)", err)
		}
	}
	place, ok := chunks[id]
	if delete(chunks, id); len(chunks) == 0 {
		chunks = nil // an emptied map keeps its memory
	}
	c.loans.verified[hint.Segment] = chunks
	return place, ok
}

// keepsListed reports whether a later reader will find a place of this lane. For a borrowed chunk, it makes the snapshot
// need the metadata segment that lists it.
func (c *commit) keepsListed(p index.Place) bool {
	if !c.loans.segments[p.Segment] {
		return true
	}
	meta, ok := c.loans.metas.Load(p.Entry)
	return ok && (c.stored.use(meta.(ident.CID)) || c.partly.use(meta.(ident.CID)))
}

// withLent adds the needed segments of other lanes to a reference set.
func (c *commit) withLent(set ledger.Set) ledger.Set {
	numbers, upto := map[ident.PublicKey][]int64{}, map[ident.PublicKey]ident.CID{}
	for _, seg := range c.reused {
		if c.loans.segments[seg.CID] {
			numbers[seg.Lane], upto[seg.Lane] = append(numbers[seg.Lane], seg.Number), seg.Entry
		}
	}
	for lane := range numbers {
		set = set.With(lane, upto[lane], ledger.NewSpans(numbers[lane]...))
	}
	return set
}
