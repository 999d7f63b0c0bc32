package book

import (
	"slices"

	"holdfast/internal/ident"
)

// This file holds the rule of how much of the owners' lanes is in memory. One network may bring thousands
// of vaults, each with as many revocations as a holder remembers.
//
// SPEC: Of saved device lists it keeps 131,072 entries in memory, and reads the others again when asked

const maxCached = 1 << 17

// deviceLists is guarded by the book's lock.
type deviceLists struct {
	unsaved map[ident.CID]OwnerLane // the newest part of lanes that could not be saved
	cached  map[ident.CID]OwnerLane // as they are on disk
	entries int                     // added to cached since it was empty
	changes uint64                  // of saved lanes
}

// cache remembers a saved lane, if need be in place of all others.
func (d *deviceLists) cache(vault ident.CID, o OwnerLane) {
	size := 4 + len(o.Revoked) + len(o.Grants) // an empty one takes room too
	if d.entries += size; d.entries > maxCached || d.cached == nil {
		d.cached, d.entries = map[ident.CID]OwnerLane{}, size
	}
	d.cached[vault] = o
}

// forget is called after a vault's lane has changed on disk.
func (d *deviceLists) forget(vault ident.CID) {
	d.changes++
	delete(d.cached, vault)
	delete(d.unsaved, vault)
}

// lanes returns what is known of a vault's devices. It reads without the lock, for which all puts wait.
func (b *Book) lanes(vault ident.CID) (saved, unsaved OwnerLane, err error) {
	b.mu.Lock()
	saved, known := b.lists.cached[vault]
	unsaved, changes := b.lists.unsaved[vault], b.lists.changes
	b.mu.Unlock()
	if known {
		return saved, unsaved, nil
	}
	saved, err = b.OwnerLane(vault)
	b.mu.Lock()
	defer b.mu.Unlock()
	if err == nil && changes == b.lists.changes {
		b.lists.cache(vault, saved)
	}
	return saved, unsaved, err
}

// Revoked reports whether a device was revoked, as far as the book knows. While the vault's list cannot
// be read, all count as revoked.
func (b *Book) Revoked(vault ident.CID, device ident.PublicKey) bool {
	saved, unsaved, err := b.lanes(vault)
	return err != nil || slices.Contains(saved.Revoked, device) || slices.Contains(unsaved.Revoked, device)
}

// Grant returns the newest grant of a device, as far as the book knows.
func (b *Book) Grant(vault ident.CID, device ident.PublicKey) (DeviceGrant, bool) {
	saved, unsaved, _ := b.lanes(vault) // Revoked refuses the device then
	for _, grants := range [][]DeviceGrant{unsaved.Grants, saved.Grants} {
		for _, g := range slices.Backward(grants) {
			if g.Device == device {
				return g, true
			}
		}
	}
	return DeviceGrant{}, false
}
