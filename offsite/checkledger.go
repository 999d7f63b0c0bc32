package offsite

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/offsite/branch"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/verify"
)

// copiedLedger is what a check has verified of a copy's ledger.
type copiedLedger struct {
	chain    ledger.Chain
	charters *branch.Charters                 // also those of other branches
	files    map[layout.Object]remote.Version // the oldest version that verifies
	entries  map[ident.CID]*copiedEntry
	releases map[ident.CID]ledger.Release
	targets  map[ident.CID][]ident.CID // by request
}

type copiedEntry struct {
	ledger.Entry
	certified time.Time
	refs      ledger.RefSet
	first     int64 // number of its first segment
	segments  []copiedSegment
}

type copiedSegment struct {
	id       ident.CID
	rows     int
	fileSize int64
}

// readLedger counts a name of which no version verifies as damaged, or as junk if nothing refers to it.
func (c *checker) readLedger(ctx context.Context) error {
	c.copied = copiedLedger{
		files: map[layout.Object]remote.Version{}, entries: map[ident.CID]*copiedEntry{},
		releases: map[ident.CID]ledger.Release{}, targets: map[ident.CID][]ident.CID{},
	}
	if err := c.readChain(ctx); err != nil || c.copied.chain.IsZero() {
		return err
	}
	c.copied.charters = new(branch.Charters)
	c.copied.charters.Include(c.copied.chain)
	if err := c.readFiles(ctx); err != nil || len(c.copied.charters.Settle()) == 0 {
		return err
	}
	c.report.Damaged = 0 // those files may verify under the charters of another branch
	return c.readFiles(ctx)
}

// readFiles reads those that have not verified yet.
func (c *checker) readFiles(ctx context.Context) error {
	files := slices.DeleteFunc(slices.Collect(maps.Keys(c.versions)), func(o layout.Object) bool {
		_, known := c.copied.files[o]
		return known || o.Kind == layout.Shard || o.Spare
	})
	return forAll(ctx, files, func(ctx context.Context, o layout.Object) error {
		_, err := c.take(ctx, o, func(content []byte) bool { return c.admit(o, content) })
		return err
	})
}

func (c *checker) readChain(ctx context.Context) error {
	found, err := c.take(ctx, layout.Object{Kind: layout.Charter, Number: 1}, func(content []byte) bool {
		var s ident.Signed
		if wire.Decode(content, &s) != nil {
			return false
		}
		if chain, err := ledger.NewChain(s); err == nil && chain.ID() == c.report.Vault {
			c.copied.chain = chain
		}
		return !c.copied.chain.IsZero()
	})
	for found && err == nil {
		found, err = c.take(ctx, layout.Object{Kind: layout.Succession, Number: c.copied.chain.Len() + 1}, func(content []byte) bool {
			l, err := ledger.ParseLink(content)
			if err != nil {
				return false
			}
			next, err := c.copied.chain.Append(l)
			if err == nil {
				c.copied.chain = next
			}
			return err == nil
		})
	}
	return err
}

// take offers the versions of a ledger file, oldest first, until one is accepted.
func (c *checker) take(ctx context.Context, o layout.Object, accept func([]byte) bool) (found bool, _ error) {
	for _, v := range c.versions[o] {
		v.Name = o.Name(c.report.Vault)
		content, err := readLedgerFile(ctx, c.store, o.Kind, v)
		if err != nil {
			return false, err
		}
		if accept(content) {
			c.note(func() { c.copied.files[o] = v })
			return true, nil
		}
	}
	c.note(func() {
		if len(c.versions[o]) > 0 && !c.countReported(o) {
			c.report.Damaged++
		}
	})
	return false, nil
}

func (c *checker) note(do func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	do()
}

func (c *checker) admit(o layout.Object, content []byte) bool {
	chain := c.copied.chain
	switch o.Kind {
	case layout.Entry:
		c.copied.charters.Offer(content)
		e, ok := parseEntry(c.copied.charters, o.ID, content)
		if ok {
			c.note(func() { c.copied.entries[o.ID] = e })
		}
		return ok
	case layout.Request:
		r, ok := verify.Request(chain, o.ID, content)
		if ok {
			c.note(func() { c.copied.targets[o.ID] = r.Targets })
		}
		return ok
	case layout.Release:
		claimed, _ := ledger.ReadReleaseCertificate(content) // the next line refuses what cannot be read
		r, ok := verify.Release(c.copied.charters.Of(claimed.Charter), o.ID, content)
		if ok {
			c.note(func() { c.copied.releases[o.ID] = r })
		}
		return ok
	}
	return verify.InAnyBranch(c.copied.charters, o, content)
}

