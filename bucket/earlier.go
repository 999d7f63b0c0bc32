package bucket

import (
	"crypto/md5"
	"time"

	"holdfast/bucket/table"
)

// This file makes the rows that put earlier versions and settings among later ones.

// PartKeys returns the keys of the rows that hold a version's content, if that is in parts.
func (o *Object) PartKeys() (all [][]byte) {
	for x := range o.Extents() {
		all = append(all, (&Bucket{Name: o.Bucket}).partKey(o.upload, x.Number))
	}
	return all
}

// UploadKey returns the key that the version's upload had while it was unfinished.
func (o *Object) UploadKey() []byte { return (&Bucket{Name: o.Bucket}).uploadKey(o.Key, o.upload) }

// PartsIn returns the rows of PartKeys. The error is ErrChanged if one has gone or has other content. That can happen
// after a rewind has brought the unfinished upload back.
func (o *Object) PartsIn(v table.View) (all []table.Row, err error) {
	tags, size := md5.New(), int64(0)
	for row, err := range (&Bucket{Name: o.Bucket, view: v}).partRows(o) {
		if err != nil {
			return nil, err
		}
		p, err := decodePart(row)
		if err != nil {
			return nil, err
		}
		tags.Write(p.ETag.MD5[:])
		size += p.Size
		all = append(all, row)
	}
	if len(all) > 0 && (size != o.Size || [16]byte(tags.Sum(nil)) != o.ETag.MD5) {
		return nil, ErrChanged
	}
	return all, nil
}

// Renewed returns the rows that make a copy of a version the latest one of its key, with parts of its own. Marker is the key's latest
// version so far, or nil. Number is above that of every transaction so far.
func (b *Bucket) Renewed(o Object, marker *Object, number uint64, now time.Time) []table.Row {
	var changed []table.Row
	o.sequence, o.null = number, b.Versioning == Unversioned
	o.Modified, o.Replaced = now, time.Time{}
	if marker != nil {
		below := *marker
		below.Replaced = now
		o.sequence = max(number, marker.sequence+1)
		changed = append(changed, table.Row{Key: b.place(&below), Value: below.encode(), Chunks: below.Chunks})
	}
	if o.upload != "" {
		o.upload = o.ownUpload()
	}
	return append(changed, o.AsCurrent())
}

// Reverted returns the bucket with earlier settings as far as later versions allow, and its row. Object lock stays
// enabled, and versioning can only be suspended. The present bucket may be nil. The result cannot be read from.
func Reverted(name string, earlier table.Row, present *Bucket) (*Bucket, table.Row, error) {
	s, err := decodeSettings(earlier)
	switch {
	case present == nil:
	case present.Locking:
		s.Locking, s.Versioning = true, Versioned
	case present.Versioning != Unversioned && s.Versioning == Unversioned:
		s.Versioning = Suspended
	}
	b := &Bucket{Name: name, Settings: s}
	return b, b.settingsRow(), err
}
