package carry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"unique"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/index"
	"holdfast/vault/segments"
)

// This file holds the rule of when a snapshot may go for its replacement.

// Why it may not.
var (
	ErrIncomplete = errors.New("the new snapshot does not replace the old one")
	ErrThin       = errors.New("the new snapshots are saved, but with less than a safe margin")
)

// sameOrigin reports whether made comes from the device that old does. A stolen one can name any original,
// and what is carried of its snapshot stays in its own source.
func (r *Verifier) sameOrigin(old, made catalog.Snapshot) bool {
	want, got := old.CarriedAs(snapshot.Rewritten).Carried, made.Info.Carried
	return got != nil && cmp.Or(got.Lane, r.s.Replica.Device()) == want.Lane && got.Via == want.Via
}

// descends reports whether this machine has signed every step to made, from old or from what old was made of.
// Equal files do not prove an equal time, host or object.
func (r *Verifier) descends(ctx context.Context, old, made catalog.Snapshot) bool {
	if made.Info.CarriedFrom() == old.ID() {
		return true
	}
	if _, known := r.origins[made.ID()]; !known {
		r.s.Replica.FindForeign()
		r.origins = newLineage(r.s)
	}
	return r.origins.carriedHereFrom(ctx, made, r.origins.ancestry(ctx, old))
}

// Verifier judges the replacements that this device has made.
type Verifier struct {
	s       *vault.Session
	exclude *snapshot.Matcher  // nil: all files stay
	barred  map[ident.CID]bool // segments that no replacement may keep
	needed  map[ident.CID]bool // segments of the verified replacements
	origins lineage            // made when needed

	keeping   keptCheck
	comparing comparisons
}

// NewVerifier returns a Verifier for replacements that have all files. It adds their segments to needed.
func NewVerifier(s *vault.Session, barred, needed map[ident.CID]bool) *Verifier {
	return &Verifier{s: s, barred: barred, needed: needed}
}

// Verify reads both trees from the holders. The new one must equal the old one without the excluded files,
// and its reference set must keep every chunk of it, and no barred segment.
func (r *Verifier) Verify(ctx context.Context, old, made catalog.Snapshot) error {
	if !r.sameOrigin(old, made) {
		return fmt.Errorf("%w: they come from different devices", ErrIncomplete)
	}
	if !r.descends(ctx, old, made) {
		return fmt.Errorf("%w: %.8s was made of another machine's version; forget one of the two", ErrIncomplete, made.ID())
	}
	kept, err := r.keptBy(ctx, made)
	if err != nil {
		return err
	}
	if err := r.verifyTrees(ctx, old, made, kept); err != nil {
		return err
	}
	if made.Info.Partial != old.Info.Partial {
		return errFilesDiffer
	}
	for segment := range kept {
		r.needed[segment.Value()] = true
	}
	return nil
}

func (r *Verifier) verifyTrees(ctx context.Context, old, made catalog.Snapshot, kept witnesses) error {
	after, err := r.s.Catalog.Read(ctx, made, nil)
	if err != nil {
		return err
	}
	defer after.Close()
	places := func(kind seal.Kind, id seal.ChunkID) ([]index.Place, error) {
		return r.s.Replica.Index.Places(kind, id)
	}
	check := keptRun{&r.keeping, places, r.s.Replica.Device(), kept}
	if err := check.run(ctx, rootOf(after), mostNodes(made)); err != nil {
		return err
	}
	if r.exclude == nil && old.Info.Root == made.Info.Root {
		return nil
	}
	before, err := r.s.Catalog.Read(ctx, old, nil)
	if err != nil {
		return err
	}
	defer before.Close()
	return r.comparing.compare(ctx, rootOf(before), rootOf(after), r.exclude, mostNodes(old))
}

// keptBy returns the segments in the reference set of one of this device's snapshots.
func (r *Verifier) keptBy(ctx context.Context, made catalog.Snapshot) (witnesses, error) {
	reader := r.s.Content.Reader(nil)
	defer reader.Close()
	lane, _, err := r.s.Content.LoadIndex(ctx, reader, r.s.Replica.Device(), made.Link.Entry.Height) // a missing part shows as a missing chunk
	if err != nil {
		return nil, err
	}
	set, err := segments.ReferenceSet(ctx, r.s.Replica, made.Link, 0)
	if err != nil {
		return nil, err
	}
	lenders, err := segments.Lenders(ctx, r.s.Replica, set)
	if err != nil {
		return nil, err
	}
	lent, err := segments.Of(r.s.Replica, lenders)
	if err != nil {
		return nil, err
	}
	kept := witnesses{}
	for _, seg := range slices.Concat(lane.Segments, lent.Segments) {
		if !set.Contains(seg.Lane, seg.Number) {
			continue
		}
		kept.add(unique.Make(seg.CID))
		if r.barred[seg.CID] {
			return nil, fmt.Errorf("%w: it keeps segment %.8s, which is to be deleted", ErrIncomplete, seg.CID.Hex())
		}
	}
	return kept, nil
}

// CheckMargin also judges the replacements of earlier runs, which may have ended with ErrThin.
func (r *Verifier) CheckMargin(ctx context.Context) error {
	if len(r.needed) == 0 {
		return nil
	}
	d, err := backuprun.DurabilityOf(ctx, r.s, r.needed)
	if err == nil && d.MinShards < d.Safe {
		return ErrThin
	}
	return err
}
