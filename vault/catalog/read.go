package catalog

import (
	"context"
	"fmt"
	"sync"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/content"
	"holdfast/vault/object"
)

// View is one snapshot opened for reading. The caller closes it.
type View struct {
	*content.Stored
	Snapshot Snapshot
}

// SnapshotsOf tells a restorer.Restorer which backup a tree is of, so that it deletes nothing that was left out.
func (v View) SnapshotsOf(root seal.ChunkID) []snapshot.Snapshot {
	if root != v.Snapshot.Info.Root {
		return nil
	}
	return []snapshot.Snapshot{v.Snapshot.Info}
}

// ReplicaLock returns what another user of the replica must hold while a View is read.
func (cat *Catalog) ReplicaLock() sync.Locker { return cat.content.ReplicaLock() }

// Read opens a snapshot. Count is for progress bars; it may be nil.
func (cat *Catalog) Read(ctx context.Context, snap Snapshot, count *object.Counters) (*View, error) {
	if err := cat.CheckRead(); err != nil {
		return nil, err
	}
	if !snap.Open {
		return nil, fmt.Errorf("snapshot %.8s of device %s cannot be opened: %w", snap.ID(), snap.Device, snap.Closed)
	}
	chunks, err := cat.content.Open(ctx, snap.Link, count)
	if err != nil {
		return nil, fmt.Errorf("open snapshot %.8s: %w", snap.ID(), err)
	}
	return &View{chunks, snap}, nil
}
