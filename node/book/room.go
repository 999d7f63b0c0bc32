package book

import (
	"bytes"
	"fmt"

	"go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/store"
)

// This file holds the rule of how much a holder keeps of what a vault's members certify. No quota counts
// it, and a stranger has all keys of a vault that he has invented.
//
// SPEC: Of an unlisted vault a holder keeps 64 MiB of successions. Above 1 MiB per subnet of these, of first
// charters, of releases, of device lists or of any other kind but shards and tombstones, the disk must keep 48 MiB free,
// and the shard records must fit into the node's capacity

const (
	leastKept = 1 << 20 // so that a full disk keeps no release from freeing it
	smallLane = 4 << 10 // kept beyond the network's part: a stolen device may be in its owner's network
)

// MaxChain is the bytes of an unlisted vault's successions. A chain is read into memory whole.
const MaxChain = 64 << 20

// Room bounds what is kept of unlisted vaults. The zero value bounds nothing.
type Room struct {
	Listed   func(vault ident.CID) bool
	Free     func() int64 // bytes of the disk that the book may take
	Capacity func() int64 // of the book as a whole

	Barred func(vault ident.CID) bool // it gets only essential records; may be nil
}

// putWithinRoom stores a record of a vault if there is room. What does not grow needs none.
func (b *Book) putWithinRoom(tx *bbolt.Tx, name []byte, vault ident.CID, key, value []byte) error {
	bucket, r := tx.Bucket(name), b.Room
	size := int64(len(value) - len(bucket.Get(key)))
	if r.Listed == nil || size <= 0 || r.Listed(vault) {
		return bucket.Put(key, value)
	}
	if r.barred(vault) && !essential(name) {
		return fmt.Errorf("%w: the rest of the disk is for listed vaults; the operator can list this one: holdfast node allow", store.ErrFull)
	}
	if bytes.Equal(name, bucketChains) && size+bytesOf(bucket, vault.Bytes(), MaxChain) > MaxChain {
		return noRoom("the vault's", MaxChain)
	}
	if size > min(r.Free(), r.Capacity()-tx.Size()) && size+b.bytesOfNetwork(tx, bucket, vault) > leastKept {
		return noRoom("its network's", leastKept)
	}
	return bucket.Put(key, value)
}

func (r Room) barred(vault ident.CID) bool { return r.Barred != nil && r.Barred(vault) }

// essential reports whether revocations need the records of a bucket, or shards need them to leave.
func essential(name []byte) bool {
	return bytes.Equal(name, bucketOwners) || bytes.Equal(name, bucketReleases) || bytes.Equal(name, bucketCursors) || bytes.Equal(name, bucketMoved)
}

func noRoom(whose string, most int64) error {
	return fmt.Errorf("%w: %s records would take over %d MiB; the operator can list it: holdfast node allow", store.ErrFull, whose, most>>20)
}

// bytesOfNetwork counts, up to leastKept, what a bucket has of a vault and the other unlisted ones that its
// network pays for: see PaidBy.
func (b *Book) bytesOfNetwork(tx *bbolt.Tx, bucket *bbolt.Bucket, vault ident.CID) int64 {
	from, users, own := groupOf(tx, vault), tx.Bucket(bucketUsers), vault.Bytes()
	size := bytesOf(bucket, own, leastKept)
	c := tx.Bucket(bucketSources).Cursor()
	for key, source := c.First(); key != nil && size <= leastKept; key, source = c.Next() {
		if string(source) != from && string(users.Get(key)) != from || bytes.Equal(key, own) {
			continue
		}
		if other, err := ident.CIDFromBytes(key); err == nil && !b.Room.Listed(other) {
			size += bytesOf(bucket, key, leastKept)
		}
	}
	return size
}

// bytesOf counts a vault's records in a bucket, until they are more than most.
func bytesOf(bucket *bbolt.Bucket, vault []byte, most int64) (size int64) {
	c := bucket.Cursor()
	for k, v := c.Seek(vault); bytes.HasPrefix(k, vault) && size <= most; k, v = c.Next() {
		size += int64(len(k) + len(v))
	}
	return size
}
