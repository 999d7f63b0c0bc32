package bucketcopy

import (
	"slices"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/table"
)

// Choice says what stays behind. The zero value copies everything.
type Choice struct {
	Skip  []string // buckets that are not copied
	Leave []string // BUCKET or BUCKET/PREFIX, whose versions are copied without their locks
	// OnlyAdd refuses a bucket in which the copy would remove, overwrite or unlock anything. It copies no quotas.
	OnlyAdd bool
}

// Covers reports whether BUCKET or BUCKET/PREFIX names an object.
func Covers(name string, o *bucket.Object) bool {
	b, prefix, _ := strings.Cut(name, "/")
	return b == o.Bucket && strings.HasPrefix(o.Key, prefix)
}

// Leaves reports whether a version's lock stays behind.
func (c Choice) Leaves(o *bucket.Object) bool {
	return slices.Contains(c.Skip, o.Bucket) || slices.ContainsFunc(c.Leave, func(name string) bool { return Covers(name, o) })
}

// rowFor returns what the destination gets for a row of the source.
func (c Choice) rowFor(row table.Row) table.Row {
	if len(c.Leave) == 0 {
		return row
	}
	o, err := bucket.VersionIn(row)
	if err != nil || o == nil || o.Lock == (bucket.Lock{}) || !c.Leaves(o) { // the copy reports a row that cannot be read
		return row
	}
	return o.WithoutLock()
}
