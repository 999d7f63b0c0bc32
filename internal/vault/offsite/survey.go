package offsite

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/vault/offsite/destination"
	"holdfast/internal/vault/offsite/layout"
	"holdfast/internal/vault/offsite/remote"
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

// listed is what a listing shows of one name.
type listed struct {
	kept   *version
	others []remote.Version
}

// list ignores the names that the vault does not know, so junk costs no memory and is never locked.
func (m *mirror) list(ctx context.Context, p *plan) error {
	found, freed := map[layout.Object]listed{}, map[ident.CID]bool{}
	for _, r := range p.Releases {
		for _, id := range r.Segments {
			freed[id] = true
		}
	}
	strays := m.inv.Compared.objects()
	for _, folder := range layout.FoldersOf(m.inv.vault) {
		for v, err := range m.store.List(ctx, folder) {
			if err != nil {
				return fmt.Errorf("list the copy: %w", err)
			}
			_, o, ok := layout.Parse(v.Name)
			wanted := m.isWanted(o) || strays[o]
			if ok && (wanted || m.inv.items[o] != nil || o.Kind == layout.Shard && freed[o.ID]) {
				found[o] = found[o].with(v, m.inv.items[o])
			}
		}
	}
	if err := m.noteTwins(ctx, found); err != nil {
		return err
	}
	for o := range found {
		m.inv.item(o)
	}
	for o, it := range m.inv.items {
		if m.reconcile(o, it, found[o]); it.Kept == nil && len(it.Others) == 0 {
			delete(m.inv.items, o)
		}
	}
	m.inv.Listed, m.inv.Spares = true, true
	return nil
}

func (l listed) with(v remote.Version, it *item) listed {
	if it != nil && it.Kept != nil && it.Kept.ID == v.ID && !v.Marker {
		kept := versionOf(v)
		return listed{&kept, l.others}
	}
	v.Name = ""
	l.others = append(l.others, v)
	slices.SortStableFunc(l.others, func(a, b remote.Version) int { return a.Uploaded.Compare(b.Uploaded) })
	return listed{l.kept, l.others[:min(len(l.others), maxOthers)]}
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
		m.noteLoss(o, &m.record.Harm.Missing)
		it.Kept = nil
	case l.kept.Bad && m.isWanted(o): // any other cannot be sent again, so what is left of it keeps its lock
		m.noteLoss(o, &m.record.Harm.Damaged)
		m.record.Traced++ // the friend reads every byte
		it.reject()
	case l.kept.differs(*it.Kept):
		m.noteLoss(o, &m.record.Harm.Damaged)
		it.reject()
	}
}

// noteLoss counts an object that is gone or damaged, unless the vault is known not to need it. Its item still has the version.
func (m *mirror) noteLoss(o layout.Object, count *int) {
	if _, needed := m.wanted[o]; needed || m.wanted == nil {
		m.inv.Lost += m.inv.items[o].Kept.Size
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
