package bucketview

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"holdfast/bucket/locked"
	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/p2p/poll"
	"holdfast/vault/buckets/buckettree"
	"holdfast/vault/buckets/commits"
	"holdfast/vault/catalog"
	"holdfast/vault/replica"
)

// OpenWithHolds is Open for a reader of locked versions. If the newest state cannot be read, and commits are held, it returns
// an empty table with the failure as its Doubt.
func OpenWithHolds(ctx context.Context, rep *replica.Replica, st poll.Standing) (*Table, error) {
	t, failure := Open(ctx, rep, st)
	if failure == nil || ctx.Err() != nil || len(commits.Held(ctx, rep)) == 0 {
		return t, failure
	}
	t, err := OpenWith(ctx, rep, st, func(ctx context.Context, l tablestore.Ledger, dir string) (*tablestore.Snapshot, error) {
		return tablestore.OpenEmpty(ctx, l, dir)
	})
	if err != nil {
		return nil, failure
	}
	if !errors.Is(failure, tablestore.ErrNoTable) {
		t.Doubt = fmt.Errorf("only what holds keep was read: %w", failure)
	}
	return t, nil
}

// Locked returns the table's versions together with those that holds keep. The Set is closed with the Table.
func (t *Table) Locked(ctx context.Context) (_ *locked.Set, err error) {
	t.opening.Lock()
	defer t.opening.Unlock()
	if t.locked == nil {
		t.ledger.ExpectHolds(ctx)
		kept := t.rep.History.Kept()
		held := func(commit ident.CID) bool { _, ok := kept[commit]; return ok }
		t.locked, err = locked.Open(ctx, locked.Config{
			Commits: t.ledger, Present: t, Held: held, Now: t.ledger.Now(), Dir: t.dir, Explain: func(err error) error { return Classified(t.rep, err) },
		})
	}
	return t.locked, Classified(t.rep, err)
}

// TreeWith is Tree with some of the versions that are not current.
func (t *Table) TreeWith(ctx context.Context, name string, which buckettree.Which) (*buckettree.Tree, catalog.Snapshot, error) {
	set, err := t.Locked(ctx)
	if err != nil {
		return nil, catalog.Snapshot{}, err
	}
	tree, err := buckettree.BuildBelow(ctx, set, name, t.dir, buckettree.Choice{Which: which, Prefix: t.below})
	if err != nil {
		return nil, catalog.Snapshot{}, err
	}
	snap := t.describe(tree.Snapshot())
	if which != buckettree.NoVersions {
		snap.Doubt = cmp.Or(snap.Doubt, set.Doubt)
	}
	return tree, snap, nil
}
