package catalog

import (
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/internal/wire"
	"holdfast/seal"
	"holdfast/snapshot"
)

// This file holds the rules that need no replica, and so serve snapshots found on disks as well.

// Unseal decrypts a sealed snapshot with the first identity that fits. The error is seal.ErrSealed if none
// does. The caller verifies the signature.
func Unseal(sealed []byte, identities []seal.Identity) (ident.Signed, error) {
	failed := seal.ErrSealed
	for _, id := range identities {
		p, err := seal.OpenBytes(sealed, snapshot.MaxSnapshot, id)
		if err != nil {
			failed = err
			continue
		}
		var signed ident.Signed
		err = wire.Decode(p, &signed)
		return signed, err
	}
	return ident.Signed{}, failed
}

// Named finds the one snapshot whose ID begins with ref. The error is ErrNoSnapshot or ErrManySnapshots.
func Named(all []Snapshot, ref string) (Snapshot, error) {
	if ref = typed.Ref(ref); len(ref) < MinPrefix {
		return Snapshot{}, fmt.Errorf("%w: %q is shorter than %d digits", ErrNoSnapshot, ref, MinPrefix)
	}
	found := slices.DeleteFunc(slices.Clone(all), func(snap Snapshot) bool { return !strings.HasPrefix(snap.ID(), ref) })
	switch len(found) {
	case 0:
		return Snapshot{}, fmt.Errorf("%w: %s", ErrNoSnapshot, ref)
	case 1:
		return found[0], nil
	}
	return Snapshot{}, fmt.Errorf("%w: %s", ErrManySnapshots, ref)
}

// SameSource reports whether two snapshots are of one device, one host and the same paths.
func (s Snapshot) SameSource(other Snapshot) bool { return s.sourceKey() == other.sourceKey() }
