package bucket

import (
	"crypto/sha256"
	"errors"
	"slices"
	"time"

	"holdfast/bucket/table"
)

// This file puts a version that a hold has kept back into a bucket.

// ErrIDTaken says that another version of the key has the ID of one that is to be put back. Nothing was changed.
var ErrIDTaken = errors.New("another version of the key has its ID")

// EditFor opens the bucket of a version for changes. It enables object lock, and creates a missing bucket with the
// settings that it had.
func EditFor(tx table.Tx, h Held) (*Editor, error) {
	e, err := Edit(tx, h.Bucket)
	if errors.Is(err, ErrNoBucket) {
		var s Settings
		if s, err = decodeSettings(h.Settings); err == nil {
			e, err = Create(tx, h.Bucket, s)
		}
	}
	if err != nil {
		return nil, err
	}
	return e, e.EnableLock()
}

// EnableLock enables object lock, and versioning with it.
func (e *Editor) EnableLock() error {
	if e.Locking {
		return nil
	}
	s := e.Settings
	s.Locking, s.Versioning = true, Versioned
	return e.Configure(s)
}

// ownUpload returns an upload ID that only this version uses. Its first one may be in use, since a rewind can bring
// the unfinished upload back.
func (o *Object) ownUpload() UploadID {
	sum := sha256.Sum256(o.Identity())
	return UploadID(sum[:uploadIDSize])
}

// ReinstatePart stores one of a version's Parts for Reinstate. The row's chunks are those of this table.
func (e *Editor) ReinstatePart(o *Object, row table.Row) error {
	p, err := decodePart(row)
	if err != nil {
		return err
	}
	if taken, err := e.numbered(o.Key, o.sequence); err != nil || taken != nil {
		return err
	}
	e.put(e.partKey(o.ownUpload(), p.Number), row.Value, row.Chunks)
	return nil
}

// numbered returns nil if no version of the key has a sequence number.
func (b *Bucket) numbered(key string, sequence uint64) (*Object, error) {
	o, err := b.get(key, b.key(currentRow, key))
	if err != nil || o != nil && o.sequence == sequence {
		return o, err
	}
	return b.get(key, b.historyKey(key, sequence))
}

// Reinstate gives a version its old place among those of its key, with its ID, date, metadata and lock. Its Chunks are
// those of this table. If the bucket still has the version, only its lock is strengthened.
func (e *Editor) Reinstate(o Object) error {
	there, err := e.numbered(o.Key, o.sequence)
	switch {
	case err != nil:
		return err
	case there == nil:
		return e.insert(&o)
	case there.Marker || there.Digest != o.Digest || !there.Modified.Equal(o.Modified):
		return ErrIDTaken
	}
	there.Lock = there.Lock.With(o.Lock, e.Now())
	e.file(there)
	return nil
}

func (e *Editor) insert(o *Object) error {
	latest, err := e.latest(o.Key)
	if err != nil {
		return err
	}
	null, err := e.nullVersion(o.Key, latest)
	if err != nil {
		return err
	}
	if o.null = o.null && null == nil; o.upload != "" {
		o.upload = o.ownUpload()
	}
	o.Replaced = time.Time{}
	if latest != nil && latest.sequence > o.sequence {
		o.Replaced = e.Now()
	} else if latest != nil {
		e.refile(latest, e.Now())
	}
	e.file(o)
	return nil
}

// Uncover makes a version the current one if only delete markers are newer, and removes those. If they are too many for
// one transaction, done is false and the caller repeats it.
func (e *Editor) Uncover(o *Object) (done bool, err error) {
	var markers []*Object
	for newer, err := range e.versions(o.Key, newest) {
		if err != nil {
			return false, err
		}
		if newer.Key == o.Key && newer.sequence == o.sequence {
			return e.removeMarkers(markers, newer), nil
		}
		if newer.Key != o.Key || !newer.Marker {
			break
		}
		markers = append(markers, newer)
	}
	return true, nil
}

// removeMarkers begins with the oldest, so that the key always has a latest version.
func (e *Editor) removeMarkers(markers []*Object, below *Object) (done bool) {
	for _, m := range slices.Backward(markers) {
		if e.Full() {
			return false
		}
		e.unfile(m)
	}
	if len(markers) > 0 {
		e.refile(below, time.Time{})
	}
	return true
}
