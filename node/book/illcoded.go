package book

import (
	"bytes"
	"fmt"

	"go.etcd.io/bbolt"

	"holdfast/internal/ident"
)

// AddIllCoded remembers durably that a segment is ill-coded, and whose lane brought it.
func (b *Book) AddIllCoded(vault, segment ident.CID, lane ident.PublicKey) error {
	err := b.db.Update(func(tx *bbolt.Tx) error {
		return b.putWithinRoom(tx, bucketIllCoded, vault, pairKey(vault, segment.Bytes()), lane.Bytes())
	})
	if err != nil {
		return fmt.Errorf("remember segment %v: %w", segment, err)
	}
	return nil
}

// IllCoded returns the segments of a vault that are ill-coded.
func (b *Book) IllCoded(vault ident.CID) (map[ident.CID]bool, error) {
	lanes, err := b.IllCodedBy(vault)
	all := make(map[ident.CID]bool, len(lanes))
	for s := range lanes {
		all[s] = true
	}
	return all, err
}

// IllCodedBy returns them with the lanes that brought them.
func (b *Book) IllCodedBy(vault ident.CID) (map[ident.CID]ident.PublicKey, error) {
	all := map[ident.CID]ident.PublicKey{}
	prefix := vault.Bytes()
	err := b.db.View(func(tx *bbolt.Tx) error {
		c := tx.Bucket(bucketIllCoded).Cursor()
		for k, v := c.Seek(prefix); k != nil && bytes.HasPrefix(k, prefix); k, v = c.Next() {
			segment, err := ident.CIDFromBytes(k[len(prefix):])
			if err != nil {
				return ErrDamaged
			}
			lane, err := ident.PublicKeyFromBytes(v)
			if err != nil {
				return ErrDamaged
			}
			all[segment] = lane
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read incorrectly encoded segments: %w", err)
	}
	return all, nil
}
