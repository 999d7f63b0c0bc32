package compact

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/steps"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/segments"
)

// counter counts each chunk once, by where it is stored.
type counter struct {
	*usage
	s        *vault.Session
	lister   *carry.Lister
	borrowed map[ident.CID]*extents // by the other lane's segment
	recent   []uint64               // beginnings of IDs that were counted; it only spares the index
	waiting  []seal.ChunkID         // data chunks of the present snapshot that are not counted yet
	atOnce   int                    // how many may wait
	step     *steps.Step
}

func newCounter(ctx context.Context, u *usage, s *vault.Session) *counter {
	recent := min(1<<10*(len(u.segments)+1), mostRecent)
	return &counter{
		usage: u, s: s, lister: &carry.Lister{}, borrowed: map[ident.CID]*extents{},
		recent: make([]uint64, recent), atOnce: index.ManyAtOnce(), step: steps.Begin(ctx, "measure", "chunk", 0),
	}
}

const mostRecent = 1 << 20

func (c *counter) snapshot(ctx context.Context, st *Step) error {
	body, err := segments.SnapshotBody(ctx, c.s.Replica, st.Snapshot.Link)
	if err != nil {
		return err
	}
	if meta := c.metas[st.Snapshot.Link.CID]; meta != nil {
		meta.fixed = emptyMeta + int64(len(body.Sealed))
	}
	v, err := c.s.Catalog.Read(ctx, st.Snapshot, nil)
	if err != nil {
		return err
	}
	defer v.Close()
	err = c.lister.Chunks(ctx, v, c.chunk)
	return cmp.Or(err, c.countWaiting())
}

// chunk lets a data chunk wait for others, since one look at the index for many is several times quicker.
func (c *counter) chunk(kind seal.Kind, id seal.ChunkID) error {
	if slot, mark := c.slotOf(id); *slot == mark {
		return nil
	}
	if kind != seal.KindData {
		return c.count(kind, []seal.ChunkID{id})
	}
	c.waiting = append(c.waiting, id)
	if len(c.waiting) < c.atOnce {
		return nil
	}
	return c.countWaiting()
}

func (c *counter) countWaiting() error {
	ids := c.waiting
	c.waiting = c.waiting[:0]
	return c.count(seal.KindData, ids)
}

// slotOf returns a chunk's place in recent, and what that holds once the chunk is counted.
func (c *counter) slotOf(id seal.ChunkID) (slot *uint64, mark uint64) {
	key := binary.LittleEndian.Uint64(id[:])
	return &c.recent[key%uint64(len(c.recent))], key | 1
}

// count takes only the newest copy of each chunk, so what an interrupted run has sent is not planned again.
func (c *counter) count(kind seal.Kind, ids []seal.ChunkID) error {
	return c.s.Replica.Index.EachPlaces(kind, ids, func(id seal.ChunkID, places []index.Place) error {
		seg, at, err := c.newest(kind, id, places)
		if err != nil {
			return err
		}
		slot, mark := c.slotOf(id)
		*slot = mark
		if c.extentsOf(at.Segment).add(at.Row.Offset, at.Row.Stored) {
			seg.live, seg.chunks = seg.live+int64(at.Row.Stored), seg.chunks+1
			c.step.Add(1)
		}
		return nil
	})
}

// newest returns the segment that a chunk counts for, and where the chunk is stored.
func (c *counter) newest(kind seal.Kind, id seal.ChunkID, places []index.Place) (newest *segment, at index.Place, _ error) {
	for _, p := range places {
		seg := c.byID[p.Segment]
		if seg == nil || p.Lane != c.lane {
			continue
		}
		if newest == nil || seg.Number > newest.Number {
			newest, at = seg, p
		}
	}
	if newest == nil { // a borrowed chunk counts for the metadata segment that lists it: it is sent again if that goes
		at, _ = c.s.Replica.Index.Own(kind, id, c.lane)
		newest = c.metas[at.Entry]
	}
	if newest == nil {
		return nil, at, fmt.Errorf("locate chunk %v: %w", id, object.ErrUnknownChunk)
	}
	return newest, at, nil
}

func (c *counter) extentsOf(id ident.CID) *extents {
	if seg := c.byID[id]; seg != nil {
		return &seg.counted
	}
	if c.borrowed[id] == nil {
		c.borrowed[id] = &extents{}
	}
	return c.borrowed[id]
}
