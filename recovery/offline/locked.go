package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/bucket/locked"
	"holdfast/bucket/tablestore"
	"holdfast/vault/buckets/buckettree"
	"holdfast/vault/object"
)

// TableOrHolds is Table for a reader of one bucket. If the state cannot be read, it returns what holds keep, with the
// reason as its Doubt: for a time the locked versions of that time, and otherwise an empty table.
func (v *Vault) TableOrHolds(ctx context.Context, name string, at time.Time) (*Table, error) {
	t, failure := v.Table(ctx, at)
	if failure == nil || ctx.Err() != nil {
		return t, failure
	}
	t = &Table{v: v, reader: object.NewReader(v.readerConfig(v.content, nil))}
	all, err := v.bucketCommits(), failure
	early, tooEarly := errors.AsType[*tablestore.TooEarlyError](failure)
	if !tooEarly {
		early = &tablestore.TooEarlyError{At: at}
	}
	switch {
	case at.IsZero():
		t.snap, err = tablestore.OpenEmpty(ctx, t.commits(all), v.cfg.Scratch)
	case name != "":
		t.snap, err = locked.OpenAt(ctx, t.commits(all), name, early, v.cfg.Scratch)
	}
	if err != nil {
		t.reader.Close()
		return nil, failure
	}
	if at.IsZero() && !t.holdsAny(ctx) {
		t.Close()
		return nil, failure
	}
	t.Commit, t.Doubt = all[len(all)-1], fmt.Errorf("only locked versions are left: %w", failure)
	return t, nil
}

func (t *Table) holdsAny(ctx context.Context) bool {
	set, err := t.Locked(ctx)
	if err != nil {
		return false
	}
	names, _ := set.Names(ctx) // the table's own failure tells more
	return len(names) > 0
}

// Locked returns the table's versions together with those that holds keep. A lock counts if it was in force at the
// last certified commit, whatever this machine's clock says. The Set is closed with the Table.
func (t *Table) Locked(ctx context.Context) (_ *locked.Set, err error) {
	if t.locked != nil {
		return t.locked, nil
	}
	all := t.v.bucketCommits()
	c := locked.Config{Commits: t.commits(all), Present: t, Dir: t.v.cfg.Scratch, Explain: asLost}
	for _, s := range all {
		if s.Proof == Certified && s.Link.Time.After(c.Now) {
			c.Now = s.Link.Time
		}
	}
	t.locked, err = locked.Open(ctx, c)
	return t.locked, asLost(err)
}

// TreeWith is Tree with some of the versions that are not current. A hold that cannot be read becomes the Table's Doubt.
func (t *Table) TreeWith(ctx context.Context, name string, which buckettree.Which) (*buckettree.Tree, error) {
	set, err := t.Locked(ctx)
	if err != nil {
		return nil, err
	}
	if which != buckettree.NoVersions {
		t.Doubt = cmp.Or(t.Doubt, set.Doubt)
	}
	return buckettree.BuildWith(ctx, set, name, t.v.cfg.Scratch, which)
}
