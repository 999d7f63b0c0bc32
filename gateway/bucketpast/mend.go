package bucketpast

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/changes"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketaccess"
)

// Item is what a rewind does to one object or setting. Its Kind is empty if that stays as it is.
type Item struct {
	changes.Change
	Setting  bool
	Conflict changes.Conflict
}

// mending is a rewind that keeps later work.
type mending struct {
	Rewinding
	repairs *changes.Repairs
	today   *bucket.Bucket // nil if there is none
	guards  guards
	blank   Plan // before anything is counted
}

func (k *Keeper) repairs(ctx context.Context, r Rewinding) (*changes.Repairs, error) {
	dir, err := k.store.Scratch()
	if err != nil {
		return nil, err
	}
	source, place := changes.Source{Ledger: k.vault, Dir: dir}, changes.Place{Bucket: r.Bucket, Prefixes: r.prefixes()}
	if r.Undo == nil {
		return source.Missing(ctx, place, r.To, k.store)
	}
	return source.Undo(ctx, place, *r.Undo)
}

// mend is Rewind with Undo or Missing. Its result counts what was done, which clients can make less than was planned.
func (k *Keeper) mend(ctx context.Context, r Rewinding, still tablestore.Stillness) (done Plan, err error) {
	m := mending{Rewinding: r}
	if m.repairs, err = k.repairs(ctx, r); err != nil {
		return done, err
	}
	defer m.repairs.Close()
	if m.today, err = open(ctx, k.store, r.Bucket); err != nil {
		return done, err
	}
	if m.guards, err = k.guards(ctx, m); err != nil {
		return done, err
	}
	m.blank = Plan{
		Existed: true, Exists: m.today != nil, Complete: m.repairs.Past.Complete, Began: nextSecond(k.vault.Now()),
		Blank: r.Undo != nil && m.repairs.Chosen == 0, Unnamed: m.repairs.Unnamed, Reach: m.repairs.Reach,
	}
	planned, err := m.plan()
	if err != nil || r.DryRun {
		return planned, err
	}
	done = m.blank
	done.Remade, done.Caveats = planned.Remade, planned.Caveats
	done.Closed = planned.Closed
	done.Exposed = planned.Exposed
	patches, resume := m.patches(&done), func(bool) error { return nil }
	err = k.store.Mend(ctx, m.repairs.Past, patches, func() (err error) {
		if err := k.approve(ctx, r, planned); err != nil || planned.Empty() {
			return err
		}
		done.Began = k.beginning(still, r.needed().Prefixes) // another rewind may have run meanwhile
		planned.Began = done.Began
		resume, err = k.announce(ctx, r, planned, tablestore.RowsOf(patches))
		return err
	})
	done.Ended = k.vault.Now()
	return done, errors.Join(err, resume(err == nil))
}

// wanted yields the repairs that were asked for, as far as a Guard allows them. It ends with the refusal of one that
// the bucket cannot take.
func (m mending) wanted(g *bucketaccess.Guard) iter.Seq2[changes.Repair, error] {
	return func(yield func(changes.Repair, error) bool) {
		b := m.today
		for r, err := range m.repairs.All {
			if err == nil && m.Missing && !m.bringsBack(r) {
				continue
			}
			b = cmp.Or(r.Settings, b)
			if err == nil {
				r, err = limited(g, r)
			}
			if err == nil {
				err = fits(r, b)
			}
			if !yield(r, err) || err != nil {
				return
			}
		}
	}
}

// bringsBack is also true for a conflict.
func (m mending) bringsBack(r changes.Repair) bool {
	if r.Setting {
		return r.IsMain() && m.today == nil
	}
	effect, err := r.Effect()
	return err != nil || effect.Kind == changes.Added || len(r.Rows) == 0
}

func fits(r changes.Repair, b *bucket.Bucket) error {
	if b == nil && len(r.Rows) > 0 {
		return ErrDeleted
	}
	return r.Fits(b)
}

func (m mending) plan() (Plan, error) {
	p := m.blank
	around, err := surroundingsIn(m.today)
	if err != nil {
		return Plan{}, err
	}
	guard := m.guards()
	for r, err := range m.wanted(guard) {
		if err == nil {
			err = m.count(&p, r, m.DryRun)
		}
		if err != nil {
			return Plan{}, err
		}
		around.add(r, m.To)
	}
	p.Remade, p.Caveats = around.remade, around.Caveats
	p.Caveats.LaterRules = guard.LaterRules()
	p.Closed = guard.Closed
	p.Exposed = guard.Exposed
	if m.Planned != nil {
		m.Planned(p)
	}
	return p, nil
}

func (m mending) count(p *Plan, r changes.Repair, list bool) (err error) {
	if len(r.Rows) == 0 && r.Conflict == "" { // the Guard has left nothing to do
		return nil
	}
	item := Item{Change: changes.Change{Key: r.Key}, Setting: r.Setting, Conflict: r.Conflict}
	if r.Conflict != "" {
		p.Conflicts++
	}
	if len(r.Rows) > 0 {
		if item.Change, err = r.Effect(); err != nil {
			return err
		}
		p.count(item.Change)
		for _, d := range r.Rows {
			p.noteRemoved(d, m.since())
		}
		p.Access = p.Access || slices.ContainsFunc(r.Rows, changesAccess)
	}
	locked, err := r.Unlocks(p.Began)
	p.Locked += locked
	if item.Stamp = r.Stamp; err != nil || !list || m.Each == nil {
		return err
	}
	return m.Each(item)
}

// patches counts each one in done, once its outcome is known.
//
// SPEC: The transaction that changes an object first checks that its rows are still those that the plan has seen.
func (m mending) patches(done *Plan) iter.Seq2[tablestore.Patch, error] {
	return func(yield func(tablestore.Patch, error) bool) {
		for r, err := range m.wanted(m.guards()) {
			p := tablestore.Patch{Rows: r.Rows, Scope: tablestore.Scope{Prefixes: r.Prefixes(), Keep: bucket.SettingsKey(m.Bucket)}}
			p.Applies = func(v table.View) (bool, error) { return applies(r, v) }
			p.Done = func(applied bool) error {
				if !applied {
					r = changes.Repair{Subject: r.Subject, Conflict: changes.ChangedAgain}
				}
				return m.count(done, r, true)
			}
			if !yield(p, err) {
				return
			}
		}
	}
}

// applies also looks at the bucket, which a client may have deleted or made anew.
func applies(r changes.Repair, v table.View) (bool, error) {
	if len(r.Rows) == 0 {
		return true, nil
	}
	if !r.IsMain() {
		b, err := bucket.Open(v, r.Bucket)
		if err != nil || r.Fits(b) != nil {
			return false, err
		}
	}
	return r.Applies(v)
}

func nextSecond(t time.Time) time.Time { return t.Truncate(time.Second).Add(time.Second) }
