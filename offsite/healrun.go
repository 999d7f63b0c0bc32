package offsite

import (
	"cmp"
	"context"
	"slices"

	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/vault/buckets/bucketview"
)

// This file joins the healing to a run. It comes between the plan and the mirror's steps, so a copy that is full still
// heals, and the mirror finds the vault as whole as it can be.

// healingSource is a vault that takes back from a mirror's copy what it has lost, once in a run.
type healingSource struct {
	*vaultSource
	mirror *mirror
	depth  Depth

	looked   bool
	isIdle   bool // a gateway runs, and has committed all its writes
	rejected int  // rows of the copy that the healing has found to be bad
}

func (v *healingSource) Plan(ctx context.Context) (*plan, error) {
	p, err := v.vaultSource.Plan(ctx)
	if err == nil && !v.looked && v.heal(ctx, p) {
		p, err = v.vaultSource.Plan(ctx)
	}
	if p != nil {
		buckets := bucketview.Inspect(ctx, v.session.Replica)
		p.Uncommitted = uncommittedOf(buckets)
		v.isIdle = buckets != nil && buckets.Running && p.Uncommitted == destination.Uncommitted{}
	}
	return p, err
}

// heal reports whether the plan is outdated. Its failure does not keep the copy from being updated.
func (v *healingSource) heal(ctx context.Context, p *plan) bool {
	m := v.mirror
	h := &healer{session: v.session, copy: &copiedRows{store: m.store, vault: m.inv.vault}}
	synced, err := h.heal(ctx, p, v.readsVault(p))
	if err != nil && ctx.Err() == nil {
		v.session.Replica.Warn("the vault could not be compared with its off-site copy: %v", err)
	}
	v.looked = true
	m.tally.Healed += int64(h.found.Healed)
	if err != nil {
		return synced
	}
	m.record.Healing = h.found
	if h.found.Healed+h.found.Beyond+h.found.Blocked > 0 {
		m.record.Healing.At = v.now()
	}
	for _, o := range h.copy.failed {
		if it := m.inv.get(o); it.isKept() {
			m.noteLoss(o, it, &v.rejected)
			it.reject()
			m.inv.put(o, it)
		}
	}
	return synced
}

// readsVault reports whether the run verifies a copy so small that the vault's own shards can be read too.
// In a larger vault, the nodes' scrubs and holdfast check find the rotten ones.
func (v *healingSource) readsVault(p *plan) bool {
	var size int64
	for _, s := range p.Segments {
		size += s.size()
	}
	verified := v.mirror.record.Verified
	isDue := v.depth > Weekly || !verified.IsZero() && v.now().Sub(verified).Abs() >= verifyEvery
	return isDue && size <= smallCopy
}

// uncommittedOf takes a state that may be nil.
func uncommittedOf(s *bucketview.State) destination.Uncommitted {
	if s == nil || s.Uncommitted == 0 && s.Doubt() == nil {
		return destination.Uncommitted{}
	}
	return destination.Uncommitted{Bytes: s.Uncommitted, Since: cmp.Or(s.Commit.Time, s.Asked)}
}

// keepUnserved locks those rows of a segment, and their parity, that the copy has and the vault cannot give: they may be
// the last ones. It reports whether the copy then has all rows.
func (m *mirror) keepUnserved(ctx context.Context, s segment) (whole bool, _ error) {
	for _, row := range s.shards() {
		for _, o := range []layout.Object{row, row.AsSpare()} {
			if !m.lacks(o) {
				continue
			}
			if _, err := m.adopt(ctx, o, func(v remote.Version) (bool, error) { return IsIntact(ctx, m.store, v) }); err != nil {
				return false, err
			}
		}
	}
	return !slices.ContainsFunc(s.shards(), m.lacks), nil
}
