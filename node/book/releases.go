package book

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/store"
)

// Release is a certified release that concerns shards of this node.
type Release struct {
	Cert   []byte `cbor:"cert,omitempty"`   // the encoded certificate, which was verified; none once it is undone
	Undone bool   `cbor:"undone,omitempty"` // a quorum has taken it back: it is never followed again
	Since  int64  `cbor:"since"`            // ms since 1970, when the node learnt of it
}

// How many releases a node follows at once, of one vault. Others wait. Twenty hourly machines keep
// 43,200 in the longest trash time.
const (
	MaxReleases       = 4096
	MaxListedReleases = 1 << 18 // of a vault that the operator has listed
)

// longestUndone is more than the length of a Release without its certificate.
const longestUndone = 64

// isUndone reads that of a stored Release. It does not decode certificates, of which there may be many.
func isUndone(v []byte) (bool, error) {
	if len(v) > longestUndone {
		return false, nil
	}
	var k Release
	err := wire.Decode(bytes.Clone(v), &k)
	return k.Undone, err
}

func pairKey(a ident.CID, rest []byte) []byte { return append(a.Bytes(), rest...) }

// KeepRelease remembers a release durably. One that is known, or undone, stays as it
// is.
func (b *Book) KeepRelease(vault, release ident.CID, cert []byte) error {
	return b.updateRelease(vault, release, func(k Release, known bool) Release {
		if known {
			return k
		}
		return Release{Cert: cert, Since: b.now().UnixMilli()}
	})
}

// UndoRelease remembers durably that a release was taken back.
func (b *Book) UndoRelease(vault, release ident.CID) error {
	return b.updateRelease(vault, release, func(k Release, known bool) Release {
		if !known {
			k.Since = b.now().UnixMilli()
		}
		return Release{Undone: true, Since: k.Since}
	})
}

// DropReleases forgets releases that have nothing in the trash.
func (b *Book) DropReleases(vault ident.CID, releases ...ident.CID) error {
	return b.db.Update(func(tx *bbolt.Tx) error {
		for _, id := range releases {
			if err := tx.Bucket(bucketReleases).Delete(pairKey(vault, id.Bytes())); err != nil {
				return fmt.Errorf("forget deletion %v: %w", id, err)
			}
		}
		return nil
	})
}

func (b *Book) updateRelease(vault, release ident.CID, f func(k Release, known bool) Release) error {
	key := pairKey(vault, release.Bytes())
	err := b.db.Update(func(tx *bbolt.Tx) error {
		releases := tx.Bucket(bucketReleases)
		var old Release
		v := releases.Get(key)
		if v != nil {
			if err := wire.Decode(bytes.Clone(v), &old); err != nil {
				return err
			}
		}
		p, err := wire.Encode(f(old, v != nil))
		if err != nil {
			return err
		}
		if v != nil { // the undo of a release that is followed is never refused
			return releases.Put(key, p)
		}
		return b.putWithinRoom(tx, bucketReleases, vault, key, p)
	})
	if err != nil {
		return fmt.Errorf("write deletion %v: %w", release, err)
	}
	return nil
}

// Release returns what is remembered of a release.
func (b *Book) Release(vault, release ident.CID) (k Release, known bool, err error) {
	err = b.db.View(func(tx *bbolt.Tx) error {
		v := tx.Bucket(bucketReleases).Get(pairKey(vault, release.Bytes()))
		if v == nil {
			return nil
		}
		known = true
		return wire.Decode(bytes.Clone(v), &k)
	})
	if err != nil {
		return Release{}, false, fmt.Errorf("read deletion %v: %w", release, err)
	}
	return k, known, nil
}

