package firstupload

import (
	"context"
	"fmt"
	"path"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/verify"
)

// maxTried is how many versions of a name are read. They are the oldest and the newest, so junk cannot displace the first.
const maxTried = 32

// Read returns a vault's note as the copy had it at a time, which is zero for now. It needs no key of the vault.
// A note that is damaged or forged counts as none.
//
// SPEC: Of each name, a reader takes the newest version that verifies.
func Read(ctx context.Context, s remote.Store, vault ident.CID, asOf time.Time) (Note, error) {
	owner := sync.OnceValues(func() (ident.PublicKey, error) { return ownerOf(ctx, s, vault) })
	note, err := readEither(ctx, s, vault, asOf, owner)
	if err != nil || note.Exists || asOf.IsZero() {
		return note, err
	}
	later, err := readEither(ctx, s, vault, time.Time{}, owner)
	return Note{Exists: later.Exists}, err
}

// readEither asks for the owner only if the copy has a file of either name.
//
// SPEC: It prefers a note with entries to one without, and otherwise the note to its spare.
func readEither(ctx context.Context, s remote.Store, vault ident.CID, asOf time.Time, owner func() (ident.PublicKey, error)) (found Note, _ error) {
	for _, name := range namesOf(vault) {
		all, err := versionsOf(ctx, s, name, asOf)
		if err != nil {
			return Note{}, err
		}
		if len(all) == 0 {
			continue
		}
		key, err := owner()
		if err != nil || key.IsZero() {
			return Note{}, err
		}
		note, err := newestOf(ctx, s, all, vault, key)
		if err != nil || note.isOpen() {
			return note, err
		}
		if !found.Exists {
			found = note
		}
	}
	return found, nil
}

func newestOf(ctx context.Context, s remote.Store, all []remote.Version, vault ident.CID, owner ident.PublicKey) (Note, error) {
	for _, v := range slices.Backward(all) {
		file, err := remote.Read(ctx, s, v, maxSize)
		if remote.IsGeneral(err) {
			return Note{}, fmt.Errorf("read the note of the first upload: %w", err)
		}
		if note, err := parse(file, vault, owner); err == nil {
			return note, nil
		}
	}
	return Note{}, nil
}

// versionsOf returns at most maxTried versions of a name, oldest first.
func versionsOf(ctx context.Context, s remote.Store, name string, asOf time.Time) (all []remote.Version, _ error) {
	for v, err := range s.List(ctx, path.Dir(name)+"/") {
		if err != nil {
			return nil, fmt.Errorf("list the copy: %w", err)
		}
		isLater := !asOf.IsZero() && v.Uploaded.After(asOf)
		if v.Name != name || v.Marker || isLater {
			continue
		}
		all = append(all, v)
		slices.SortStableFunc(all, func(a, b remote.Version) int { return a.Uploaded.Compare(b.Uploaded) })
		if len(all) > maxTried {
			all = slices.Delete(all, maxTried/2, maxTried/2+1)
		}
	}
	return all, nil
}

// ownerOf returns the zero key if the copy has no intact first charter of the vault.
func ownerOf(ctx context.Context, s remote.Store, vault ident.CID) (none ident.PublicKey, _ error) {
	first := layout.Object{Kind: layout.Charter, Number: 1}
	for _, o := range []layout.Object{first, first.AsSpare()} {
		all, err := versionsOf(ctx, s, o.Name(vault), time.Time{})
		if err != nil {
			return none, err
		}
		for _, v := range all {
			file, err := remote.Read(ctx, s, v, verify.Limit(layout.Charter))
			if remote.IsGeneral(err) {
				return none, fmt.Errorf("read the first rule set: %w", err)
			}
			var signed ident.Signed
			if wire.Decode(file, &signed) != nil {
				continue
			}
			if chain, err := ledger.NewChain(signed); err == nil && chain.ID() == vault {
				return chain.First().Owner, nil
			}
		}
	}
	return none, nil
}
