package offsite

import (
	"bytes"
	"crypto/sha256"
	"encoding/gob"
	"io"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/vault/offsite/layout"
	"holdfast/internal/vault/offsite/remote"
)

// inventory is what this machine knows of the objects at a destination, so that a run need not list them.
// If it is lost, a listing and a comparison with the vault rebuild it, and the 60 days of released data begin again.
type inventory struct {
	inventoryHead
	vault ident.CID
	items map[layout.Object]*item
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
	// Spares says that a listing has covered them. A release that knows none drops this field, and their items.
	Spares bool
	// Compared has what the copy's ledger holds beyond the vault's. A release that drops it only causes a new comparison.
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

const (
	inventoryVersion = 1
	inventoryLimit   = 4 << 30
)

func newInventory(vault ident.CID) *inventory {
	return &inventory{inventoryHead{V: inventoryVersion, Vault: vault.Hex()}, vault, map[layout.Object]*item{}}
}

// item returns an object's item, and adds it if it is new.
func (inv *inventory) item(o layout.Object) *item {
	if inv.items[o] == nil {
		inv.items[o] = &item{}
	}
	return inv.items[o]
}

type inventoryRow struct {
	Kind   layout.Kind
	Digest []byte // empty for a charter
	Number int
	Item   item
	Spare  *item // has no row of its own, which a release that knows no spares would take for the object's
}

// encode returns a gob stream of the head and the rows, followed by its SHA-256.
func (inv *inventory) encode() ([]byte, error) {
	var file bytes.Buffer
	e := gob.NewEncoder(&file)
	err := e.Encode(inv.inventoryHead)
	for o, it := range inv.items {
		if o.Spare && inv.items[o.Original()] != nil {
			continue
		}
		row := inventoryRow{Kind: o.Kind, Number: o.Number, Spare: inv.items[o.AsSpare()]}
		if !o.Spare {
			row.Item = *it
		}
		if digest := o.ID.Hash(); o.ID.Defined() {
			row.Digest = digest[:]
		}
		if err == nil {
			err = e.Encode(row)
		}
	}
	sum := sha256.Sum256(file.Bytes())
	return append(file.Bytes(), sum[:]...), err
}

// decodeInventory returns an empty inventory for a file that is damaged, or is another vault's.
func decodeInventory(file []byte, vault ident.CID) *inventory {
	inv, end := newInventory(vault), len(file)-sha256.Size
	if end < 0 || sha256.Sum256(file[:end]) != [sha256.Size]byte(file[end:]) {
		return inv
	}
	var head inventoryHead
	d := gob.NewDecoder(bytes.NewReader(file[:end]))
	if d.Decode(&head) != nil || head.V != inventoryVersion || head.Vault != vault.Hex() {
		return inv
	}
	for inv.inventoryHead = head; ; {
		var row inventoryRow
		switch err := d.Decode(&row); {
		case err == io.EOF:
			return inv
		case err != nil:
			return newInventory(vault)
		}
		o := layout.Object{Kind: row.Kind, Number: row.Number}
		if len(row.Digest) == ident.HashSize {
			o.ID = ident.NewCID(ident.DagCBOR, [ident.HashSize]byte(row.Digest))
		}
		if row.Spare != nil {
			inv.items[o.AsSpare()] = row.Spare
		}
		if row.Item.Kept != nil || len(row.Item.Others) > 0 {
			inv.items[o] = &row.Item
		}
	}
}
