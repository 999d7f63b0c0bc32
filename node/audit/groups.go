package audit

import (
	"encoding/binary"
	"slices"

	"go.etcd.io/bbolt"

	"holdfast/ledger/custody"
)

// This file holds the rule of which proof clears a finding. A holder could otherwise drop a few
// groups of every shard, and answer each failed challenge with the proof of another group.
//
// SPEC: The group that failed is asked for again, and only its proof clears the finding

// failedGroup returns the first group that failed of a shard that is missing or in doubt.
func (b *Board) failedGroup(at place, s custody.Shard) (group int64, known bool) {
	_ = b.db.View(func(tx *bbolt.Tx) error {
		if p := tx.Bucket(bucketGroups).Get(append(at.key(), shardKey(s)...)); len(p) == 8 {
			group, known = int64(binary.BigEndian.Uint64(p)), true
		}
		return nil
	})
	return group, known
}

// cleared returns the shards of which these proofs leave no failed group open.
func (b *Board) cleared(at place, proofs []pick) (shards []custody.Shard) {
	for _, p := range proofs {
		if group, known := b.failedGroup(at, p.Shard); !known || group == p.group {
			shards = append(shards, p.Shard)
		}
	}
	return shards
}

// noteGroups records the failed groups of shards that are missing or in doubt and have none yet.
// forgetRow removes them with the finding.
func (b *Board) noteGroups(at place, failed []pick) error {
	failed = slices.DeleteFunc(slices.Clone(failed), func(p pick) bool {
		_, known := b.failedGroup(at, p.Shard)
		return known || len(b.entered(at, []custody.Shard{p.Shard})) == 0
	})
	if len(failed) == 0 {
		return nil
	}
	return b.update(func(tx *bbolt.Tx) error {
		for _, p := range slices.Backward(failed) {
			if err := tx.Bucket(bucketGroups).Put(append(at.key(), shardKey(p.Shard)...), binary.BigEndian.AppendUint64(nil, uint64(p.group))); err != nil {
				return err
			}
		}
		return nil
	})
}
