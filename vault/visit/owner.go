package visit

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/vault/replica/lookup"
)

// OpenAsOwner is Open for the owner, who needs no device to veto or undo. If the lookup names no
// vault, it finds the one that the key owns. Another owner's vault is lookup.ErrWrongWords.
func OpenAsOwner(ctx context.Context, l lookup.Lookup, owner ident.PublicKey) (_ *Visit, err error) {
	if !l.Vault.Defined() {
		if l.Vault, err = ownedBy(ctx, l, owner); err != nil {
			return nil, fmt.Errorf("find vault: %w", err)
		}
	}
	v, err := Open(ctx, l)
	if err == nil && v.Charter().Owner != owner {
		return nil, errors.Join(fmt.Errorf("%w: they are not those of vault %s", lookup.ErrWrongWords, l.Vault), v.Close())
	}
	return v, err
}

func ownedBy(ctx context.Context, l lookup.Lookup, owner ident.PublicKey) (ident.CID, error) {
	f, _, err := l.Connect(ctx)
	if err != nil {
		return ident.CID{}, err
	}
	f.Owner = owner
	first, _, err := f.Find(ctx, ident.CID{})
	return first.CID(), errors.Join(err, f.Close())
}
