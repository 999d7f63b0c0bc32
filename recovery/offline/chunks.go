package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/index"
	"holdfast/vault/object"
)

// commit is where a snapshot's index part is.
type commit struct {
	lane  ident.PublicKey
	meta  ident.CID
	named bool // by an entry; the index part of another could be anybody's
	dated bool // by a certificate; another's writer chose its place in the order
}

// chunkIndex finds chunks. It reads the commits' index parts as they are needed, the newest first. After
// the last it reads the directories of the segments that none of them lists, so that a lost index part
// costs no data. It is safe for concurrent use.
type chunkIndex struct {
	v      *Vault
	x      *index.Index
	reader *object.Reader // for metadata; finds only what is in x

	// These read under the context of Open: object.ReaderConfig's lookups have none.
	addCommit      func(commit) error
	addDirectories func()
	addDirectory   func(segment ident.CID) error

	crowded atomic.Bool // a chunk that was looked up has as many places as a lane may have

	mu      sync.Mutex
	waiting []commit    // oldest first
	again   []commit    // the dated ones, oldest first: read once more if false claims may have pushed theirs out
	scanned bool        // or not yet allowed
	distant []ident.CID // the unlisted segments of a copy that are not on the disks yet; the last is read first
	listed  map[segmentTag]bool
	failure error // of x

	folders map[ident.CID]int // by metadata segment: how many chunks of its part A a Seeker has added
	sought  int               // how many lists of chunks Seekers have added
}

// maxIndexPart is the size of the largest index part that is read: five million chunks. Beyond it the
// segments' directories are.
const maxIndexPart = 256 << 20

func newChunkIndex(ctx context.Context, v *Vault, x *index.Index) *chunkIndex {
	cfg := v.readerConfig(v.shelf, nil)
	cfg.Places, cfg.CacheSegments = x.Places, 1
	c := &chunkIndex{v: v, x: x, reader: object.NewReader(cfg), scanned: true, listed: map[segmentTag]bool{}, folders: map[ident.CID]int{}}
	c.addCommit = func(of commit) error { return c.readPart(ctx, of) }
	c.addDirectories = func() { c.readDirectories(ctx) }
	c.addDirectory = func(segment ident.CID) error { return c.readDirectory(ctx, segment) }
	return c
}

func (c *chunkIndex) close() error {
	c.reader.Close()
	return c.x.Close()
}

// expect names the snapshots whose commits may be read.
func (c *chunkIndex) expect(all []Snapshot) {
	for _, s := range all {
		if s.IsBucketCommit() {
			continue
		}
		if s.meta.Defined() {
			c.waiting = append(c.waiting, commit{s.Link.Entry.Lane, s.meta, s.Proof != NoEntry, s.Proof == Certified})
		}
		if s.meta.Defined() && s.Proof == Certified {
			c.again = append(c.again, commit{meta: s.meta, named: true})
		}
	}
	c.scanned = false
}

// places adds to the index until it knows a place of a chunk.
func (c *chunkIndex) places(kind seal.Kind, id seal.ChunkID) ([]index.Place, error) {
	places, err := c.x.Places(kind, id)
	for more := true; more && len(places) == 0 && err == nil; {
		more = c.more()
		places, err = c.x.Places(kind, id)
	}
	if len(places) >= index.MaxPlaces {
		c.crowded.Store(true)
	}
	if len(places) == 0 && err == nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		err = c.failure // a chunk is not lost because the index could not be written
	}
	return places, err
}

// more adds to the index; false if there is nothing left to add.
func (c *chunkIndex) more() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := func(ident.CID) bool { return true }
	if c.addLast(&c.waiting, all) || c.addUnlisted() {
		return true
	}
	return c.crowded.Load() && c.addLast(&c.again, all)
}

// moreOf is more for the index parts in some metadata segments.
func (c *chunkIndex) moreOf(isWanted func(meta ident.CID) bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.addLast(&c.waiting, isWanted)
}

// addLast takes the last wanted commit off a list, and reads its index part.
func (c *chunkIndex) addLast(list *[]commit, isWanted func(meta ident.CID) bool) bool {
	for i, next := range slices.Backward(*list) {
		if isWanted(next.meta) {
			*list = slices.Delete(*list, i, i+1)
			c.note(next.meta, c.addCommit(next))
			return true
		}
	}
	return false
}

func (c *chunkIndex) addUnlisted() bool {
	switch {
	case !c.scanned:
		c.scanned = true
		c.addDirectories()
	case len(c.distant) > 0:
		next := c.distant[len(c.distant)-1]
		c.distant = c.distant[:len(c.distant)-1]
		c.note(next, c.addDirectory(next))
	default:
		return false
	}
	return true
}