// Releases returns the names of the releases of a vault that are followed, or of
// those that were taken back.
func (b *Book) Releases(vault ident.CID, undone bool) (list []ident.CID, err error) {
	err = b.db.View(func(tx *bbolt.Tx) error {
		c := tx.Bucket(bucketReleases).Cursor()
		for key, v := c.Seek(vault.Bytes()); key != nil && bytes.HasPrefix(key, vault.Bytes()); key, v = c.Next() {
			is, err := isUndone(v)
			if err != nil {
				return err
			}
			id, err := ident.CIDFromBytes(key[ident.CIDSize:])
			if err != nil {
				return err
			}
			if is == undone {
				list = append(list, id)
			}
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read deletions of vault %v: %w", vault, err)
	}
	return list, nil
}

// pruneReleases forgets what was taken back long ago.
func (b *Book) pruneReleases() error {
	before := b.now().Add(-tombsKept).UnixMilli()
	return b.db.Update(func(tx *bbolt.Tx) error {
		releases := tx.Bucket(bucketReleases)
		var old [][]byte
		err := releases.ForEach(func(key, v []byte) error {
			var k Release
			err := wire.Decode(bytes.Clone(v), &k)
			if err == nil && k.Undone && k.Since < before {
				old = append(old, bytes.Clone(key))
			}
			return err
		})
		for _, key := range old {
			if err == nil {
				err = releases.Delete(key)
			}
		}
		return err
	})
}

// Cursor returns the number from which a member's releases of a vault are not known
// yet, 1 at least.
func (b *Book) Cursor(vault ident.CID, operator ident.PublicKey) (n int64) {
	err := b.db.View(func(tx *bbolt.Tx) error {
		if v := tx.Bucket(bucketCursors).Get(pairKey(vault, operator.Bytes())); len(v) == 8 {
			n = int64(binary.BigEndian.Uint64(v))
		}
		return nil
	})
	if err != nil {
		return 1 // all over again
	}
	return max(n, 1)
}

// SetCursor durably stores the number that Cursor returns.
func (b *Book) SetCursor(vault ident.CID, operator ident.PublicKey, n int64) error {
	key, value := pairKey(vault, operator.Bytes()), binary.BigEndian.AppendUint64(nil, uint64(n))
	return b.db.Update(func(tx *bbolt.Tx) error {
		if operator.IsZero() { // one per vault, and never refused: see SetProvedCharters
			return tx.Bucket(bucketCursors).Put(key, value)
		}
		return b.putWithinRoom(tx, bucketCursors, vault, key, value)
	})
}

// Links returns the links that brought a vault's charters after the first, in order.
func (b *Book) Links(vault ident.CID) (list [][]byte, err error) {
	err = b.db.View(func(tx *bbolt.Tx) error {
		c := tx.Bucket(bucketChains).Cursor()
		for key, v := c.Seek(vault.Bytes()); key != nil && bytes.HasPrefix(key, vault.Bytes()); key, v = c.Next() {
			list = append(list, bytes.Clone(v))
		}
		return nil
	})
	return list, err
}

// HasLink reports whether a link is saved for a vault's charter of a number.
func (b *Book) HasLink(vault ident.CID, number int) (has bool) {
	err := b.db.View(func(tx *bbolt.Tx) error {
		has = tx.Bucket(bucketChains).Get(linkKey(vault, number)) != nil
		return nil
	})
	return err == nil && has
}

func linkKey(vault ident.CID, number int) []byte {
	return pairKey(vault, binary.BigEndian.AppendUint32(nil, uint32(number)))
}

// AddLink remembers durably which link brought a vault's charter of a number.
func (b *Book) AddLink(vault ident.CID, number int, link []byte) error {
	return b.db.Update(func(tx *bbolt.Tx) error {
		return b.putWithinRoom(tx, bucketChains, vault, linkKey(vault, number), link)
	})
}

// ProvedCharters returns the number that SetProvedCharters has stored, 1 at least. It is kept as the cursor
// of no operator.
func (b *Book) ProvedCharters(vault ident.CID) int { return int(b.Cursor(vault, ident.PublicKey{})) }

// SetProvedCharters remembers durably how many charters a vault has, where their links found no room or have not arrived.
func (b *Book) SetProvedCharters(vault ident.CID, n int) error {
	if n <= b.ProvedCharters(vault) {
		return nil
	}
	return b.SetCursor(vault, ident.PublicKey{}, int64(n))
}

// KeysOf returns the shards of a release that are in the book, on the shelf or in the
// trash.
func (b *Book) KeysOf(release ledger.Release) (keys []store.Key, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, s := range release.Segments {
		of, err := b.shardsOf(release.Vault, s)
		if err != nil {
			return nil, err
		}
		for _, k := range of {
			if _, known, err := b.lookup(k); err != nil {
				return nil, err
			} else if known {
				keys = append(keys, k)
			}
		}
	}
	slices.SortFunc(keys, store.Key.Compare)
	return slices.Compact(keys), nil
}
