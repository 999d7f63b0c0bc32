package ledger

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"
	"slices"
	"time"

	"holdfast/internal/ident"
)

// Finished is what remains to be known of an automatic expiry's release once it cannot be undone: which
// snapshots and segments are gone. A vault gains one with every expiry, so it is read in place.
//
// SPEC: finished = request charter clock t s *target *segment
type Finished []byte

const (
	finishedClock  = 2 * ident.HashSize
	finishedCounts = finishedClock + 8
	finishedHead   = finishedCounts + 4

	// MaxFinishedReleases is how many releases a request may have to count as finished. Each repeats its targets.
	MaxFinishedReleases = 8
)

// NewFinished describes a release of a request.
func NewFinished(r Release, asked Request, at time.Time) Finished {
	p := make([]byte, 0, finishedHead+(len(asked.Targets)+len(r.Segments))*ident.HashSize)
	p = binary.BigEndian.AppendUint64(appendHashes(p, r.Request, r.Charter), uint64(Millis(at)))
	p = binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint16(p, uint16(len(asked.Targets))), uint16(len(r.Segments)))
	return appendHashes(appendHashes(p, asked.Targets...), r.Segments...)
}

func appendHashes(p []byte, names ...ident.CID) []byte {
	for _, name := range names {
		h := name.Hash()
		p = append(p, h[:]...)
	}
	return p
}

func (f Finished) name(at int) ident.CID {
	return ident.NewCID(ident.DagCBOR, [ident.HashSize]byte(f[at:]))
}

// Request names the request.
func (f Finished) Request() ident.CID { return f.name(0) }

// Clock says when it was requested or certified, in ms.
func (f Finished) Clock() int64 { return int64(binary.BigEndian.Uint64(f[finishedClock:])) }

// Counts returns the numbers of targets and of segments.
func (f Finished) Counts() (targets, segments int) {
	return int(binary.BigEndian.Uint16(f[finishedCounts:])), int(binary.BigEndian.Uint16(f[finishedCounts+2:]))
}

// Target returns the i-th snapshot.
func (f Finished) Target(i int) ident.CID { return f.name(finishedHead + i*ident.HashSize) }

// Segment returns the i-th segment.
func (f Finished) Segment(i int) ident.CID {
	targets, _ := f.Counts()
	return f.Target(targets + i)
}

// Release returns the release, with its name.
func (f Finished) Release(vault ident.CID) (Release, error) {
	r := Release{Vault: vault, Request: f.Request(), Charter: f.name(ident.HashSize)}
	_, segments := f.Counts()
	for i := range segments {
		r.Segments = append(r.Segments, f.Segment(i))
	}
	p, err := r.Encode()
	if err != nil {
		return Release{}, err
	}
	return ParseRelease(p)
}

func (f Finished) size() int {
	targets, segments := f.Counts()
	return finishedHead + (targets+segments)*ident.HashSize
}

// FinishedList is any number of Finished, one after another.
type FinishedList []byte

// ParseFinishedList checks the form. The result shares p's memory.
func ParseFinishedList(p []byte) (FinishedList, error) {
	for f := Finished(p); len(f) > 0; f = f[f.size():] {
		if len(f) < finishedHead || len(f) < f.size() {
			return nil, fmt.Errorf("finished deletions: %w: the list is cut", ErrInvalid)
		}
		if targets, segments := f.Counts(); targets < 1 || max(targets, segments) > MaxTargets || !validTime(f.Clock()) {
			return nil, fmt.Errorf("finished deletions: %w: counts or clock", ErrInvalid)
		}
	}
	return p, nil
}

// All goes through the list.
func (l FinishedList) All() iter.Seq[Finished] {
	return func(yield func(Finished) bool) {
		for f := Finished(l); len(f) > 0; {
			n := f.size()
			if !yield(f[:n:n]) {
				return
			}
			f = f[n:]
		}
	}
}

// FinishedDigest names a set of Finished, whatever their order.
type FinishedDigest struct {
	Sum  [ident.HashSize]byte
	Size int64 // bytes of them all
}

// DigestFinished returns the digest of some.
//
// SPEC: The digest is the BLAKE3 hash of the rows' BLAKE3 hashes, sorted.
func DigestFinished(all iter.Seq[Finished]) (d FinishedDigest) {
	var sums [][ident.HashSize]byte
	for f := range all {
		sums, d.Size = append(sums, ident.SumRaw(f).Hash()), d.Size+int64(len(f))
	}
	slices.SortFunc(sums, func(a, b [ident.HashSize]byte) int { return bytes.Compare(a[:], b[:]) })
	p := make([]byte, 0, len(sums)*ident.HashSize)
	for i := range sums {
		p = append(p, sums[i][:]...)
	}
	d.Sum = ident.SumRaw(p).Hash()
	return d
}

// FinishedSummary stands for all releases that a member has numbered up to Last.
type FinishedSummary struct {
	Digest FinishedDigest // of those that are finished
	Others []Released     // the rest, by ascending number
	Last   int64
}
