package audit

import (
	"encoding/binary"
	"maps"
	"slices"

	"go.etcd.io/bbolt"

	"holdfast/ledger/custody"
)

// This file holds the rule of which proofs clear a finding. A holder could otherwise drop a few
// groups of every shard, and answer each failed challenge with the proof of another group, or of
// one that it has failed on purpose.
//
// SPEC: The groups that failed are asked for again, and only their proofs clear the finding

// groupBytes is the size of one group's number in the file.
const groupBytes = 8

// failedGroups returns the groups of a shard that have failed and were not proved since, the oldest first.
func (b *Board) failedGroups(at place, s custody.Shard) (groups []int64) {
	_ = b.db.View(func(tx *bbolt.Tx) error {
		for p := tx.Bucket(bucketGroups).Get(append(at.key(), shardKey(s)...)); len(p) >= groupBytes; p = p[groupBytes:] {
			groups = append(groups, int64(binary.BigEndian.Uint64(p)))
		}
		return nil
	})
	return groups
}

// stillOpen returns the other failed groups of shards whose oldest one is among these proofs.
func (b *Board) stillOpen(at place, proofs []pick) (open []pick) {
	proved := groupsByShard(proofs)
	for _, s := range slices.SortedFunc(maps.Keys(proved), compareShards) {
		groups := b.failedGroups(at, s)
		if len(groups) == 0 || !slices.Contains(proved[s], groups[0]) {
			continue
		}
		for _, group := range except(groups, proved[s]) {
			open = append(open, pick{Shard: s, group: group})
		}
	}
	return open
}

// noteProofs takes proved groups off the record, and ends the findings of shards that have no failed one left.
func (b *Board) noteProofs(at place, proofs []pick) error {
	var cleared []custody.Shard
	left := map[custody.Shard][]int64{}
	for s, proved := range groupsByShard(proofs) {
		before := b.failedGroups(at, s)
		if open := except(before, proved); len(open) == 0 {
			cleared = append(cleared, s)
		} else if len(open) < len(before) {
			left[s] = open
		}
	}
	if err := b.putGroups(at, left); err != nil {
		return err
	}
	return b.Found(at.vault, at.node, cleared...)
}

// noteGroups records the failed groups of shards that are missing or in doubt. forgetRow removes them
// with the finding.
func (b *Board) noteGroups(at place, picks []pick) error {
	failed := map[custody.Shard][]int64{}
	for s, groups := range groupsByShard(picks) {
		before := b.failedGroups(at, s)
		if more := except(groups, before); len(more) > 0 && len(b.entered(at, []custody.Shard{s})) > 0 {
			failed[s] = append(before, more...)
		}
	}
	return b.putGroups(at, failed)
}

// putGroups replaces the failed groups of shards.
func (b *Board) putGroups(at place, failed map[custody.Shard][]int64) error {
	if len(failed) == 0 {
		return nil
	}
	return b.update(func(tx *bbolt.Tx) error {
		for s, groups := range failed {
			var p []byte
			for _, group := range groups {
				p = binary.BigEndian.AppendUint64(p, uint64(group))
			}
			if err := tx.Bucket(bucketGroups).Put(append(at.key(), shardKey(s)...), p); err != nil {
				return err
			}
		}
		return nil
	})
}

// groupsByShard returns the groups of some picks, each once.
func groupsByShard(picks []pick) map[custody.Shard][]int64 {
	all := map[custody.Shard][]int64{}
	for _, p := range picks {
		if !slices.Contains(all[p.Shard], p.group) {
			all[p.Shard] = append(all[p.Shard], p.group)
		}
	}
	return all
}

// except returns the groups that are not among others.
func except(groups, others []int64) []int64 {
	return slices.DeleteFunc(slices.Clone(groups), func(group int64) bool { return slices.Contains(others, group) })
}
