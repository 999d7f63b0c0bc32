package changes

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

// Kind says what a change does.
type Kind string

// The kinds of change.
const (
	Added    Kind = "added"
	Replaced Kind = "replaced"
	Deleted  Kind = "deleted"
	Metadata Kind = "metadata" // the tags, ACL or lock of the current version
	Versions Kind = "versions" // only older versions or delete markers
	Setting  Kind = "setting"
)

// Stamp says when a change was made, and by what. The zero value is unknown.
type Stamp struct {
	Time   time.Time
	Author table.Author
}

// Change is what has happened to one object or setting.
type Change struct {
	Key   string // of the object, or the name of the setting
	Kind  Kind
	Bytes int64 // of the current version afterwards, or of the one that was deleted
	Stamp
}

// Describe returns what the differences in a Subject's rows amount to.
func Describe(s bucket.Subject, rows ...tablestore.Difference) (Change, error) {
	if s.Setting {
		return Change{Key: s.Key, Kind: Setting}, nil
	}
	c, current := Change{Key: s.Key, Kind: Versions}, s.RowKey()
	i := slices.IndexFunc(rows, func(d tablestore.Difference) bool { return bytes.Equal(d.Key(), current) })
	if i < 0 {
		return c, nil
	}
	before, err := bucket.VersionIn(rows[i].Then)
	after, failure := bucket.VersionIn(rows[i].Now)
	switch {
	case err != nil || failure != nil:
		return c, cmp.Or(err, failure)
	case before == nil:
		c.Kind = Added
	case after == nil:
		c.Kind = Deleted
	case bytes.Equal(before.Identity(), after.Identity()) && sameChunks(before.Chunks, after.Chunks):
		c.Kind = Metadata
	default:
		c.Kind = Replaced
	}
	c.Bytes = cmp.Or(after, before).Size
	return c, nil
}

func sameChunks(a, b []table.Chunk) bool {
	return slices.EqualFunc(a, b, func(a, b table.Chunk) bool { return a.ID == b.ID })
}
