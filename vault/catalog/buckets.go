package catalog

import (
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/vault/replica/history"
)

// ErrOnlyBuckets says that a vault without snapshots is not empty.
var ErrOnlyBuckets = errors.New("the vault holds only buckets")

// Title is what messages call a snapshot, or the bucket that it stands for.
func (s Snapshot) Title() string {
	if s.Bucket != "" {
		return "bucket " + s.Bucket
	}
	return fmt.Sprintf("snapshot %.8s", s.ID())
}

// Chooses reports whether the filter asks for certain devices, hosts, paths or tags. No bucket has any.
func (f Filter) Chooses() bool { return len(f.Devices) > 0 || f.looksInside() }

// HasBuckets reports whether the vault has a bucket commit that is not deleted.
func (cat *Catalog) HasBuckets() bool { return cat.has(history.Link.IsBucketCommit) }

// HasSnapshots reports the same of snapshots.
func (cat *Catalog) HasSnapshots() bool { return cat.has(history.Link.IsSnapshot) }

func (cat *Catalog) has(kind func(history.Link) bool) bool {
	return slices.ContainsFunc(cat.DeviceLanes(), func(lane ident.PublicKey) bool {
		return slices.ContainsFunc(cat.History.Lanes[lane], func(l history.Link) bool { return kind(l) && !cat.Releases.IsForgotten(l.CID) })
	})
}

// OnlyBuckets reports whether the vault has buckets, and no snapshot.
func (cat *Catalog) OnlyBuckets() bool { return !cat.HasSnapshots() && cat.HasBuckets() }
