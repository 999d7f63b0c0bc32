package backuprun

import (
	"context"
	"errors"
	"sync"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/placement/holdings"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/holders"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// dedup knows which chunks need not be sent again, and notes the segments that the new snapshot uses for them.
// Any goroutine may call known and keepsListed.
type dedup struct {
	dedupSession
	before   segments.Numbered // what the lane has introduced or borrowed so far and is still needed
	numbered int64             // how many segments the lane has, released ones included
	stored   ownSegments       // of before, those whose chunks need not be sent again
	partly   ownSegments       // of before, those whose chunks are sent again, up to mostCopies
	loans    loans             // of before, those of other lanes

	absent map[ident.PublicKey]bool // holders of incomplete segments that do not confirm their shards

	splitter *object.Splitter // is told of the pieces of unchanged files; may be nil
	recalls  bool             // the commit is one of a run that carries snapshots, and asks about most chunks
}

// dedupSession is what the dedup uses of a Session.
type dedupSession interface {
	Device() ident.PublicKey
	Warn(format string, args ...any)
	ReplaceIndex(ctx context.Context)
	index() *index.Index
	history() *history.History
	neededEntries(ctx context.Context, lane ident.PublicKey, height int64) ([]history.Link, error)
	loadIndex(ctx context.Context, links []history.Link) (all segments.Numbered, missing, err error)
	weights() holders.Weights
	dataRows(seg index.Segment) int
	canPlaceWhole(placer *holders.Placer) bool
	reusableAmong(links []history.Link) map[ident.CID]bool
	Rule() holdings.Rule
	rowsOf(nodes []ident.PublicKey, out func(shard int) bool) (rows []holdings.Row, proved int)
}

// loadOwn brings the index of this device's own lane up to date: it is all that the
// device deduplicates against. One that turns out to be damaged is begun anew.
func (d *dedup) loadOwn(ctx context.Context) error {
	err := d.takeInOwn(ctx)
	if !errors.Is(err, index.ErrCorrupt) {
		return err
	}
	d.Warn("the local index is damaged, and is read from the nodes again (%v)", err)
	d.ReplaceIndex(ctx)
	return d.takeInOwn(ctx)
}

func (d *dedup) takeInOwn(ctx context.Context) error {
	links, err := d.neededEntries(ctx, d.Device(), d.history().Height(d.Device()))
	if err != nil {
		return err
	}
	d.numbered = d.history().Segments(d.Device(), d.history().Height(d.Device()))
	var missing error
	d.before, missing, err = d.loadIndex(ctx, links)
	if missing != nil {
		d.Warn("part of the index is out of reach; what it lists is stored again (%v)", missing)
	}
	return err
}

// introduce takes in the segments of an entry that this run has made. All its later entries need them.
func (d *dedup) introduce(l history.Link, segs []index.Segment) {
	d.before.Add(l, segs)
	d.loans.metas.Store(l.CID, d.before.Metas[l.CID])
	d.numbered += int64(len(segs))
	d.stored.add(true, segs...)
}

// mostCopies is how often a chunk is stored where not all of its segment's shards find holders.
// An operator who takes nothing, for a quota say, has no backup store everything anew.
const mostCopies = 2

// known is the dedup rule: a chunk is stored already if this lane lists it, in a
// segment that is safe or as whole as one could be made now, or so often that it is left to the
// members to complete it.
func (d *dedup) known(kind seal.Kind, id seal.ChunkID) bool {
	_, ok := d.homeOf(kind, id)
	return ok
}

// homeOf is known that also says where the chunk is.
func (d *dedup) homeOf(kind seal.Kind, id seal.ChunkID) (snapshot.Home, bool) {
	if d.recalls && kind == seal.KindData {
		place, isKnown := d.index().RecallOwn(id)
		if isKnown && place.Segment.IsZero() {
			return snapshot.Home{}, false
		}
		if isKnown {
			if home, ok := d.homeAt(kind, id, place); ok { // otherwise a newer place may serve
				return home, true
			}
		}
	}
	place, ok := d.index().Own(kind, id, d.Device())
	if !ok {
		return snapshot.Home{}, false
	}
	return d.homeAt(kind, id, place)
}

// homeAt is homeOf for a place that the index has given.
func (d *dedup) homeAt(kind seal.Kind, id seal.ChunkID, place index.Place) (snapshot.Home, bool) {
	isOften := d.partly.has(place.Segment) && d.index().Copies(kind, id, d.Device()) >= mostCopies
	home := snapshot.Home{Segment: place.Segment, Entry: place.Entry, IsOften: isOften}
	return home, d.use(home)
}

// keep is known for all chunks that an earlier commit has found in one home.
func (d *dedup) keep(home snapshot.Home) bool {
	return d.index().IsStillOwn(home.Segment, home.Entry) && d.use(home)
}

// use makes the snapshot need a home that the index lists, and reports whether it may.
func (d *dedup) use(home snapshot.Home) bool {
	ok := d.keepsListed(index.Place{Segment: home.Segment, Entry: home.Entry})
	if ok && home.IsOften && d.partly.has(home.Segment) {
		return d.partly.use(home.Segment)
	}
	return ok && d.stored.use(home.Segment)
}

// keepsListed reports whether a later reader will find a place of this lane. For a borrowed chunk, it makes the snapshot
// need the metadata segment that lists it.
func (d *dedup) keepsListed(p index.Place) bool {
	if !d.loans.segments[p.Segment] {
		return true
	}
	meta, ok := d.loans.metas.Load(p.Entry)
	return ok && (d.stored.use(meta.(ident.CID)) || d.partly.use(meta.(ident.CID)))
}

// findStored lists the segments that nothing is sent again of. Apart is what was placed
// with too few shards for a safe margin, if there are operators enough for all n now: so the same command
// completes what it could not complete before. A node that has refused does not count: sending
// everything again would not help, and repair completes it when there is room. Left out is what
// cannot be rebuilt, because too many of its holders are lost or deny their shards: the files may still be here.
// So is what may be sealed to a thief's key.
func (d *dedup) findStored(placer *holders.Placer, doubted unconfirmed, carry *Carry) {
	whole := d.canPlaceWhole(placer)
	lost := d.weights().Lost()
	rule := sync.OnceValue(d.Rule) // it looks at the disks, which whole data does not need
	reusable := d.reusableAmong(d.before.Entries)
	for _, seg := range d.before.Segments {
		if seg.Meta && d.isLost(seg, lost, doubted) { // no other machine could find its entry's chunks
			reusable[seg.Entry] = false
		}
	}
	for _, seg := range d.before.Segments {
		switch {
		case !reusable[seg.Entry]:
		case carry.bars(seg.CID) || carry.bars(d.before.Metas[seg.Entry]):
		case d.index().IsReleased(d.before.Metas[seg.Entry]): // the snapshot would have to refer to that too
		case d.isLost(seg, lost, doubted):
		case whole && placed(seg.Nodes) < len(seg.Nodes) && !d.isSafe(seg, rule(), lost, doubted):
			d.partly.add(false, seg)
		default:
			d.stored.add(false, seg)
		}
	}
}

// ReusableEntries returns the entries of this device's lane that stand under charters.Reusable.
func ReusableEntries(opened *vault.Session) map[ident.CID]bool {
	s := sessionOf(opened)
	return s.reusableAmong(s.Replica.History.Lanes[s.Device()])
}

func (s session) reusableAmong(links []history.Link) map[ident.CID]bool {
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
func (d *dedup) isLost(seg index.Segment, lost map[ident.PublicKey]bool, doubted unconfirmed) bool {
	left, gone := 0, 0
	for shard, node := range seg.Nodes {
		switch {
		case lost[node] || doubted.denied(seg, shard):
			gone++
		case !node.IsZero():
			left++
		}
	}
	return gone > 0 && left < d.dataRows(seg)
}

// isSafe reports whether a segment has a safe margin without the holders that are away or lost, and the shards that are in doubt.
//
// SPEC: A backup reuses a segment with unplaced shards while its margin is safe.
func (d *dedup) isSafe(seg index.Segment, rule holdings.Rule, lost map[ident.PublicKey]bool, doubted unconfirmed) bool {
	rows, left := d.rowsOf(seg.Nodes, func(shard int) bool {
		return d.absent[seg.Nodes[shard]] || lost[seg.Nodes[shard]] || doubted.has(seg, shard)
	})
	return left >= rule.Needed(erasure.Code{K: d.dataRows(seg), N: len(seg.Nodes)}, rows)
}

// placed counts the shards that have a holder.
func placed(nodes []ident.PublicKey) int {
	n := 0
	for _, node := range nodes {
		if !node.IsZero() {
			n++
		}
	}
	return n
}
