package offsite

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite/remote"
)

// inventory is what this machine knows of the objects at a destination, so that a run need not list them.
// If it is lost, a listing and a comparison with the vault rebuild it, and the 60 days of released data begin again.
type inventory struct {
	inventoryHead
	items
	vault ident.CID
}

type inventoryHead struct {
	V     int
	Vault string // in hexadecimal
	// Listed is false while the destination may have objects that are not noted here, as after a kill.
	Listed bool
	// Whole says that the items have once been a complete copy, so their earliest lock is that of a copy.
	Whole bool
	// Witness names the ledger file that was stored last. Each run looks for it.
	Witness string
	// Spares says that a listing has covered them. The file of a release that knows none lacks this field.
	Spares bool
	// Compared has what the copy's ledger holds beyond the vault's. Without it, a run compares them again.
	Compared comparison

	// Found is the friend's remote.SpaceState.Found before the last listing.
	Found int64
	// Lost counts the bytes that were found damaged or missing after LostSince.
	Lost      int64
	LostSince time.Time
	// ReadTo is the place of a folder's Rotation.
	ReadTo time.Time
}

// item is one name at the destination.
type item struct {
	Kept   *version  // is known to be right, and has the lock; nil for none
	Others []version // delete markers, junk, duplicates, and versions that no run has compared yet; oldest first

	Locked   time.Time // the end of Kept's lock
	Held     time.Time // see segment.Held
	Released time.Time // when the destination learnt that the release is final; zero before
}

type version struct {
	ID, ETag string
	Size     int64
	Marker   bool
	Bad      bool // its content is wrong, whatever its ETag says
}

func versionOf(v remote.Version) version {
	return version{ID: v.ID, ETag: v.ETag, Size: v.Size, Marker: v.Marker, Bad: v.Bad}
}

func (v version) named(name string) remote.Version {
	return remote.Version{Name: name, ID: v.ID, ETag: v.ETag, Size: v.Size, Marker: v.Marker}
}

// keep makes a version the one that counts.
func (it *item) keep(v version, locked time.Time) {
	it.Kept, it.Locked = &v, locked
	it.Others = slices.DeleteFunc(it.Others, func(other version) bool { return other.ID == v.ID })
}

// reject notes that the kept version is damaged. It stays known, so that it is deleted with its name.
func (it *item) reject() {
	bad := *it.Kept
	bad.Bad = true
	it.Kept, it.Others = nil, append(it.Others, bad)
}

// isKept reports whether a version counts, and needs its lock. The item may be nil.
func (it *item) isKept() bool { return it != nil && it.Kept != nil && it.Released.IsZero() }

// size returns the bytes of all versions.
func (it *item) size() (bytes int64) {
	if it.Kept != nil {
		bytes = it.Kept.Size
	}
	for _, v := range it.Others {
		bytes += v.Size
	}
	return bytes
}

func newInventory(vault ident.CID) *inventory {
	return &inventory{inventoryHead: inventoryHead{V: inventoryVersion, Vault: vault.Hex()}, vault: vault}
}
