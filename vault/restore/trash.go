package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/snapshot/filetarget"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/requests"
)

// Trash finds the deleted snapshots that a restore would choose if they were listed.
type Trash struct {
	Catalog  *catalog.Catalog
	Requests *requests.Desk

	// What the restore is of: the newest of all hosts that match Filter, or else a path of one snapshot.
	Filter    catalog.Filter
	AllHosts  bool
	Ref, Path string
}

// Wanted returns those snapshots. The error is that of choosing, as if nothing was deleted.
func (t Trash) Wanted(ctx context.Context) ([]catalog.Snapshot, error) {
	f := t.filter(ctx)
	chosen, err := t.choose(ctx, f)
	if errors.Is(err, catalog.ErrNoSnapshot) {
		if none := t.Catalog.Unmatched(ctx, f); len(none) > 0 {
			err = fmt.Errorf("%w; no snapshot has %s", err, strings.Join(none, " or "))
		}
	}
	return onlyDeleted(chosen, f), err
}

// filter also lists what can still be brought back.
func (t Trash) filter(ctx context.Context) catalog.Filter {
	f := t.Filter
	f.Also = map[ident.CID]bool{}
	for _, x := range t.Requests.Trash().List(ctx) {
		f.Also[x.Entry] = true
	}
	return f
}

func (t Trash) choose(ctx context.Context, f catalog.Filter) ([]catalog.Snapshot, error) {
	if t.AllHosts {
		return t.Catalog.NewestOrForeign(ctx, f)
	}
	f.Holds = t.Path
	snap, err := t.Catalog.Resolve(ctx, t.Ref, f)
	return []catalog.Snapshot{snap}, err
}

func onlyDeleted(chosen []catalog.Snapshot, f catalog.Filter) []catalog.Snapshot {
	return slices.DeleteFunc(chosen, func(snap catalog.Snapshot) bool { return !f.Also[snap.Link.CID] })
}

// NoteTrashed emits Trashed for the snapshots that a time or a restore of all hosts passes over because they
// are in the trash: a whole host may be missing, and will be erased. With Config.First it must come before
// the restore, so that nothing is called ready without them.
func (r *Run) NoteTrashed(ctx context.Context, t Trash) {
	if !t.AllHosts && t.Filter.At.IsZero() || len(t.Catalog.Releases.Forgotten) == 0 || ctx.Err() != nil || !t.Catalog.Rights().CanRead() {
		return
	}
	f := t.filter(ctx)
	if len(f.Also) == 0 {
		return
	}
	chosen, err := t.choose(ctx, f) // the restore's own error stands
	if errors.Is(err, catalog.ErrManyDevicesMatch) || errors.Is(err, catalog.ErrForeign) {
		chosen, _, _ = t.Catalog.Newest(ctx, f) // a deletion may have decided whose is restored
		chosen = slices.DeleteFunc(chosen, func(snap catalog.Snapshot) bool { return !snap.MayHold(snap.SpellBySources(t.Path)) })
	}
	wanted := onlyDeleted(chosen, f)
	if len(wanted) == 0 {
		return
	}
	r.passed = append(r.passed, wanted...)
	if t.AllHosts {
		restored, _ := t.Catalog.NewestOrForeign(ctx, t.Filter)
		r.out.Skipped = r.out.Skipped || slices.ContainsFunc(wanted, func(snap catalog.Snapshot) bool {
			return !slices.ContainsFunc(restored, snap.SameSource)
		})
	}
	r.tell(Trashed{wanted})
}

// CheckBeforeUndo returns why a restore of a path of a deleted snapshot would fail, as far as that needs
// none of its data. An undo outlasts a failed restore, so this comes first.
func CheckBeforeUndo(snap catalog.Snapshot, path string, o restorer.Options) error {
	switch {
	case !snap.Open:
		return fmt.Errorf("snapshot %.8s cannot be opened on this machine: %w", snap.ID(), snap.Closed)
	case !snap.MayHold(snap.SpellBySources(path)):
		return fmt.Errorf("%q: %w", path, snapshot.ErrNotFound)
	}
	if err := cmp.Or(checkDelete(snap, o), checkExclusions(snap, o)); err != nil {
		return err
	}
	mayBeOneFile := path != "/" || !o.Include.Empty()
	if mayBeOneFile && filetarget.IsFile(o.Target) {
		return nil
	}
	return restorer.CheckTarget(o.Target)
}
