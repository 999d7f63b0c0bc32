package book

import (
	"fmt"

	"go.etcd.io/bbolt"

	"holdfast/store"
)

// bucketOffered has the keys of the shards that a partial drain has offered. It is made when it is first needed.
const bucketOffered = "offered"

// MarkOffered notes that this node has chosen to hand shards over. A mark lasts as long as the shard's record.
func (b *Book) MarkOffered(keys []store.Key) error {
	err := b.db.Update(func(tx *bbolt.Tx) error {
		marks, err := tx.CreateBucketIfNotExists([]byte(bucketOffered))
		if err != nil {
			return err
		}
		for _, key := range keys {
			if err := marks.Put(EncodeShardKey(key), []byte{1}); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("note offered shards: %w", err)
	}
	return nil
}

// WasOffered reports whether a shard has the mark of MarkOffered. One that cannot be read counts as absent.
func (b *Book) WasOffered(key store.Key) (was bool) {
	_ = b.db.View(func(tx *bbolt.Tx) error {
		marks := tx.Bucket([]byte(bucketOffered))
		was = marks != nil && marks.Get(EncodeShardKey(key)) != nil
		return nil
	})
	return was
}

func unmarkOffered(tx *bbolt.Tx, encodedKey []byte) error {
	if marks := tx.Bucket([]byte(bucketOffered)); marks != nil {
		return marks.Delete(encodedKey)
	}
	return nil
}
