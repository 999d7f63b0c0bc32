package vault

import (
	"context"
	"errors"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/history"
	"holdfast/vault/index"
	"holdfast/vault/segments"
	"holdfast/vault/snapshot"
)

// loadOwn brings the index of this device's own lane up to date: it is all that the
// device deduplicates against. One that turns out to be damaged is begun anew.
func (c *commit) loadOwn(ctx context.Context) error {
	err := c.takeInOwn(ctx)
	if !errors.Is(err, index.ErrCorrupt) {
		return err
	}
	c.Warn("the local index is damaged, and is read from the nodes again (%v)", err)
	c.ReplaceIndex(ctx)
	return c.takeInOwn(ctx)
}

func (c *commit) takeInOwn(ctx context.Context) error {
	r := c.Content.Reader(nil)
	defer r.Close()
	links, err := segments.Needed(ctx, c.Replica, c.Device(), c.History.Height(c.Device()))
	if err != nil {
		return err
	}
	c.numbered = c.History.Segments(c.Device(), c.History.Height(c.Device()))
	var missing error
	c.before, missing, err = c.Content.LoadParts(ctx, r, links)
	if missing != nil {
		c.Warn("part of the index is out of reach; what it lists is stored again (%v)", missing)
	}
	return err
}

// ownSegments are the segments that a chunk may be believed to be stored in: certified
// entries have introduced them, and enough of each is held. The index
// is a cache and does not decide that.
type ownSegments struct {
	mu  sync.Mutex
	ids map[ident.CID]bool // true: the new snapshot needs it
}

// add takes segments in.
func (o *ownSegments) add(needed bool, segments ...index.Segment) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.ids == nil {
		o.ids = make(map[ident.CID]bool, len(segments))
	}
	for _, seg := range segments {
		o.ids[seg.CID] = needed
	}
}

func (o *ownSegments) has(id ident.CID) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, ok := o.ids[id]
	return ok
}

// use notes that the new snapshot needs a segment; false if it is none of these.
func (o *ownSegments) use(id ident.CID) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	needed, ok := o.ids[id]
	if ok && !needed {
		o.ids[id] = true
	}
	return ok
}

// needed returns those that the new snapshot needs, for the caller to change.
func (o *ownSegments) needed() map[ident.CID]bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	out := map[ident.CID]bool{}
	for id, needed := range o.ids {
		if needed {
			out[id] = true
		}
	}
	return out
}

// mostCopies is how often a chunk is stored where not all of its segment's shards find holders.
// An operator who takes nothing, for a quota say, has no backup store everything anew.
const mostCopies = 2

// known is the dedup rule: a chunk is stored already if this lane lists it, in a
// segment that is as whole as one could be made now, or so often that it is left to the
// members to complete it.
func (c *commit) known(kind seal.Kind, id seal.ChunkID) bool {
	place, ok := c.Index.Own(kind, id, c.Device())
	ok = ok && c.keepsListed(place)
	if ok && c.partly.has(place.Segment) && c.Index.Copies(kind, id, c.Device()) >= mostCopies {
		return c.partly.use(place.Segment)
	}
	return ok && c.stored.use(place.Segment)
}

// findStored lists the segments that nothing is sent again of. Apart is what was placed
// with fewer than n shards, if there are operators enough for all n now: so the same command
// completes what it could not complete before. A node that has refused does not count: sending
// everything again would not help, and repair completes it when there is room. Left out is what
// cannot be rebuilt, because too many of its holders are lost or deny their shards: the files may still be here.
// So is what may be sealed to a thief's key.
func (c *commit) findStored() {
	whole := c.open.placer.Takers(c.refusers().Refused)*c.Holders.Share() >= c.Charter().Coded().N && !c.open.placer.HasGaps()
	lost := c.Holders.Weights.Lost()
	reusable := c.reusableAmong(c.before.Entries)
	for _, seg := range c.before.Segments {
		if seg.Meta && c.isLost(seg, lost) { // no other machine could find its entry's chunks
			reusable[seg.Entry] = false
		}
	}
	for _, seg := range c.before.Segments {
		switch {
		case !reusable[seg.Entry]:
		case c.job.Carry.bars(seg.CID) || c.job.Carry.bars(c.before.Metas[seg.Entry]):
		case c.Index.IsReleased(c.before.Metas[seg.Entry]): // the snapshot would have to refer to that too
		case c.isLost(seg, lost):
		case whole && placed(seg.Nodes) < len(seg.Nodes):
			c.partly.add(false, seg)
		default:
			c.stored.add(false, seg)
		}
	}
}

