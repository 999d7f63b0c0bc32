package book

import (
	"bytes"
	"errors"
	"fmt"
	"maps"

	"go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/store"
)

// FlushIfFull keeps the backlog bounded even if the book cannot be written.
func (b *Book) FlushIfFull() error {
	b.mu.Lock()
	waiting := len(b.pending)
	b.mu.Unlock()
	if waiting < maxPending {
		return nil
	}
	return b.Flush()
}

// IsFlushed reports whether Flush has nothing to do.
func (b *Book) IsFlushed() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.pending) == 0 && len(b.devices) == 0
}

// Flush writes what is behind, in one transaction. What cannot be written stays
// behind. Callers that wait share the next transaction, so none waits for more than two.
func (b *Book) Flush() error {
	b.mu.Lock()
	before := b.flushes
	b.mu.Unlock()
	b.flushing.Lock()
	defer b.flushing.Unlock()
	if b.flushed > before {
		return nil
	}
	b.mu.Lock()
	b.flushes++
	batch := b.pending
	b.pending, b.writing = map[store.Key]change{}, batch
	opened := b.devices
	b.devices, b.writingAccounts = map[Account]Usage{}, opened
	b.mu.Unlock()
	var err error
	if len(batch) > 0 {
		err = b.db.Update(func(tx *bbolt.Tx) error { return writeChanges(tx, batch) })
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.writing, b.writingAccounts = nil, nil
	if err == nil {
		b.flushed = b.flushes
		return nil
	}
	maps.Copy(batch, b.pending) // what came meanwhile is newer
	maps.Copy(opened, b.devices)
	b.pending, b.devices = batch, opened
	return fmt.Errorf("write shard records: %w", err)
}

// writeChanges writes records, and what they change of the accounts.
func writeChanges(tx *bbolt.Tx, batch map[store.Key]change) error {
	shards := tx.Bucket(bucketShards)
	changed := newAccounts()
	for key, c := range batch {
		k := EncodeShardKey(key)
		if old := shards.Get(k); old != nil {
			r, err := decodeRecord(old)
			if err != nil {
				return err
			}
			changed.add(key, r, -1)
		}
		if c.gone {
			if err := errors.Join(shards.Delete(k), unmarkOffered(tx, k)); err != nil {
				return err
			}
			continue
		}
		changed.add(key, c.Record, 1)
		if err := shards.Put(k, encodeRecord(c.Record)); err != nil {
			return err
		}
	}
	return writeAccounts(tx.Bucket(bucketAccounts), changed)
}

func writeAccounts(bucket *bbolt.Bucket, changed accounts) error {
	for of, u := range changed.devices {
		if u == (Usage{}) {
			continue
		}
		k, _ := encodeAccount(of, u)
		if old := bucket.Get(k); old != nil {
			_, before, err := decodeAccount(k, old)
			if err != nil {
				return err
			}
			u = u.plus(before)
		}
		if u == (Usage{}) {
			if err := bucket.Delete(k); err != nil {
				return err
			}
			continue
		}
		k, v := encodeAccount(of, u)
		if err := bucket.Put(k, v); err != nil {
			return err
		}
	}
	return nil
}

// Page returns up to limit shards in the order of their keys, behind after, for
// which pick says yes. The last page comes with the zero key; the first is behind it.
func (b *Book) Page(after store.Key, limit int, pick func(Record) bool) (keys []store.Key, next store.Key, err error) {
	return b.page(nil, after, limit, pick)
}

// PageOf is Page for the shards of one vault.
func (b *Book) PageOf(vault ident.CID, after store.Key, limit int, pick func(Record) bool) (keys []store.Key, next store.Key, err error) {
	return b.page(vault.Bytes(), after, limit, pick)
}

func (b *Book) page(prefix []byte, after store.Key, limit int, pick func(Record) bool) (keys []store.Key, next store.Key, err error) {
	if err := b.Flush(); err != nil {
		return nil, next, err
	}
	err = b.db.View(func(tx *bbolt.Tx) error {
		c := tx.Bucket(bucketShards).Cursor()
		k, v := c.Seek(prefix)
		if after.Vault.Defined() {
			from := EncodeShardKey(after)
			if k, v = c.Seek(from); bytes.Equal(k, from) {
				k, v = c.Next()
			}
		}
		for ; k != nil && bytes.HasPrefix(k, prefix); k, v = c.Next() {
			if len(keys) == limit {
				next = keys[limit-1]
				return nil
			}
			key, err := DecodeShardKey(k)
			if err != nil {
				return err
			}
			r, err := decodeRecord(v)
			if err != nil {
				return err
			}
			if pick(r) {
				keys = append(keys, key)
			}
		}
		return nil
	})
	return keys, next, err
}

// KeepCharter remembers, durably, by which charter a vault's shards came, so that
// its members can be asked later. From is the network that brings the vault, "" for one
// that the operator has listed.
func (b *Book) KeepCharter(vault ident.CID, charter ident.Signed, from string) error {
	return b.keepCharter(vault, charter, from, noteSource)
}

// KeepShownCharter is KeepCharter for a peer whose right to the vault is not known yet.
func (b *Book) KeepShownCharter(vault ident.CID, charter ident.Signed, from string) error {
	return b.keepCharter(vault, charter, from, noteBringer)
}

func (b *Book) keepCharter(vault ident.CID, charter ident.Signed, from string, note func(*bbolt.Tx, ident.CID, string) error) error {
	if b.hasCharter(vault) {
		return nil
	}
	p, err := wire.Encode(charter)
	if err != nil {
		return fmt.Errorf("keep rule set: %w", err)
	}
	err = b.db.Update(func(tx *bbolt.Tx) error {
		charters := tx.Bucket(bucketCharters)
		if charters.Get(vault.Bytes()) == nil {
			here := slots{most: b.MaxVaults, taken: charters.Stats().KeyN}
			here.own = brought(tx, from, func(vault []byte) bool { return charters.Get(vault) != nil })
			if err := here.room(from); err != nil {
				return fmt.Errorf("%w: %w", store.ErrFull, err)
			}
		}
		if from == "" {
			return charters.Put(vault.Bytes(), p)
		}
		return errors.Join(note(tx, vault, from), b.putWithinRoom(tx, bucketCharters, vault, vault.Bytes(), p))
	})
	if err != nil {
		return fmt.Errorf("keep rule set: %w", err)
	}
	return nil
}

func (b *Book) hasCharter(vault ident.CID) (known bool) {
	err := b.db.View(func(tx *bbolt.Tx) error {
		known = tx.Bucket(bucketCharters).Get(vault.Bytes()) != nil
		return nil
	})
	return known && err == nil
}

// DropCharters forgets the charters of vaults that have nothing here any more, and how
// far their releases were read. Who
// puts a shard reserves its place first, so that its charter is not dropped.
func (b *Book) DropCharters() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.inventories.forget(func(vault ident.CID) bool { return b.vaults[vault] == (Usage{}) })
	dropped := map[ident.CID]bool{}
	err := b.db.Update(func(tx *bbolt.Tx) error {
		charters := tx.Bucket(bucketCharters)
		var unused [][]byte
		err := charters.ForEach(func(k, _ []byte) error {
			vault, err := ident.CIDFromBytes(k)
			if err != nil || b.vaults[vault] == (Usage{}) && b.arrive[vault] == 0 {
				unused, dropped[vault] = append(unused, bytes.Clone(k)), true
			}
			return nil
		})
		for _, k := range unused {
			if err == nil {
				err = errors.Join(charters.Delete(k), dropPrefix(tx.Bucket(bucketChains), k), dropPrefix(tx.Bucket(bucketCursors), k), tx.Bucket(bucketOwners).Delete(k), tx.Bucket(bucketShown).Delete(k))
			}
		}
		return err
	})
	if err == nil {
		for vault := range dropped {
			b.lists.forget(vault)
		}
	}
	return err
}

