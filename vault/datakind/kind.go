package datakind

import "strconv"

// Kind is a kind of data in a vault. Its value is its name in JSON.
type Kind string

// The kinds.
const (
	Snapshots      Kind = "snapshots"
	Objects        Kind = "objects"        // from put, or from the library
	BucketObjects  Kind = "bucket_objects" // each version counts, and a delete marker does not
	LockedVersions Kind = "locked_versions"
	IPFSRoots      Kind = "ipfs_roots" // pinned or published
)

// All returns every kind, in the order in which messages name them.
func All() []Kind { return []Kind{Snapshots, Objects, BucketObjects, LockedVersions, IPFSRoots} }

// InBuckets returns the kinds that are stored in the table of the buckets, or in its holds.
func InBuckets() []Kind { return []Kind{BucketObjects, LockedVersions, IPFSRoots} }

func (k Kind) nouns() (one, many string) {
	switch k {
	case Snapshots:
		return "snapshot", "snapshots"
	case Objects:
		return "object from put", "objects from put"
	case BucketObjects:
		return "bucket object", "bucket objects"
	case LockedVersions:
		return "locked version", "locked versions"
	case IPFSRoots:
		return "IPFS root", "IPFS roots"
	}
	return string(k), string(k)
}

// Singular returns what messages call one item, such as "locked version".
func (k Kind) Singular() string { one, _ := k.nouns(); return one }

// Plural returns what messages call several items.
func (k Kind) Plural() string { _, many := k.nouns(); return many }

// Count returns a number with its noun, such as "3 locked versions".
func (k Kind) Count(n int64) string {
	if n == 1 {
		return "1 " + k.Singular()
	}
	return strconv.FormatInt(n, 10) + " " + k.Plural()
}
