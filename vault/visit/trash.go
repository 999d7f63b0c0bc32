package visit

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/vault/deletion/requests"
)

// Trash returns the vault's trash. It warns as Cases does.
func (v *Visit) Trash(ctx context.Context) (requests.Trash, error) {
	cases, st, err := v.wholeDocket(ctx)
	_, err = v.warned(cases, st, err)
	return requests.Trash{Council: v.council, Releases: v.releases, Doubt: v.doubt(st)}, err
}

// Undoable lists the requests whose snapshots are in the trash.
func (v *Visit) Undoable(ctx context.Context) ([]requests.Case, error) {
	cases, err := v.warned(v.wholeDocket(ctx))
	trashed := map[ident.CID]bool{}
	for _, t := range (requests.Trash{Council: v.council, Releases: v.releases}).List(ctx) {
		trashed[t.Request] = true
	}
	return slices.DeleteFunc(cases, func(k requests.Case) bool {
		unproved := len(k.Releases) == 0 && len(k.Deleting()) > 0
		return !trashed[k.Request.CID()] && !unproved
	}), err
}

// TakeBack is requests.Trash.TakeBack with a guardian's key, after a call of Trash.
func (v *Visit) TakeBack(ctx context.Context, entries []ident.CID, key ident.PrivateKey) ([]ident.CID, error) {
	return requests.Trash{Council: v.council, Releases: v.releases}.TakeBack(ctx, entries, key, func(ctx context.Context) { v.learnReleases(ctx) })
}
