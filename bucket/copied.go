package bucket

import (
	"bytes"

	"holdfast/bucket/table"
)

// This file is for callers that copy a bucket's rows into another table.

// PartOf returns the upload whose part a row holds, or "" if it holds anything else.
func PartOf(row table.Row) UploadID {
	name, rest, _ := bytes.Cut(row.Key, []byte{0})
	if !bytes.HasPrefix(name, []byte(allBuckets)) || len(rest) != 1+uploadIDSize+2 || rest[0] != partRow {
		return ""
	}
	return UploadID(rest[1 : 1+uploadIDSize])
}

// RowKeys returns the keys that the version's row has while it is the current object, and at any other time.
func (o *Object) RowKeys() (current, older []byte) {
	b := &Bucket{Name: o.Bucket}
	return b.key(currentRow, o.Key), b.historyKey(o.Key, o.sequence)
}

// WithoutLock returns the row of a version from VersionIn without its retention and its legal hold.
func (o *Object) WithoutLock() table.Row {
	free := *o
	free.Lock = Lock{}
	return table.Row{Key: (&Bucket{Name: o.Bucket}).place(o), Value: free.encode(), Chunks: o.Chunks}
}

// AsMarker returns the row of a delete marker that stands in the place of the latest version of a key.
func (o *Object) AsMarker() table.Row {
	marker := Object{Key: o.Key, Marker: true, Modified: o.Modified, sequence: o.sequence}
	marker.ACL.Owner = o.ACL.Owner
	return table.Row{Key: (&Bucket{Name: o.Bucket}).place(&marker), Value: marker.encode()}
}
