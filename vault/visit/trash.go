package visit

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/vault/requests"
)

// Trash returns the vault's trash. It warns as Cases does.
func (v *Visit) Trash(ctx context.Context) (requests.Trash, error) {
	_, err := v.warned(v.wholeDocket(ctx))
	return requests.Trash{Council: v.council, Releases: v.releases}, err
}

// TakeBack is requests.Trash.TakeBack with a guardian's key, after a call of Trash.
func (v *Visit) TakeBack(ctx context.Context, entries []ident.CID, key ident.PrivateKey) ([]ident.CID, error) {
	return requests.Trash{Council: v.council, Releases: v.releases}.TakeBack(ctx, entries, key, func(ctx context.Context) { v.learnReleases(ctx) })
}
