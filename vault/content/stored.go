package content

import (
	"context"
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/holders"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// Stored is the stored data of one snapshot. It implements snapshot.Source. The caller closes it.
type Stored struct {
	*object.Reader
	relisted *relisted // nil if the reader's index knows everything
}

// Close ends the reading.
func (c *Stored) Close() {
	c.Reader.Close()
	if c.relisted != nil {
		c.relisted.close()
	}
}

// OwnFolders tells a restorer.Restorer which folders hold this machine's keys and state.
func (c *Stored) OwnFolders() []string {
	if c.relisted == nil {
		return nil
	}
	return c.relisted.s.Home.StateDirs()
}

// SnapshotsOf tells a restorer.Restorer that these chunks are a vault's, and that their snapshot is
// not known here. A catalog.View knows it.
func (c *Stored) SnapshotsOf(seal.ChunkID) []snapshot.Snapshot { return nil }

// Open opens the chunks of a snapshot's entry. Index parts that this machine lacks are read from
// the nodes as they are needed. Count is for progress bars; it may be nil.
func (fet *Fetcher) Open(ctx context.Context, l history.Link, count *object.Counters) (*Stored, error) {
	fet.ledger.Lock()
	defer fet.ledger.Unlock()
	e := l.Entry
	again := fet.newRelisted(ctx, fet.History.Lanes[e.Lane][:min(e.Height, fet.History.Height(e.Lane))])
	cfg := fet.ReaderConfig(count, fet.Holder)
	cfg.Places, cfg.Locate, cfg.Rest = again.places, again.locate, again.rest
	cfg.Unlisted = again.unlisted
	set, err := segments.ReferenceSet(ctx, fet.Replica, l, 0)
	if err != nil {
		return nil, err
	}
	named, wanted, err := fet.partsOf(ctx, l, set)
	if errors.Is(err, index.ErrCorrupt) {
		fet.ReplaceIndex(ctx)
		named, wanted, err = fet.partsOf(ctx, l, set)
	}
	if err != nil && !errors.Is(err, index.ErrCorrupt) { // the ledger stands in for a damaged index
		return nil, err
	}
	cfg.Kept, cfg.Related = fet.keptCopies(), fet.metasOf(named, wanted)
	cfg.Spool, cfg.Prefers = fet.newSpool(), fet.inSet(set)
	cfg.Nearby = fet.Copy == nil && holders.IsOneStore(fet.Charter())
	r := object.NewReader(cfg)
	if len(wanted) > 0 {
		again.want = fet.newWantedParts(ctx, Parts{Fetcher: fet, To: fet.Index, Reader: r, Entries: wanted})
	}
	return &Stored{r, again}, nil
}

// partsOf returns the entries of namedBy, and those of them whose index parts this machine has not taken in.
func (fet *Fetcher) partsOf(ctx context.Context, l history.Link, set ledger.Set) (named []history.Link, wanted []partOf, err error) {
	if named, err = fet.namedIn(ctx, l, set); err != nil {
		return nil, nil, err
	}
	if wanted, err = fet.unlisted(named); err != nil {
		return nil, nil, err
	}
	return named, wanted, nil
}

// metasOf returns the metadata segments of some entries, but for those that are released or not in the index yet.
func (fet *Fetcher) metasOf(links []history.Link, unlisted []partOf) (metas []ident.CID) {
	for _, l := range links {
		if len(unlisted) > 0 && unlisted[0].CID == l.CID { // they are in the same order
			unlisted = unlisted[1:]
		} else if meta, isHeld := fet.heldMeta(l.CID); isHeld {
			metas = append(metas, meta)
		}
	}
	return metas
}

// namedBy returns the entries whose index parts a snapshot needs, the newest first. The index locates what it has
// borrowed afterwards.
func (fet *Fetcher) namedBy(ctx context.Context, l history.Link) ([]history.Link, error) {
	set, err := segments.ReferenceSet(ctx, fet.Replica, l, 0)
	if err != nil {
		return nil, err
	}
	return fet.namedIn(ctx, l, set)
}

// namedIn is namedBy for a caller that has the snapshot's reference set.
func (fet *Fetcher) namedIn(ctx context.Context, l history.Link, set ledger.Set) ([]history.Link, error) {
	if err := fet.enterLent(ctx, fet.Index, set); err != nil {
		return nil, err
	}
	links, err := segments.Introducers(ctx, fet.Replica, l, set)
	if err != nil {
		return nil, err
	}
	// SPEC: It also holds the metadata segments that list the chunks of its snapshot.
	links = slices.DeleteFunc(links, func(x history.Link) bool {
		return !set.Contains(l.Entry.Lane, fet.History.Introduced.Entries[x.CID].End()-1)
	})
	slices.Reverse(links)
	return links, nil
}

// enterLent lets an index locate the segments of other lanes that a reference set names.
func (fet *Fetcher) enterLent(ctx context.Context, x *index.Index, set ledger.Set) error {
	links, err := segments.Lenders(ctx, fet.Replica, set)
	if err != nil || len(links) == 0 {
		return err
	}
	return segments.Enter(ctx, fet.Replica, x, links)
}
