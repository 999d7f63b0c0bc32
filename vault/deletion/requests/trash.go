package requests

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/p2p/poll"
	"holdfast/vault/catalog"
	"holdfast/vault/replica/releases"
)

// What can be wrong when snapshots are taken out of the trash.
var (
	ErrNotInTrash = errors.New("not in the trash")
	// ErrStillDeleted says that the members' answers do not show the undo.
	ErrStillDeleted = errkind.New(errkind.Network, "the snapshot is still deleted")
)

// Trash is the deleted snapshots of a vault, for a device or a visitor. It decides nothing: the
// members judge every undo.
type Trash struct {
	Council  poll.Council
	Releases *releases.Set // up to date
	Doubt    error         // why some deletions may be unknown; who has asked for Releases adds to it
}

// Trash returns the vault's trash, as of the last Sync.
func (desk *Desk) Trash() Trash {
	return Trash{desk.Council(), desk.Releases, desk.Releases.Explained(desk.Council().Now())}
}

// Trashed is a deleted snapshot that can still be brought back, or of which that is unknown.
type Trashed struct {
	Entry ident.CID
	Deletion
}

// List returns what is in the trash; what stays longest comes first.
func (t Trash) List(ctx context.Context) (all []Trashed) {
	deletions, byRequest := deletedBy(ctx, t.Council, t.Releases)
	for _, d := range deletions {
		if !d.Unknown && !d.Until.After(t.Council.Now()) {
			continue
		}
		for _, entry := range byRequest[d.Request] {
			all = append(all, Trashed{entry, d})
		}
	}
	return all
}

// Find returns the deleted snapshots that a prefix names: one by its own ID, or all of a request.
// Whether it is too late for them is for the members to say.
func (t Trash) Find(ref string) ([]ident.CID, error) {
	if ref = typed.Ref(ref); len(ref) < catalog.MinPrefix {
		return nil, fmt.Errorf("%w: %q is shorter than %d digits", ErrNotInTrash, ref, catalog.MinPrefix)
	}
	named := map[ident.CID][]ident.CID{}
	for entry, requests := range t.Releases.Forgotten {
		for _, id := range append([]ident.CID{entry}, requests...) {
			if strings.HasPrefix(id.Hex(), ref) {
				named[id] = append(named[id], entry)
			}
		}
	}
	if len(named) > 1 {
		return nil, fmt.Errorf("%w: %s", catalog.ErrManySnapshots, ref)
	}
	for _, entries := range named {
		return entries, nil
	}
	return nil, fmt.Errorf("%w: %s", ErrNotInTrash, ref)
}

// undo undoes every request that deletes one of the snapshots, whatever becomes of the others.
func (t Trash) undo(ctx context.Context, entries []ident.CID, key ident.PrivateKey) error {
	deleting := t.Releases.Forgetting(entries)
	t.Releases.Recall(ctx, t.Council, func(request ident.CID) bool { return slices.Contains(deleting, request) })
	cases, _, err := Docket(ctx, t.Council, t.Releases)
	if err != nil {
		return err
	}
	others := func(k Case) bool { return !slices.Contains(deleting, k.Request.CID()) }
	defer undoAhead(ctx, t.Council, key, slices.DeleteFunc(slices.Clone(cases), others)...)()
	for _, request := range deleting {
		k, failed := Find(cases, request.Hex())
		if failed == nil {
			k.proved = nil // the other requests are undone here as well
			_, failed = undoCase(ctx, t.Council, k, key)
		}
		if errors.Is(failed, ErrNoSay) {
			return failed
		}
		err = errors.Join(err, failed)
	}
	return err
}

// TakeBack brings snapshots back, together with the others that their requests have deleted. Refresh
// updates t.Releases from the members. It returns all that are back, also with an error; without one,
// these include all that were asked for.
func (t Trash) TakeBack(ctx context.Context, entries []ident.CID, key ident.PrivateKey, refresh func(context.Context)) (back []ident.CID, err error) {
	before := slices.SortedFunc(maps.Keys(t.Releases.Forgotten), ident.CID.Compare)
	err = t.undo(ctx, entries, key)
	refresh(ctx)
	if i := slices.IndexFunc(entries, t.Releases.IsForgotten); err == nil && i >= 0 {
		err = fmt.Errorf("%w: %.8s", ErrStillDeleted, entries[i].Hex())
	}
	return slices.DeleteFunc(before, t.Releases.IsForgotten), err
}

// TakeBack is Trash.TakeBack for this device. The zero key stands for it.
func (desk *Desk) TakeBack(ctx context.Context, entries []ident.CID, key ident.PrivateKey) ([]ident.CID, error) {
	return desk.Trash().TakeBack(ctx, entries, desk.keyOr(key), desk.SyncReleases)
}
