package book

import (
	"bytes"
	"maps"
	"slices"
	"sync"

	"go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// inventories are the digests of what the book says is on the shelf, of each vault,
// kept until something changes in a bucket. They are made anew after a start: reading
// a bucket of a vault takes as long as listing it.
type inventories struct {
	mu      sync.Mutex
	vaults  map[ident.CID]*[custody.Buckets]inventoryBucket
	changes uint64 // since the start
}

// inventoryBucket is one of them: what it comes to, and whether that is known.
type inventoryBucket struct {
	digest  [ident.HashSize]byte
	shards  int64
	bytes   int64
	known   bool
	changes uint64 // since the start, up to the last one here
}

// changed says that a shard has come or gone.
func (i *inventories) changed(key store.Key) {
	i.mu.Lock()
	defer i.mu.Unlock()
	t := &i.of(key.Vault)[key.Segment.Hash()[0]]
	i.changes++
	t.known, t.changes = false, i.changes
}

// of returns a vault's buckets, for a caller that holds the lock.
func (i *inventories) of(vault ident.CID) *[custody.Buckets]inventoryBucket {
	if i.vaults == nil {
		i.vaults = map[ident.CID]*[custody.Buckets]inventoryBucket{}
	}
	all := i.vaults[vault]
	if all == nil {
		all = new([custody.Buckets]inventoryBucket)
		for bucket := range all {
			all[bucket].changes = i.changes
		}
		i.vaults[vault] = all
	}
	return all
}

func (i *inventories) get(vault ident.CID, bucket int) inventoryBucket {
	i.mu.Lock()
	defer i.mu.Unlock()
	if all := i.vaults[vault]; all != nil {
		return all[bucket]
	}
	return inventoryBucket{changes: i.changes}
}

// keep remembers what a bucket comes to, unless something has changed since it was begun. Of a vault
// that has nothing here nothing is remembered: anybody can ask about any number of these.
func (i *inventories) keep(vault ident.CID, bucket int, t inventoryBucket) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if t.shards == 0 && i.vaults[vault] == nil {
		return
	}
	if now := &i.of(vault)[bucket]; now.changes == t.changes {
		*now = t
	}
}

// forget drops what is remembered of vaults that have nothing here any more.
func (i *inventories) forget(empty func(vault ident.CID) bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	maps.DeleteFunc(i.vaults, func(v ident.CID, _ *[custody.Buckets]inventoryBucket) bool { return empty(v) })
}

// tally counts and digests one bucket of a vault. T is what was remembered of it before the last flush.
func (b *Book) tally(vault ident.CID, bucket int, t inventoryBucket) (inventoryBucket, error) {
	if t.known {
		return t, nil
	}
	t = inventoryBucket{known: true, changes: t.changes}
	var rows []byte
	err := b.walk(vault, bucket, shardrpc.Ref{}, func(row []byte, r Record) bool {
		t.shards, t.bytes = t.shards+1, t.bytes+r.Size
		rows = append(rows, row...)
		return true
	})
	if err != nil {
		return t, err
	}
	t.digest = custody.SumBucket(rows)
	b.inventories.keep(vault, bucket, t)
	return t, nil
}

// Inventory is all that the book says is on the shelf of a vault.
func (b *Book) Inventory(vault ident.CID) (custody.Digests, error) {
	var d custody.Digests
	var before [custody.Buckets]inventoryBucket
	known := true
	for i := range before {
		before[i] = b.inventories.get(vault, i)
		known = known && before[i].known
	}
	if !known {
		_ = b.Flush() // walk also sees what stays unwritten
	}
	for i := range d.Buckets {
		t, err := b.tally(vault, i, before[i])
		if err != nil {
			return d, err
		}
		d.Buckets[i] = t.digest
		d.Shards, d.Bytes = d.Shards+t.shards, d.Bytes+t.bytes
	}
	return d, nil
}

// Walk goes through the shards of a bucket that are not in the trash, in order, behind
// one of them, until f says no. A row is the digest of the segment and the index.
func (b *Book) Walk(vault ident.CID, bucket int, after shardrpc.Ref, f func(row []byte, r Record) bool) error {
	_ = b.Flush() // walk also sees what stays unwritten
	return b.walk(vault, bucket, after, f)
}

// walk is Walk without a flush. It merges in the unwritten changes, so a disk that takes no writes still lists its shards.
func (b *Book) walk(vault ident.CID, bucket int, after shardrpc.Ref, f func(row []byte, r Record) bool) error {
	first := ident.NewCID(ident.DagCBOR, [ident.HashSize]byte{byte(bucket)}).Bytes()
	head := len(first) - ident.HashSize // of a CID, before its digest
	prefix := append(vault.Bytes(), first[:head+1]...)
	from := prefix
	if after != (shardrpc.Ref{}) {
		from = EncodeShardKey(store.Key{Vault: vault, Segment: after.Segment, Index: after.Index})
	}
	visit := func(r keyedChange) bool { return r.gone || r.Trashed || f(r.key[ident.CIDSize+head:], r.Record) }
	unwritten := b.unwritten(vault, bucket, from)
	return b.db.View(func(tx *bbolt.Tx) error {
		c := tx.Bucket(bucketShards).Cursor()
		k, v := c.Seek(from)
		if bytes.Equal(k, from) {
			k, v = c.Next()
		}
		for ; bytes.HasPrefix(k, prefix); k, v = c.Next() {
			isReplaced := false
			for ; len(unwritten) > 0 && bytes.Compare(unwritten[0].key, k) <= 0; unwritten = unwritten[1:] {
				if !visit(unwritten[0]) {
					return nil
				}
				isReplaced = bytes.Equal(unwritten[0].key, k)
			}
			r, err := decodeRecord(v)
			if err != nil {
				return err
			}
			if !isReplaced && !visit(keyedChange{k, change{Record: r}}) {
				return nil
			}
		}
		for _, r := range unwritten {
			if !visit(r) {
				break
			}
		}
		return nil
	})
}

// keyedChange is a change with the encoded key of its shard.
type keyedChange struct {
	key []byte
	change
}

// unwritten returns the changes in a bucket that the disk may lack, in order, behind an encoded key.
func (b *Book) unwritten(vault ident.CID, bucket int, after []byte) (all []keyedChange) {
	newest := map[store.Key]change{}
	b.mu.Lock()
	for _, changes := range []map[store.Key]change{b.writing, b.pending} {
		for key, c := range changes {
			if key.Vault == vault && int(key.Segment.Hash()[0]) == bucket {
				newest[key] = c
			}
		}
	}
	b.mu.Unlock()
	for key, c := range newest {
		if k := EncodeShardKey(key); bytes.Compare(k, after) > 0 {
			all = append(all, keyedChange{k, c})
		}
	}
	slices.SortFunc(all, func(x, y keyedChange) int { return bytes.Compare(x.key, y.key) })
	return all
}
