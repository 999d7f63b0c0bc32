package download

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/offsite/layout"
	"holdfast/recovery/disks"
	"holdfast/recovery/offline"
	"holdfast/seal"
	"holdfast/store/disk"
)

// This file finds a lost entry that no later one names. Its only trace is segments without an entry, which an
// interrupted upload leaves too. An entry is uploaded last, so the two differ in whether all segments are there.
//
// For example, Tuesday's backup has a metadata segment and two data segments, and the ledger ends on Monday.
// If the copy has all three, they become orphans, and a recovery gives Tuesday. If it lacks one, a recovery gives Monday,
// and reports that Tuesday is missing.
//
// SPEC: A snapshot without an entry is taken if all of its segments have arrived.

// findNewestOrphans is called when Disks can be read. It needs the vault's secret. A first upload that has not
// finished is known by its note, and any other lost entry has made orphans of all real segments already.
func (c *Copy) findNewestOrphans(ctx context.Context) error {
	isExplained := c.mayLackEntry() || len(c.Unfinished().Awaited) > 0
	if c.Unnamed == 0 || isExplained || !c.Kit.Vault.Defined() {
		return nil
	}
	arrived, err := c.arrivedSegments(ctx)
	if err != nil {
		return err
	}
	for id, s := range arrived {
		c.segments[id] = newSegment(s)
	}
	fetched, err := c.fetchMetadataOf(ctx, arrived)
	if err != nil {
		return err
	}
	var found unentered
	if fetched > 0 {
		if found, err = c.readUnentered(ctx); err != nil {
			return fmt.Errorf("read the segments without an entry: %w", err)
		}
	}
	for id := range arrived {
		if found.isEntryLost && !slices.Contains(found.leftOut, id) {
			c.orphans = append(c.orphans, id)
		} else {
			delete(c.segments, id)
		}
	}
	c.Unnamed -= len(c.orphans)
	return c.setAsideOthers()
}

// arrivedSegments returns the unnamed segments that are real, and of which the copy has every row.
func (c *Copy) arrivedSegments(ctx context.Context) (map[ident.CID]ledger.Segment, error) {
	unnamed, arrived := c.unnamed(), map[ident.CID]ledger.Segment{}
	err := forAll(ctx, slices.Collect(maps.Keys(unnamed)), func(ctx context.Context, id ident.CID) error {
		s, err := c.describe(ctx, unnamed[id])
		if s.CID.Defined() && c.hasEveryRow(s) {
			c.mu.Lock()
			defer c.mu.Unlock()
			arrived[id] = s
		}
		return err
	})
	return arrived, err
}

// describe takes a segment's descriptor from the header of any of its rows. The result is zero for junk.
func (c *Copy) describe(ctx context.Context, rows []layout.Object) (ledger.Segment, error) {
	for _, o := range rows {
		for _, v := range c.of(c.Vault).versions[o] {
			if v.size <= 0 {
				continue
			}
			head := make([]byte, min(v.size, disk.MaxHeader))
			if err := c.line.read(ctx, v.named(o.Name(c.Vault)), 0, int64(len(head)), head); isOfCopy(err) {
				return ledger.Segment{}, fmt.Errorf("download from the copy: %w", err)
			}
			encoded, err := disk.HeaderDescriptor(head)
			if err != nil || ident.SumDagCBOR(encoded) != o.ID {
				continue
			}
			if d, err := erasure.ParseDescriptor(encoded); err == nil {
				return ledger.Segment{CID: o.ID, Descriptor: d, Encoded: slices.Clone(encoded)}, nil
			}
		}
	}
	return ledger.Segment{}, nil
}

// hasEveryRow also counts a row that is cut short, since an upload arrives whole or not at all.
func (c *Copy) hasEveryRow(of ledger.Segment) bool {
	s, all := newSegment(of), c.of(c.Vault)
	for row := range s.rows {
		o := layout.Object{Kind: layout.Shard, ID: of.CID, Number: row}
		if len(all.versions[o]) == 0 && !all.hasFullSpare(o, s.fileSize) {
			return false
		}
	}
	return true
}

// fetchMetadataOf downloads those of some segments that may be metadata, and returns their number.
func (c *Copy) fetchMetadataOf(ctx context.Context, all map[ident.CID]ledger.Segment) (fetched int, _ error) {
	err := forAll(ctx, slices.Collect(maps.Values(all)), func(ctx context.Context, s ledger.Segment) error {
		if c.isData(s) {
			return nil
		}
		c.mu.Lock()
		fetched++
		c.mu.Unlock()
		return c.fetch(ctx, s.CID)
	})
	return fetched, err
}

// isData reports whether the verified end of a segment shows that it has no trailer.
func (c *Copy) isData(s ledger.Segment) bool {
	size, row := int64(s.Descriptor.Size), s.Descriptor.RowSize()
	at, end := size-seal.TrailerSize, make([]byte, seal.TrailerSize)
	isInOneRow := at >= 0 && at/row == (size-1)/row
	if !isInOneRow || !c.ranges.ReadRange(s.CID, s.Descriptor, int(at/row), at%row, end) {
		return false
	}
	_, _, _, err := seal.ParseTrailer(end, size)
	return err != nil
}

