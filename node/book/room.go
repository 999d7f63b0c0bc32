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
// SPEC: Of an unlisted vault a holder keeps 64 MiB of successions. Above 1 MiB of these, or of releases, the disk
// must keep 48 MiB free, and the shard records must fit into the node's capacity

const (
	leastKept = 1 << 20  // so that a full disk keeps no release from freeing it
	maxChain  = 64 << 20 // a chain is read into memory whole
)

// Room bounds what is kept of unlisted vaults. The zero value bounds nothing.
type Room struct {
	Listed   func(vault ident.CID) bool
	Free     func() int64 // bytes of the disk that the book may take
	Capacity func() int64 // of the book as a whole
}

// putWithinRoom stores a vault's succession or release if there is room. What does not grow needs none.
func (b *Book) putWithinRoom(tx *bbolt.Tx, name []byte, vault ident.CID, key, value []byte) error {
	bucket, r := tx.Bucket(name), b.Room
	size := int64(len(value) - len(bucket.Get(key)))
	if r.Listed == nil || size <= 0 || r.Listed(vault) {
		return bucket.Put(key, value)
	}
	var most int64
	switch {
	case size > min(r.Free(), r.Capacity()-tx.Size()):
		most = leastKept
	case bytes.Equal(name, bucketChains):
		most = maxChain
	default:
		return bucket.Put(key, value)
	}
	c, prefix := bucket.Cursor(), vault.Bytes()
	for k, v := c.Seek(prefix); bytes.HasPrefix(k, prefix) && size <= most; k, v = c.Next() {
		size += int64(len(k) + len(v))
	}
	if size > most {
		return fmt.Errorf("%w: the vault's records would take over %d MiB; the operator can list it: holdfast node allow", store.ErrFull, most>>20)
	}
	return bucket.Put(key, value)
}