// ReusableEntries returns the entries of this device's lane that stand under charters.Reusable.
func (s *Session) ReusableEntries() map[ident.CID]bool {
	return s.reusableAmong(s.History.Lanes[s.Device()])
}

func (s *Session) reusableAmong(links []history.Link) map[ident.CID]bool {
	under, entries := map[ident.CID]bool{}, map[ident.CID]bool{}
	for _, ch := range charters.Reusable(s.Chain()) {
		under[ch.CID()] = true
	}
	for _, l := range links {
		entries[l.CID] = under[l.Entry.Charter]
	}
	return entries
}

// isLost reports whether fewer than k shards of a segment are with holders that are not lost and do not deny them.
func (c *commit) isLost(seg index.Segment, lost map[ident.PublicKey]bool) bool {
	left, gone := 0, 0
	for shard, node := range seg.Nodes {
		switch {
		case lost[node] || c.doubted.denied(seg, shard):
			gone++
		case !node.IsZero():
			left++
		}
	}
	return gone > 0 && left < segments.DataRows(c.Replica, seg)
}

// placed counts the shards that somebody holds.
func placed(nodes []ident.PublicKey) int {
	n := 0
	for _, node := range nodes {
		if !node.IsZero() {
			n++
		}
	}
	return n
}

// maxEarlier is how many interrupted runs are looked at for what they have read.
const maxEarlier = 3

// comparePrevious lets the archiver skip files that are unchanged since an earlier
// snapshot of the same source in this lane, where this device can read it: the last
// complete one, and before it the newest checkpoint of each run that was interrupted
// since; where there is no complete one, related ones. A file is skipped only if every
// chunk of it is known to be stored.
func (c *commit) comparePrevious(ctx context.Context) (done func(), err error) {
	nothing := func() {}
	if c.job.Force || c.job.Carry != nil || c.job.Stream != nil || len(c.job.Objects) > 0 || c.CheckRead() != nil {
		return nothing, nil
	}
	earlier, err := c.earlier(ctx)
	if err != nil {
		return nothing, err
	}
	// Another machine's snapshot may give a file any content under its true size and times.
	earlier = slices.DeleteFunc(earlier, func(snap catalog.Snapshot) bool { return c.IsForeign(snap.Link.CID) })
	if len(earlier) > 0 && earlier[0].Info.Partial {
		c.job.Continues(earlier[0])
	}
	if n := len(earlier); n == 0 || earlier[n-1].Info.Partial {
		earlier = append(earlier, c.related(ctx)...)
	}
	if len(earlier) == 0 {
		c.countChanges(ctx, nil, nil)
		return nothing, nil
	}
	var links []history.Link
	for _, snap := range earlier {
		links = append(links, snap.Link)
	}
	r := c.Content.TreeReader(ctx, links)
	var known []*lookedUp
	var beside sync.WaitGroup
	for _, snap := range earlier {
		l := c.newLookedUp(r, snap.Info)
		l.previous.ReadBeside(&beside)
		known = append(known, l)
	}
	c.archiver.Options.Unchanged = unchangedSince(known...)
	c.countChanges(ctx, earlier, known)
	return func() { r.Close(); beside.Wait() }, nil
}

// earlier returns the snapshots of the same source to compare with, newest first.
func (c *commit) earlier(ctx context.Context) ([]catalog.Snapshot, error) {
	return c.earlierUnder(ctx, false)
}