// unentered is what the metadata segments without an entry show.
type unentered struct {
	isEntryLost bool        // one is of a finished snapshot that has fully arrived, or is damaged
	leftOut     []ident.CID // those whose snapshots have failed, or have not fully arrived
}

func (c *Copy) readUnentered(ctx context.Context) (found unentered, err error) {
	c.ranges.enabled.Store(true)
	defer c.ranges.enabled.Store(false)
	err = c.withVault(ctx, c.Dir, func(v *offline.Vault) { found = c.judge(ctx, v) })
	return found, err
}

// withVault reads the metadata that the copy has, with an index in a new folder below dir.
func (c *Copy) withVault(ctx context.Context, dir string, use func(*offline.Vault)) (err error) {
	scratch, err := linkguard.MkdirTemp(dir, "scratch-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, linkguard.RemoveAll(scratch)) }()
	v, err := offline.Open(ctx, offline.Config{
		Disks: c.Disks, Vault: c.Vault, Entropy: c.Kit.Entropy, Offsite: true, Awaited: c.Awaits, Scratch: scratch,
		Budget: &disks.Budget{Limit: time.Minute, Now: time.Now, Spent: func(string) {}}, // the recovery reads them again
	})
	if err != nil {
		return err
	}
	use(v)
	return cmp.Or(context.Cause(ctx), v.Close())
}

// ErrUnarrived says that a command has gone on without Copy.Unarrived.
var ErrUnarrived = errors.New("they have not fully reached the copy")

// FindUnarrived sets Unarrived for a copy that is read in place, and by its ledger alone. It needs the vault's secret,
// and a folder for an index. A damaged ledger, and a first upload that has not finished, are reported as such.
func (c *Copy) FindUnarrived(ctx context.Context, dir string) error {
	if !c.IsInPlace() || !c.Kit.Vault.Defined() || len(c.Unfinished().Awaited) > 0 {
		return nil
	}
	if err := linkguard.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return c.withVault(ctx, dir, func(v *offline.Vault) {
		isIntact := v.Findings.Damaged+v.Findings.Gaps == 0
		for _, s := range v.Snapshots {
			if isIntact && s.Proof == offline.NoEntry && !s.Abandoned && !s.Released {
				c.passOver(s)
			}
		}
	})
}

func (c *Copy) judge(ctx context.Context, v *offline.Vault) unentered {
	found := unentered{isEntryLost: v.Findings.Unexplained > 0}
	interrupted := map[ident.PublicKey]bool{} // by lane; a snapshot may need the segments of the one before it
	for _, s := range v.Snapshots {
		meta, lane := s.Link.CID, s.Link.Entry.Lane
		switch {
		case s.Proof != offline.NoEntry:
		case s.Abandoned || s.Released:
			found.leftOut = append(found.leftOut, meta)
		case interrupted[lane] || !c.hasArrived(ctx, v, s):
			interrupted[lane], found.leftOut = true, append(found.leftOut, meta)
			c.passOver(s)
		case !s.Info.Partial:
			found.isEntryLost = true
		}
	}
	return found
}

// passOver notes a snapshot that has not arrived, or has lost a part. A checkpoint was never acknowledged.
func (c *Copy) passOver(s offline.Snapshot) {
	if s.Info.Partial {
		return
	}
	c.Unarrived = append(c.Unarrived, s)
	if !s.IsBucketCommit() {
		c.cfg.Warn("the backup of host %s from %s has not fully reached the copy, and is left out; if it is being uploaded, try again afterwards",
			s.Info.Host, typed.FormatTime(s.When()))
	}
}

// hasArrived reports whether the copy has the segments of a snapshot without an entry. Where a damaged index
// part cannot tell, the recovery tries the snapshot, and reports what it lacks.
func (c *Copy) hasArrived(ctx context.Context, v *offline.Vault, s offline.Snapshot) bool {
	if s.IsBucketCommit() {
		return c.hasBucketsArrived(ctx, v, s)
	}
	src := v.Read(nil)
	defer src.Close()
	part, err := src.Index(ctx, s.Link.CID)
	isAbsent := func(in seal.IndexSegment) bool { return c.segments[cmp.Or(in.Segment, s.Link.CID)] == nil }
	return err != nil || !slices.ContainsFunc(part.Segments, isAbsent)
}

// hasBucketsArrived reads the list of the objects, since only that names the segments of their content.
func (c *Copy) hasBucketsArrived(ctx context.Context, v *offline.Vault, commit offline.Snapshot) bool {
	t, err := v.Table(ctx, time.Time{})
	if err != nil {
		return false
	}
	defer t.Close()
	set, err := t.Locked(ctx)
	if err != nil || t.Commit.Link.Time.Before(commit.Link.Time) {
		return false
	}
	for _, err := range set.AllVersions(ctx, "") {
		if err != nil {
			return false
		}
	}
	var needs offline.Needs
	t.AddNeeds(ctx, &needs, "", true)
	return !slices.ContainsFunc(needs.Segments(), func(id ident.CID) bool { return c.segments[id] == nil })
}
