package book

import (
	"encoding/binary"
	"fmt"

	"go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/store"
)

// keepMoved writes down what a new holder has to prove of a shard that goes to the trash.
func (b *Book) keepMoved(h HeldShard) error {
	value := binary.BigEndian.AppendUint64(h.Shard.Bytes(), uint64(h.Size))
	err := b.db.Update(func(tx *bbolt.Tx) error {
		return b.putWithinRoom(tx, bucketMoved, h.Key.Vault, EncodeShardKey(h.Key), value)
	})
	if err != nil {
		return fmt.Errorf("note moved shard %v: %w", h.Key, err)
	}
	return nil
}

// Moved returns what TrashMoved recorded for a shard, without its Record.
func (b *Book) Moved(key store.Key) (h HeldShard, known bool) {
	_ = b.db.View(func(tx *bbolt.Tx) error {
		v := tx.Bucket(bucketMoved).Get(EncodeShardKey(key))
		if len(v) != ident.CIDSize+8 {
			return nil
		}
		shard, err := ident.CIDFromBytes(v[:ident.CIDSize])
		h, known = HeldShard{Key: key, Shard: shard, Size: int64(binary.BigEndian.Uint64(v[ident.CIDSize:]))}, err == nil
		return nil
	})
	return h, known
}

// ForgetMoved removes what TrashMoved recorded for a shard.
func (b *Book) ForgetMoved(key store.Key) error {
	return b.db.Update(func(tx *bbolt.Tx) error { return tx.Bucket(bucketMoved).Delete(EncodeShardKey(key)) })
}

// HeldShard is one that is here, as it was when the proof was asked for.
type HeldShard struct {
	Key    store.Key
	Record Record
	Shard  ident.CID
	Size   int64
}

// TrashMoved calls discard, and marks the shard as one in the trash if that succeeds, unless
// anything has happened to it since it was looked at: it has arrived anew, or was promised.
// What is to be proved before it is erased is written down first.
func (b *Book) TrashMoved(h HeldShard, discard func() error) (gone bool, err error) {
	b.letting.Lock()
	defer b.letting.Unlock()
	r, known, err := b.leaving(h.Key)
	if err != nil || !known || r != h.Record || r.Trashed {
		return false, err
	}
	if err := b.keepMoved(h); err != nil {
		return false, err
	}
	if err := discard(); err != nil {
		return false, err
	}
	return true, b.SetTrashed(h.Key, r.Size, true)
}
