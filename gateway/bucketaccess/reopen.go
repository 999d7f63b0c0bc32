package bucketaccess

import (
	"slices"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

// Reopened returns the present row with the access of the past one, and changes nothing else. So it takes back
// what a Guard has left closed. An object whose content differs stays as it is.
func Reopened(d tablestore.Difference) (table.Row, error) {
	if bucket.SetsAccess(d.Key()) {
		return d.Then, nil
	}
	then, err := bucket.AccessIn(d.Then)
	if then == nil || d.Now.Key == nil {
		return d.Now, err
	}
	same, err := sameContent(d)
	if !same {
		return d.Now, err
	}
	row, err := bucket.WithAccess(d.Now, *then)
	row.Chunks = d.Then.Chunks // a rewind finds content by its place in the past
	return row, err
}

// sameContent is true for rows that hold no version.
func sameContent(d tablestore.Difference) (bool, error) {
	then, err := bucket.VersionIn(d.Then)
	if then == nil || err != nil {
		return err == nil, err
	}
	now, err := bucket.VersionIn(d.Now)
	if err != nil {
		return false, err
	}
	sameChunks := slices.EqualFunc(d.Then.Chunks, d.Now.Chunks, func(a, b table.Chunk) bool { return a.ID == b.ID })
	return sameChunks && then.Digest == now.Digest, nil
}