func parseEntry(charters *branch.Charters, id ident.CID, content []byte) (*copiedEntry, bool) {
	entry, encoded, ok := charters.Certified(id, content)
	e := &copiedEntry{Entry: entry.Entry, certified: entry.Time}
	if !ok || entry.Kind != ledger.KindSnapshot {
		return e, ok
	}
	body, err := ledger.ParseSnapshotBody(encoded)
	if err != nil {
		return nil, false
	}
	segments, noSegments := body.ParseSegments()
	refs, noRefs := ledger.ParseRefSet(body.Refs)
	first, noNumber := body.FirstNumber(entry.Lane)
	for _, s := range segments {
		e.segments = append(e.segments, copiedSegment{s.CID, int(s.Descriptor.K), verify.ShardSize(s.Encoded, s.Descriptor)})
	}
	e.refs, e.first = refs, first
	return e, cmp.Or(noSegments, noRefs, noNumber) == nil
}

// wanted returns the objects that the copy must have. It counts the snapshots, and the ledger's files that are missing.
func (c *checker) wanted() map[layout.Object]want {
	all, longest := map[layout.Object]want{}, time.Time{}
	if c.copied.chain.IsZero() {
		c.report.Missing++
		return all
	}
	line := c.mainLines()
	numbered := map[place]copiedSegment{}
	for _, e := range line {
		for i, s := range e.segments {
			numbered[place{e.Lane, e.first + int64(i)}] = s
		}
	}
	for at, held := range c.needs(line).each {
		s, known := numbered[at]
		if !known { // its entry is missing, and a false set could name any number of such
			c.report.Missing++
			break
		}
		for row := range s.rows {
			all[layout.Object{Kind: layout.Shard, ID: s.id, Number: row}] = want{s.fileSize, held}
		}
		longest = later(longest, held)
	}
	for o, v := range c.copied.files {
		all[o] = want{v.Size, longest}
	}
	return all
}

func (c *checker) needs(line []*copiedEntry) needs {
	forgotten, kept := c.forgotten(), map[ident.CID]ledger.Kept{}
	for _, e := range line {
		for _, target := range e.Hold.Targets {
			kept[target] = kept[target].With(e.Hold)
		}
	}
	n, last := newNeeds(c.options.Now), map[ident.PublicKey]ledger.Set{}
	for _, e := range line {
		if e.Kind != ledger.KindSnapshot {
			continue
		}
		c.report.Newest = later(c.report.Newest, c.copied.files[layout.Object{Kind: layout.Entry, ID: e.CID()}].Uploaded)
		if forgotten[e.CID()] {
			continue
		}
		c.report.Snapshots++
		if set, ok := c.resolve(e, last[e.Lane], 0); ok {
			n.add(set, kept[e.CID()])
			last[e.Lane] = set
		} else {
			c.report.Missing++
		}
	}
	return n
}

// resolve returns an entry's reference set, on which so many deltas stand. Known is one that was resolved before.
func (c *checker) resolve(e *copiedEntry, known ledger.Set, above int) (base ledger.Set, ok bool) {
	switch {
	case e == nil || above > ledger.MaxDeltas+1:
		return base, false
	case e.CID() == known.Entry:
		return known, true
	case !e.refs.IsFull():
		if base, ok = c.resolve(c.copied.entries[e.refs.Base], known, above+1); !ok {
			return base, false
		}
	}
	set, err := e.refs.Resolve(e.Lane, e.CID(), base)
	return set, err == nil
}

func (c *checker) forgotten() map[ident.CID]bool {
	all, lately := map[ident.CID]bool{}, map[ident.CID]bool{}
	for id, r := range c.copied.releases {
		if _, undone := c.copied.files[layout.Object{Kind: layout.Undo, ID: id}]; undone {
			continue
		}
		if c.copied.targets[r.Request] == nil {
			c.report.Missing++
		}
		arrived := c.copied.files[layout.Object{Kind: layout.Release, ID: id}].Uploaded
		for _, target := range c.copied.targets[r.Request] {
			if all[target] = true; c.options.Now.Sub(arrived) < destination.Promise {
				lately[target] = true
			}
		}
	}
	c.report.Deleted = len(lately)
	return all
}
