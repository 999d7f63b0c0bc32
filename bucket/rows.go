package bucket

import (
	"encoding/binary"
	"time"

	"holdfast/bucket/table"
)

// This file is for callers that handle a bucket's rows one by one, as a rewind does.

// VersionIn returns the version that a row holds, or nil if it holds anything else.
func VersionIn(row table.Row) (*Object, error) {
	name, kind, _ := splitKey(row.Key)
	switch b := (&Bucket{Name: name}); kind {
	case currentRow:
		return b.decodeCurrent(row)
	case historyRow:
		return b.decodeHistory(row)
	}
	return nil, nil
}

// Current reports whether a request without a version ID gets this version's content.
func (o *Object) Current() bool { return o.current() }

// AsCurrent returns the row that a version from VersionIn would have as the latest one of its key.
func (o *Object) AsCurrent() table.Row {
	latest := *o
	latest.Replaced = time.Time{}
	return table.Row{Key: (&Bucket{Name: o.Bucket}).place(&latest), Value: latest.encode(), Chunks: o.Chunks}
}

// Follows reports whether a version is newer than another one of its key.
func (o *Object) Follows(other *Object) bool { return o.sequence > other.sequence }

// Identity returns at most 2,200 bytes that name this version wherever its row is, and no other version.
func (o *Object) Identity() []byte {
	key := (&Bucket{Name: o.Bucket}).historyKey(o.Key, o.sequence)
	return binary.BigEndian.AppendUint64(key, uint64(o.Modified.UnixMilli()))
}

// Covers reports whether a lock protects in every way in which another does now.
func (l Lock) Covers(other Lock, now time.Time) bool {
	return (other.Hold != HoldOn || l.Hold == HoldOn) && (!other.Retains(now) || l.Mode >= other.Mode && !l.Until.Before(other.Until))
}