// earlierUnder is earlier that may also take those of the same paths under other names that the
// machine has given itself.
func (c *commit) earlierUnder(ctx context.Context, otherNames bool) ([]catalog.Snapshot, error) {
	source, paths, unrelated := c.source(), catalog.Texts(c.common.Paths), map[[16]byte]bool{}
	links := c.History.Lanes[c.Device()]
	var out []catalog.Snapshot
	for i := len(links) - 1; i >= 0; i-- {
		e := links[i].Entry
		other := e.Source != source
		if other && (!otherNames || !links[i].MayBeBackup() || unrelated[e.Source]) || c.Releases.IsForgotten(links[i].CID) {
			continue
		}
		snap, err := c.Catalog.Open(ctx, links[i])
		if err != nil {
			return nil, err
		}
		if !snap.Open {
			continue // all the more is read again
		}
		if snap.Info.Carried != nil {
			continue // it tells nothing of what this machine has read last
		}
		if other && (!snap.Info.OwnName || e.Source != c.idUnder(snap.Info.Host, paths...)) {
			unrelated[e.Source] = true
			continue
		}
		if !snap.Info.Partial {
			return append(out, snap), nil
		}
		// All checkpoints of a run have its start; the newest one holds what the others do.
		sameRun := len(out) > 0 && out[len(out)-1].Info.Time == snap.Info.Time
		if !sameRun && len(out) < maxEarlier {
			out = append(out, snap)
		}
	}
	return out, nil
}

// lookedUp answers for the files of an earlier snapshot. It looks up the chunks of
// many files at once, as they come into sight; what it has not kept it looks up when
// it is asked. It is for one goroutine, but for nodes.
type lookedUp struct {
	*commit
	source   snapshot.Source
	previous *snapshot.Previous

	lookups  sync.Mutex
	segments map[seal.ChunkID]ident.CID // of data chunks; none: not stored
}

func (c *commit) newLookedUp(src snapshot.Source, snap snapshot.Snapshot) *lookedUp {
	l := &lookedUp{commit: c, source: src, previous: snapshot.NewPrevious(src, snap.Root, snap.Span())}
	l.previous.Ahead, l.previous.Partly = l.nodes, snap.Stats.Attributes > 0
	return l
}

// unchangedSince finds a file's content in the first of several earlier snapshots
// that has it, unchanged and stored.
func unchangedSince(earlier ...*lookedUp) func(context.Context, string, *snapshot.Node) (*snapshot.Node, bool) {
	return func(ctx context.Context, path string, n *snapshot.Node) (*snapshot.Node, bool) {
		for _, l := range earlier {
			if old, same := l.previous.Unchanged(ctx, path, n); same && l.allKnown(ctx, old) {
				return old, true
			}
		}
		return nil, false
	}
}

// maxLookedUp bounds the chunks that are kept.
const maxLookedUp = 1 << 14

// nodes looks up what a part of a directory refers to.
func (l *lookedUp) nodes(nodes []snapshot.Node) {
	var ids []seal.ChunkID
	for i := range nodes {
		for rows := nodes[i].Content; len(rows) > 0 && len(ids) < maxLookedUp; rows = rows[snapshot.RowSize:] {
			ids = append(ids, snapshot.RowAt(rows, 0).ID)
		}
	}
	places := l.Index.OwnAll(seal.KindData, ids, l.Device())
	l.lookups.Lock()
	defer l.lookups.Unlock()
	if len(l.segments)+len(ids) > maxLookedUp || l.segments == nil {
		l.segments = make(map[seal.ChunkID]ident.CID, len(ids))
	}
	for i, p := range places {
		if l.keepsListed(p) {
			l.segments[ids[i]] = p.Segment
		}
	}
}

// has reports whether a data chunk is stored, and counts its segment as used.
func (l *lookedUp) has(id seal.ChunkID) bool {
	l.lookups.Lock()
	segment, ok := l.segments[id]
	l.lookups.Unlock()
	if !ok {
		return l.known(seal.KindData, id)
	}
	return segment.Defined() && (l.stored.use(segment) || l.known(seal.KindData, id))
}

// allKnown reports whether everything that a file's node refers to is stored already,
// and counts the segments as used: its chunks, and the chunk lists of a large one.
func (l *lookedUp) allKnown(ctx context.Context, n *snapshot.Node) bool {
	for _, id := range n.Lists() {
		if !l.known(seal.KindTree, id) {
			return false
		}
	}
	known := true
	err := snapshot.Rows(ctx, l.source, n, func(rows []byte) error {
		for i := range len(rows) / snapshot.RowSize {
			known = known && l.has(snapshot.RowAt(rows, i).ID)
		}
		return nil
	})
	return err == nil && known
}