func dropPrefix(bucket *bbolt.Bucket, prefix []byte) error {
	var keys [][]byte
	c := bucket.Cursor()
	for k, _ := c.Seek(prefix); k != nil && bytes.HasPrefix(k, prefix); k, _ = c.Next() {
		keys = append(keys, bytes.Clone(k))
	}
	for _, k := range keys {
		if err := bucket.Delete(k); err != nil {
			return err
		}
	}
	return nil
}

// Charter returns what KeepCharter kept.
func (b *Book) Charter(vault ident.CID) (charter ident.Signed, known bool, err error) {
	err = b.db.View(func(tx *bbolt.Tx) error {
		v := tx.Bucket(bucketCharters).Get(vault.Bytes())
		if v == nil {
			return nil
		}
		known = true
		return wire.Decode(bytes.Clone(v), &charter)
	})
	if err != nil {
		return ident.Signed{}, false, fmt.Errorf("read rule set of vault %v: %w", vault, err)
	}
	return charter, known, nil
}

// Broken returns why the database is no longer usable, or nil.
func (b *Book) Broken() error { return b.db.Failed() }

// Prune forgets unused charters, and undone releases and tombstones that are old enough, and dates the
// holds that are undated. It does nothing while the clock is in doubt.
func (b *Book) Prune() error {
	if b.Doubt() != nil {
		return nil
	}
	return errors.Join(b.dateHolds(), b.DropCharters(), b.pruneReleases(), b.pruneTombs(maxTombs))
}
