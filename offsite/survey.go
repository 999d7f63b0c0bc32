package offsite

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/steps"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// This file compares the inventory with the destination.

// Depth is how much of a copy is verified.
type Depth int

// The depths.
const (
	Weekly  Depth = iota // a listing and samples, if the last ones are a week old
	Samples              // a listing and samples
	Wholly               // every byte and every lock
)

const (
	verifyEvery = 7 * destination.Day
	// maxOthers is how many versions of a name are remembered beside the kept one. Anyone with the key can add more.
	maxOthers = 16
)

// survey lists the destination if a verification is due, or if something may have changed there. It returns the
// verification that follows the uploads. An error says that the destination does not show that it still has the copy.
func (m *mirror) survey(ctx context.Context, p *plan, depth Depth) (verification, error) {
	v := verification{earlier: m.record.Harm, traced: m.record.Traced, wasWhole: m.inv.Whole}
	m.beginWeek(depth)
	isTime := depth > Weekly || m.now().Sub(m.record.Verified).Abs() >= verifyEvery
	isDue := isTime || !m.hasWitnesses(ctx) || len(m.doubted) > 0
	isKnown := m.inv.Listed && m.inv.Spares && m.inv.Found == m.found
	if isDue || !isKnown {
		v.failure = m.list(ctx, p)
		m.hasListed = v.failure == nil
	}
	switch {
	case v.failure == nil:
		m.inv.Found = m.found
	case remote.IsWithheld(v.failure), m.inv.Whole && m.hasWitnesses(ctx):
		return v, nil
	default:
		return v, v.failure
	}
	if isDue {
		v.samples = m.draw(depth)
	}
	return v, nil
}

// list ignores the names that the vault does not know, so junk costs no memory and is never locked.
func (m *mirror) list(ctx context.Context, p *plan) error {
	found, freed := newListing(), map[ident.CID]bool{}
	for _, r := range p.Releases {
		for _, id := range r.Segments {
			freed[id] = true
		}
	}
	strays := m.inv.Compared.objects()
	step := steps.Begin(ctx, "list", "object", 0)
	defer step.End()
	for _, folder := range layout.FoldersOf(m.inv.vault) {
		for v, err := range m.store.List(ctx, folder) {
			if err != nil {
				return fmt.Errorf("list the copy: %w", err)
			}
			_, o, ok := layout.Parse(v.Name)
			it, isFreed := m.inv.get(o), o.Kind == layout.Shard && freed[o.ID]
			isKnown := it != nil || isFreed || m.isWanted(o) || strays[o]
			if step.Add(1); ok && isKnown {
				found.add(o, v, it)
			}
		}
	}
	if m.isUnplugged() { // its files would all seem to have damaged inodes
		return errUnplugged
	}
	if err := m.noteTwins(ctx, found); err != nil {
		return err
	}
	m.inv.changeAll(func(o layout.Object, it *item) {
		m.reconcile(o, it, found.of(o, it))
		delete(found.names, o)
	})
	for o, l := range found.names {
		it := &item{}
		m.reconcile(o, it, l)
		m.inv.put(o, it)
	}
	m.inv.Listed, m.inv.Spares = true, true
	return nil
}

// reconcile makes an item what the listing shows, and counts the differences.
func (m *mirror) reconcile(o layout.Object, it *item, l listed) {
	before := it.Others
	it.Others = nil
	for _, listed := range l.others {
		v := versionOf(listed)
		if i := slices.IndexFunc(before, func(known version) bool { return known.ID == v.ID }); i >= 0 {
			v.Bad = v.Bad || before[i].Bad
		} else if v.Marker || it.Kept != nil && v.differs(*it.Kept) {
			m.record.Harm.Foreign++
		}
		it.Others = append(it.Others, v)
	}
	switch {
	case it.Kept == nil:
	case l.kept == nil:
		m.noteLoss(o, it, &m.record.Harm.Missing)
		it.Kept = nil
	case l.kept.Bad && m.isWanted(o): // any other cannot be sent again, so what is left of it keeps its lock
		m.noteLoss(o, it, &m.record.Harm.Damaged)
		m.record.Traced++ // the friend reads every byte
		it.reject()
	case l.kept.differs(*it.Kept):
		m.noteLoss(o, it, &m.record.Harm.Damaged)
		it.reject()
	}
}

// noteLoss counts an object that is gone or damaged, unless the vault is known not to need it. Its item still has the version.
func (m *mirror) noteLoss(o layout.Object, it *item, count *int) {
	if m.isWanted(o) || m.wanted == nil {
		m.inv.Lost += it.Kept.Size
		if *count++; !o.Spare {
			m.record.Complete = time.Time{}
		}
	}
}

// differs compares ETags only where both have the form of a hash: some servers list none.
func (v version) differs(other version) bool {
	const md5Digits = 32
	return v.Size != other.Size || len(v.ETag) == md5Digits && len(other.ETag) == md5Digits && v.ETag != other.ETag
}
