package shardserver

import (
	"context"

	"holdfast/node/policy"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
	"holdfast/store/diskshare"
	"holdfast/store/logs"
)

// This file holds which room a shard may take on a disk that the seats of a store share, and of the room that
// a closed network keeps.

// purposeOfPut lets the metadata of a bucket commit in as far as the logs that it covers.
func (s *session) purposeOfPut(p *volume.Stores, nonce shardrpc.Nonce, size int64) diskshare.Purpose {
	if s.steward() {
		return diskshare.Repair
	}
	mayCommit := s.grant().Rights.CanWriteBuckets() && size <= commitRoom
	if mayCommit && (logs.IsCommitNonce(nonce) || p.AwaitsCommit(s.vault)) {
		return diskshare.Close
	}
	return diskshare.Backup
}

// purposeOfClose gives the room that was reserved for a log only to its first shard.
func purposeOfClose(first bool) diskshare.Purpose {
	if first {
		return diskshare.Close
	}
	return diskshare.Append
}

// mayFree reports whether the peer's writes can count as freeing space.
//
// SPEC: Only a device with the right `gateway` or `full` frees space.
func (s *session) mayFree() bool { return !s.steward() && s.grant().Rights.CanWriteBuckets() }

// write describes new bytes to the policy.
func (s *session) write(ctx context.Context, size int64, purpose diskshare.Purpose) policy.Write {
	if s.steward() {
		return policy.Write{Steward: s.peer, Use: policy.Repair, Size: size}
	}
	frees := logs.IsFreeing(ctx) || purpose == diskshare.Close
	if frees && s.mayFree() {
		return policy.Write{Use: policy.Freeing, Size: size}
	}
	return policy.Write{Use: policy.NewData, Size: size}
}
