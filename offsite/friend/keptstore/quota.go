package keptstore

import (
	"fmt"
	"sync"

	"holdfast/internal/prose"
	"holdfast/internal/system/diskspace"
	"holdfast/p2p/friendrpc"
)

// This file holds the rule of what fits.
//
// SPEC: A version counts as its size and 16 KiB, from the start of its upload.

const (
	// Overhead covers the last block of a version's file, the folders that it may need, and its row.
	Overhead = friendrpc.Overhead
	// maxVersions keeps a listing far below the size at which a recovery gives up. A TiB has about 140,000.
	maxVersions = 2_000_000

	// An owner's machine tries a space with probes before it can do anything else. So a few fit into a full one.
	freeProbes = 64
	maxProbe   = 4 << 10

	leastReserve = 64 << 20
	mostReserve  = 10 << 30
)

// Counted returns the bytes that count against the offer.
func (u Usage) Counted() int64 { return u.Bytes + u.Versions*Overhead }

// admit returns ErrFull unless the offer has room for a name and so many counted bytes.
func (u Usage) admit(name string, more, offer int64) error {
	switch {
	case isProbe(name) && u.Probes < freeProbes:
		return nil
	case u.Versions >= maxVersions:
		return fmt.Errorf("%w: it has %d versions", ErrFull, u.Versions)
	case more > offer-u.Counted():
		return fmt.Errorf("%w: %s of %s are used", ErrFull, prose.FormatSize(u.Counted()), prose.FormatSize(offer))
	}
	return nil
}

// reserveOf returns what uploads leave free on a disk, for its other users and for the renewal of locks.
func reserveOf(d diskspace.Disk) int64 {
	return min(max(d.Size/50, leastReserve), mostReserve, d.Size/5)
}

// Room returns how many bytes the disk still has for uploads.
func (s *Store) Room() int64 {
	d := s.measure(s.dir)
	return max(0, d.Free-reserveOf(d))
}

// reserve counts an upload until release is first called. It reads both counts in one transaction, since an upload
// that finishes moves from one to the other.
func (s *Store) reserve(name string, size, offer int64) (release func(), err error) {
	if size > offer && !isProbe(name) { // the sums below cannot overflow then
		return nil, fmt.Errorf("%w: it has only %s", ErrFull, prose.FormatSize(offer))
	}
	var unfinished int64
	release = func() {}
	err = s.update(func(t *txn) error {
		release() // a change may run twice
		unfinished = s.unfinished.Add(size + Overhead)
		release = sync.OnceFunc(func() { s.unfinished.Add(-size - Overhead) })
		return t.usage.admit(name, unfinished, offer)
	})
	if err == nil && unfinished > s.Room() {
		err = ErrDiskFull
	}
	if err != nil {
		release()
		return nil, err
	}
	return release, nil
}
