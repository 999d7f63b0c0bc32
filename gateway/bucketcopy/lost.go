package bucketcopy

import (
	"context"
	"fmt"
	"slices"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/datakind"
)

// This file holds the rule of what the destination gets for content that cannot be read.

// Loss is a version or an IPFS root that was not copied, because its content cannot be read.
type Loss struct {
	Bucket, Key string // the key of a root is its CID
	Version     bucket.VersionID
	Locked      bool
	Err         error
	State       ident.CID // the held state that has it; undefined for the present
}

// Kind returns the kind of data that is lost.
func (l Loss) Kind() datakind.Kind {
	switch {
	case l.Bucket == roots.Bucket:
		return datakind.IPFSRoots
	case l.Locked:
		return datakind.LockedVersions
	}
	return datakind.BucketObjects
}

// Name returns what messages call the item.
func (l Loss) Name() string {
	if l.State.Defined() {
		return fmt.Sprintf("%s in the held state %.8s", l.item(), l.State.Hex())
	}
	return l.item()
}

func (l Loss) item() string {
	switch {
	case l.Bucket == roots.Bucket:
		return l.Key
	case l.Version == bucket.Null:
		return l.Bucket + "/" + l.Key
	}
	return l.Bucket + "/" + l.Key + " (version " + string(l.Version) + ")"
}

// sendSpares takes content from the holds of locked versions. It may outlast the bucket's own, which compaction has moved.
func (m *mirror) sendSpares(ctx context.Context, t *transfer, chunks []table.Chunk) error {
	wanted := map[seal.ChunkID]bool{}
	for _, c := range chunks {
		wanted[c.ID] = true
	}
	for v, err := range m.source.Locked.Versions(ctx, m.Name) {
		if err == nil {
			spare := slices.DeleteFunc(slices.Clone(v.Spare), func(c table.Chunk) bool { return !wanted[c.ID] })
			_, err = t.send(ctx, m.source.Locked, spare) // what cannot be read here either is named as lost
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// account counts a change that a step has ended with, and names a version that it has lost.
func (m *mirror) account(ctx context.Context, c change) error {
	if c.gone || c.stopgap {
		return nil
	}
	o, err := bucket.VersionIn(c.Row)
	if err != nil {
		return err
	}
	if c.lost == nil {
		if o != nil {
			m.Written++
		}
		return nil
	}
	if m.lacking++; o == nil {
		if upload := bucket.PartOf(c.Row); upload != "" {
			m.incomplete[upload] = c.lost
		}
		return nil
	}
	m.Lost++
	m.lost(Loss{Bucket: o.Bucket, Key: o.Key, Version: o.Version(), Locked: !(bucket.Lock{}).Covers(o.Lock, m.source.Now), Err: c.lost})
	return m.hide(ctx, o)
}

// hide keeps an older version from being served in the place of a lost object.
//
// SPEC: In a bucket with versioning, a current object that is lost becomes a delete marker with its version ID.
func (m *mirror) hide(ctx context.Context, o *bucket.Object) error {
	b, err := bucket.Open(tablestore.Paged(ctx, m.from), m.Name)
	if err != nil || !o.Current() || b.Versioning == bucket.Unversioned {
		return err
	}
	current, _ := o.RowKeys()
	m.step.add(change{Row: table.Row{Key: current}, gone: true})
	return m.add(ctx, change{Row: o.AsMarker(), stopgap: true})
}
