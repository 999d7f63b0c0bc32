package content

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// Listing is what a check reads by: an index that was made for it, and the segments that the
// ledger names and nobody has let go of.
type Listing struct {
	*index.Index
	Held map[ident.CID]bool
}

// relist makes an index of what some entries have introduced, as the ledger and the nodes
// say, and not the cache. Parts that are out of reach are in missing. The caller closes it.
func (fet *Fetcher) relist(ctx context.Context, links []history.Link) (x *index.Index, missing, err error) {
	x = index.Temporary(fet.IndexConfig())
	cfg := fet.ReaderConfig(nil, fet.Holder)
	cfg.Locate = func(segment ident.CID) (object.Location, error) { return fet.locateIn(x, segment) }
	r := object.NewReader(cfg)
	defer r.Close()
	fet.ledger.Lock()
	fet.FetchBodies(ctx, links)
	p := Parts{Fetcher: fet, To: x, Reader: r, Entries: fet.namedLast(ctx, SnapshotsOf(links))}
	if n := len(links); n > 0 {
		if set, err := segments.ReferenceSet(ctx, fet.Replica, links[n-1], 0); err == nil {
			_ = fet.enterLent(ctx, x, set) // what it lacks shows as a chunk that cannot be read
		}
	}
	fet.ledger.Unlock()
	if missing, err = p.takeAll(ctx); err != nil {
		return nil, nil, errors.Join(err, x.Close())
	}
	return x, missing, nil
}

// namedLast moves the entries to the end whose index parts the last one names: an index keeps the places
// that came last, and a thief's entries may lie between. If that cannot be found out, the order stays.
func (fet *Fetcher) namedLast(ctx context.Context, all []partOf) []partOf {
	if len(all) == 0 {
		return nil
	}
	set, err := segments.ReferenceSet(ctx, fet.Replica, all[len(all)-1].Link, 0)
	if err != nil {
		return all
	}
	var others, named []partOf
	count := int64(0)
	for _, p := range all {
		b, err := segments.SnapshotBody(ctx, fet.Replica, p.Link)
		if err != nil {
			return all
		}
		if count += int64(len(b.Segments)); set.Contains(p.Entry.Lane, count-1) {
			named = append(named, p)
		} else {
			others = append(others, p)
		}
	}
	return append(others, named...)
}

// relisted stands behind the index in the cache while one snapshot is read: what that one
// does not know is looked up in the ledger, once for all.
type relisted struct {
	s    *Fetcher
	want *wantedParts // of the index in the cache; nil for none
	list func() (x *index.Index, missing, err error)
	once sync.Once
	x    *index.Index // nil if there is none

	missing atomic.Pointer[error] // why x lacks parts; nil until x is set
	crowded atomic.Bool           // the index in the cache may have dropped a place that was looked up
}

func (fet *Fetcher) newRelisted(ctx context.Context, links []history.Link) *relisted {
	return &relisted{s: fet, list: func() (x *index.Index, missing, err error) {
		fet.Warn("the local index lacks something that this snapshot needs; it is looked up %s", fet.Options.Terms.Of("in the ledger", "on the disks"))
		return fet.relist(ctx, links)
	}}
}

func (r *relisted) index() *index.Index {
	r.once.Do(func() {
		x, missing, err := r.list()
		if err != nil {
			r.s.Options.Log.Debug("cannot look up segments in the ledger", "error", err)
		}
		r.x = x
		r.missing.Store(&missing)
	})
	return r.x
}

// places is for object.ReaderConfig. Whoever steals a device can push the true places of its
// snapshots out of the cache by false claims. X is safe from that: it ends with what the snapshot names.
func (r *relisted) places(kind seal.Kind, id seal.ChunkID) ([]index.Place, error) {
	places, err := r.want.find(func() ([]index.Place, error) { return r.s.Index.Places(kind, id) })
	if len(places) >= index.MaxPlaces && err == nil {
		return r.withDropped(kind, id, places)
	}
	if len(places) > 0 && err == nil {
		return places, nil
	}
	if x := r.index(); x != nil {
		return x.Places(kind, id)
	}
	return places, err
}

// withDropped puts the places of x first, once rest has made it: an honest lane may have as many.
func (r *relisted) withDropped(kind seal.Kind, id seal.ChunkID, cached []index.Place) ([]index.Place, error) {
	r.crowded.Store(true)
	if r.missing.Load() == nil || r.x == nil {
		return cached, nil
	}
	places, err := r.x.Places(kind, id)
	if err != nil {
		return nil, err
	}
	return append(places, slices.DeleteFunc(cached, func(p index.Place) bool { return slices.Contains(places, p) })...), nil
}

// unlisted is for object.ReaderConfig. Parts that the snapshot names come first: others that are
// missing say little about its chunks.
func (r *relisted) unlisted() error {
	if err := r.want.absent(); err != nil {
		return err
	}
	if missing := r.missing.Load(); missing != nil {
		return *missing
	}
	return nil
}

// rest takes in one more part of the index; false if there is none. The reader looks once more after that.
func (r *relisted) rest() bool {
	if r.want.more() {
		return true
	}
	if r.crowded.Load() {
		r.index()
	}
	return false
}

// locate is for object.ReaderConfig.
func (r *relisted) locate(segment ident.CID) (object.Location, error) {
	l, err := r.s.locate(segment)
	if err == nil {
		return l, nil
	}
	if x := r.index(); x != nil {
		return r.s.locateIn(x, segment)
	}
	return l, err
}

// close is called when nothing is read any more.
func (r *relisted) close() {
	r.once.Do(func() {})
	if r.x != nil {
		r.x.Close()
	}
}