// note remembers a segment whose chunks are unknown because it is short of shards.
func (c *chunkIndex) note(segment ident.CID, err error) {
	if isLost(err) && !c.v.released[tagOf(segment)] {
		c.v.short.addUnlisted(segment)
	}
}

func (c *chunkIndex) readPart(ctx context.Context, of commit) error {
	parts, err := c.reader.Parts(ctx, of.meta)
	if err != nil {
		return err
	}
	if parts.B > maxIndexPart {
		return seal.ErrTooLarge
	}
	part, err := c.reader.Index(ctx, of.meta)
	if err != nil {
		return err
	}
	if of.named {
		c.listed[tagOf(of.meta)] = true
		for _, s := range part.Segments {
			if c.v.introducer(s.Segment) == c.v.introducer(of.meta) { // of another's, it lists only what it has borrowed
				c.listed[tagOf(s.Segment)] = true
			}
		}
	}
	return c.add(of.meta, of, part)
}

// add takes in a list of chunks under a name; one that has the same name as an earlier one is ignored,
// unless only one of them is dated.
// The index keeps only the places of a lane that came last. Lists without a date get a lane each, or a
// stolen device could date one back and push out the true places of its earlier snapshots.
func (c *chunkIndex) add(name ident.CID, of commit, part seal.Index) error {
	if !of.dated {
		name = ident.SumDagCBOR(append([]byte("undated"), name.Bytes()...))
		of.lane = name.Hash()
	}
	err := c.x.AddCommit(name, of.lane, of.meta, part)
	if err != nil && !errors.Is(err, index.ErrCommit) {
		c.failure = fmt.Errorf("index the chunks: %w", err)
	}
	return err
}

// readDirectories reads those of the unlisted segments on the disks. A download brings further segments only when
// they are read, so their directories wait until a chunk is not found.
//
// SPEC: If an index part is damaged, the directories of its segments are read, also of those that are not downloaded.
func (c *chunkIndex) readDirectories(ctx context.Context) {
	isUnlisted := func(segment ident.CID) bool { return !c.listed[tagOf(segment)] && !c.v.isOfBuckets(segment) }
	read := map[segmentTag]bool{}
	for segment := range c.v.shelf.Survey(ctx) {
		if isUnlisted(segment) {
			read[tagOf(segment)] = true
			c.note(segment, c.readDirectory(ctx, segment))
		}
	}
	if !c.v.cfg.Offsite {
		return
	}
	for segment := range c.v.bodies.segments() {
		if isUnlisted(segment) && !read[tagOf(segment)] {
			c.distant = append(c.distant, segment)
		}
	}
	slices.SortFunc(c.distant, func(a, b ident.CID) int {
		return cmp.Or(first(c.v.released[tagOf(a)], c.v.released[tagOf(b)]), a.Compare(b))
	})
}

// readDirectory indexes the section that a segment begins with.
func (c *chunkIndex) readDirectory(ctx context.Context, segment ident.CID) error {
	l, err := c.v.shelf.Locate(segment)
	if err != nil {
		return err
	}
	if parts, err := c.reader.Parts(ctx, segment); err == nil {
		return c.readSection(ctx, segment, parts.A)
	}
	err = c.readSection(ctx, segment, int64(l.Descriptor.Size))
	if err != nil && c.v.mayBeMetadata(segment) && c.readWithoutTrailer(ctx, segment) {
		return nil
	}
	return err
}

// readWithoutTrailer reports whether it has read a metadata segment's index part, or else the directory of its part A.
func (c *chunkIndex) readWithoutTrailer(ctx context.Context, meta ident.CID) bool {
	parts := c.reader.FindParts(ctx, meta)
	if parts.B > 0 {
		if part, err := c.reader.IndexAt(ctx, meta, parts); err == nil {
			return c.add(meta, commit{meta: meta}, part) == nil
		}
	}
	return parts.A > 0 && c.readSection(ctx, meta, parts.A) == nil
}

func (c *chunkIndex) readSection(ctx context.Context, segment ident.CID, size int64) error {
	if size > maxIndexPart {
		return seal.ErrTooLarge
	}
	rows, err := c.reader.Directory(ctx, segment, size)
	if err != nil {
		return err
	}
	return c.addSection(segment, size, rows)
}

func (c *chunkIndex) addSection(segment ident.CID, size int64, rows []seal.Row) error {
	const nonceAndTag = 32
	part := seal.Index{Segments: []seal.IndexSegment{{Header: uint32(seal.SealedSize(0, 1) - nonceAndTag), Size: uint64(size)}}}
	part.Chunks = slices.Grow(part.Chunks, len(rows))
	for _, r := range rows {
		part.Chunks = append(part.Chunks, seal.IndexChunk{Row: r})
	}
	return c.add(ident.SumDagCBOR(segment.Bytes()), commit{meta: segment}, part)
}
