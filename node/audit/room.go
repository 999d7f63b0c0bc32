package audit

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/store"
)

// This file holds the rule of how much the board takes of a nearly full disk. A stranger can have any
// number of shards placed with his own nodes while there is room, and deny them all once there is none.
//
// SPEC: Below 48 MiB, the unlisted vaults of one subnet get 4,096 findings and as many proofs of failed
// holders at a time, and records of their new holders stay in memory

// leastRows is how many rows of one kind a network gets however full the disk is. Repair frees them again.
const leastRows = 4096

// Room bounds what is written for unlisted vaults. The zero value bounds nothing.
type Room struct {
	Scarce  func(vault ident.CID) bool                 // no room is left for it; the zero vault is unlisted
	Sharing func(vault ident.CID) ([]ident.CID, error) // the unlisted vaults of its network, with itself
	Barred  func(vault ident.CID) bool                 // it is scarce, and gets no rows at all; may be nil
}

func (r Room) scarce(vault ident.CID) bool { return r.Scarce != nil && r.Scarce(vault) }

// addRows is rows for an f that may add a row to one of some buckets. It leaves out the new shards for
// which there is no room, and then returns store.ErrFull.
func (b *Board) addRows(at place, shards []custody.Shard, buckets [][]byte, f func(tx *bbolt.Tx, key []byte) (int64, error)) (sum int64, err error) {
	var full error
	for part := range slices.Chunk(shards, boardPage) {
		left, err := b.rowsLeft(at.vault, buckets)
		if err != nil {
			return sum, err
		}
		some, err := b.rows(at, part, func(tx *bbolt.Tx, key []byte) (int64, error) {
			if !slices.ContainsFunc(buckets, func(name []byte) bool { return tx.Bucket(name).Get(key) != nil }) {
				if left--; left < 0 {
					return 0, nil
				}
			}
			return f(tx, key)
		})
		if sum += some; err != nil {
			return sum, err
		}
		if left < 0 {
			full = fmt.Errorf("%w: the disk is too full for more audit results of vault %v; the operator can list it: holdfast node allow", store.ErrFull, at.vault)
		}
	}
	return sum, full
}

// rowsLeft returns how many new rows one transaction may add to some buckets.
func (b *Board) rowsLeft(vault ident.CID, buckets [][]byte) (int, error) {
	if !b.Room.scarce(vault) {
		return boardPage, nil
	}
	if b.Room.Barred != nil && b.Room.Barred(vault) {
		return 0, nil
	}
	vaults, err := b.Room.Sharing(vault)
	left := leastRows
	err = errors.Join(err, b.db.View(func(tx *bbolt.Tx) error {
		for _, name := range buckets {
			c := tx.Bucket(name).Cursor()
			for _, id := range vaults {
				prefix := id.Bytes()
				for k, _ := c.Seek(prefix); left > 0 && bytes.HasPrefix(k, prefix); k, _ = c.Next() {
					left--
				}
			}
		}
		return nil
	}))
	return left, err
}

// withinRoom returns the changed records that are written: without room, no new ones. Every round
// changes those again. The caller holds the lock.
func (b *Board) withinRoom(tx *bbolt.Tx) (places []place) {
	scarce, holding := map[ident.CID]bool{}, map[ident.PublicKey]bool{}
	for at := range b.changed {
		if _, asked := scarce[at.vault]; !asked {
			scarce[at.vault] = b.Room.scarce(at.vault)
		}
		if at.vault.Defined() && (!scarce[at.vault] || tx.Bucket(bucketHolders).Get(at.key()) != nil) {
			places, holding[at.node] = append(places, at), true
		}
	}
	for at := range b.changed {
		if !at.vault.Defined() && (!scarce[at.vault] || holding[at.node] || tx.Bucket(bucketNodes).Get(at.node.Bytes()) != nil) {
			places = append(places, at)
		}
	}
	return places
}
