package member

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// The buckets of this file.
const (
	releasesBucket  = "releases"  // release CID -> releaseRecord
	requestedBucket = "requested" // request CID, release CID -> state, once certified
)

// releaseRecord is what is known of a release. The fields of its state are stored beside the others.
type releaseRecord struct {
	V       uint64        `cbor:"v"`
	Request ident.CID     `cbor:"request"`
	Charter ident.CID     `cbor:"charter"` // the release's
	Lanes   []laneNumbers `cbor:"lanes"`   // its segments
	releaseState
}

type laneNumbers struct {
	Lane  ident.PublicKey `cbor:"lane"`
	Spans []int64         `cbor:"spans"`
}

const releaseVersion = 1

func (r releaseRecord) numbers() ledger.Numbers {
	n := ledger.Numbers{}
	for _, l := range r.Lanes {
		spans := make(ledger.Spans, 0, len(l.Spans)/2)
		for i := 0; i+1 < len(l.Spans); i += 2 {
			spans = append(spans, ledger.Span{First: l.Spans[i], Count: l.Spans[i+1]})
		}
		n.Add(l.Lane, spans)
	}
	return n
}

func lanesOf(n ledger.Numbers) []laneNumbers {
	lanes := make([]laneNumbers, 0, len(n))
	for lane, spans := range n {
		lanes = append(lanes, laneNumbers{lane, spans.Pairs()})
	}
	slices.SortFunc(lanes, func(a, b laneNumbers) int { return a.Lane.Compare(b.Lane) })
	return lanes
}

// releaseOf returns the record of a release; false if there is none.
func (x index) releaseOf(id ident.CID) (releaseRecord, bool, error) {
	p := x.get(releasesBucket, id.Bytes())
	if p == nil {
		return releaseRecord{}, false, nil
	}
	var r releaseRecord
	if err := wire.DecodeVersion(p, releaseVersion, &r); err != nil {
		return releaseRecord{}, false, fmt.Errorf("read deletion %s: %w: %w", id, ErrCorrupt, err)
	}
	return r, true, nil
}

func (x index) putRelease(id ident.CID, r releaseRecord) error {
	r.V = releaseVersion
	p, err := wire.Encode(r)
	if err != nil {
		return err
	}
	return x.put(releasesBucket, id.Bytes(), p)
}

// knowsRelease reports whether a release has a record.
func (x index) knowsRelease(id ident.CID) bool { return x.get(releasesBucket, id.Bytes()) != nil }

func (x index) dropRelease(id ident.CID) error { return x.bucket(releasesBucket).Delete(id.Bytes()) }

// The states of a certified release in requestedBucket.
const (
	standsByte = 1
	undoneByte = 2
)

// releasesOf returns the certified releases of a request: those that stand, and those
// that were taken back.
func (x index) releasesOf(request ident.CID) (stand, undone []ident.CID, err error) {
	prefix := request.Bytes()
	c := x.bucket(requestedBucket).Cursor()
	for k, p := c.Seek(prefix); k != nil && bytes.HasPrefix(k, prefix); k, p = c.Next() {
		id, err := ident.CIDFromBytes(k[len(prefix):])
		switch {
		case err != nil:
			return nil, nil, err
		case len(p) == 1 && p[0] == undoneByte:
			undone = append(undone, id)
		default:
			stand = append(stand, id)
		}
	}
	return stand, undone, nil
}

// hasRelease reports whether a release of a request is certified, undone or not.
func (x index) hasRelease(request []byte) bool {
	k, _ := x.bucket(requestedBucket).Cursor().Seek(request)
	return bytes.HasPrefix(k, request)
}

// file puts a certified release at the end of the order, with a number of at least least, and under
// its request.
func (x index) file(id ident.CID, r *releaseRecord, least int64) error {
	b := x.bucket(releasedBucket)
	b.FillPercent = appendedFill
	if r.certified() {
		if err := errors.Join(b.Delete(number(r.Seq)), x.bucket(finishedBucket).Delete(number(r.Seq))); err != nil {
			return err
		}
	}
	r.fileAt(max(int64(b.Sequence())+1, least))
	state := byte(standsByte)
	if r.Undone {
		state = undoneByte
	}
	return errors.Join(
		b.SetSequence(uint64(r.Seq)),
		b.Put(number(r.Seq), id.Bytes()),
		x.bucket(pendingBucket).Delete(r.Request.Bytes()),
		x.put(requestedBucket, append(r.Request.Bytes(), id.Bytes()...), []byte{state}))
}

// spans returns the numbers of a lane in one of the two buckets that hold such.
func (x index) spans(bucket string, lane ident.PublicKey) (ledger.Spans, error) {
	return parseNumbers(x.get(bucket, lane.Bytes()))
}

func encodeNumbers(spans ledger.Spans) (p []byte) {
	for _, s := range spans {
		p = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(p, uint64(s.First)), uint64(s.Count))
	}
	return p
}

func parseNumbers(p []byte) (ledger.Spans, error) {
	if len(p)%16 != 0 {
		return nil, fmt.Errorf("read numbers: %w", ErrCorrupt)
	}
	s := make(ledger.Spans, 0, len(p)/16)
	for ; len(p) > 0; p = p[16:] {
		s = append(s, ledger.Span{First: int64(binary.BigEndian.Uint64(p)), Count: int64(binary.BigEndian.Uint64(p[8:]))})
	}
	return s, nil
}

// addNumbers takes more into such a bucket.
func (x index) addNumbers(bucket string, n ledger.Numbers) error {
	for lane, more := range n {
		have, err := x.spans(bucket, lane)
		if err != nil {
			return err
		}
		if err := x.put(bucket, lane.Bytes(), encodeNumbers(have.Union(more))); err != nil {
			return err
		}
	}
	return nil
}

// allNumbers returns what is in such a bucket.
func (x index) allNumbers(bucket string) (ledger.Numbers, error) {
	n := ledger.Numbers{}
	err := x.bucket(bucket).ForEach(func(k, p []byte) error {
		lane, err := ident.PublicKeyFromBytes(k)
		if err != nil {
			return err
		}
		spans, err := parseNumbers(p)
		n.Add(lane, spans)
		return err
	})
	return n, err
}

// recount makes both buckets again from all releases: after one was undone, what it
// had closed may still be closed by another.
func (x index) recount() error {
	closing, err := x.numbersOfReleases(func(r releaseRecord) bool { return !r.void() })
	if err != nil {
		return err
	}
	gone, err := x.numbersOfReleases(releaseRecord.takes)
	if err != nil {
		return err
	}
	for bucket, n := range map[string]ledger.Numbers{closingBucket: closing, goneBucket: gone} {
		if err := errors.Join(x.empty(bucket), x.addNumbers(bucket, n)); err != nil {
			return err
		}
	}
	return nil
}

// numbersOfReleases returns the numbers of the releases that count. They are joined once: release by
// release, the time would grow with the square of their number.
func (x index) numbersOfReleases(counts func(releaseRecord) bool) (ledger.Numbers, error) {
	runs := map[ident.PublicKey][]ledger.Span{}
	err := x.eachRelease(func(_ ident.CID, r releaseRecord) error {
		if counts(r) {
			for lane, spans := range r.numbers() {
				runs[lane] = append(runs[lane], spans...)
			}
		}
		return nil
	})
	n := ledger.Numbers{}
	for lane, all := range runs {
		n.Add(lane, ledger.Spans(nil).Union(all))
	}
	return n, err
}

// eachRelease calls f with the record of every release that is known here, until it
// returns an error.
func (x index) eachRelease(f func(ident.CID, releaseRecord) error) error {
	return x.eachReleaseID(func(id ident.CID) error {
		r, _, err := x.releaseOf(id)
		if err != nil {
			return err
		}
		return f(id, r)
	})
}

// eachReleaseID is eachRelease without reading the records.
func (x index) eachReleaseID(f func(ident.CID) error) error {
	return x.bucket(releasesBucket).ForEach(func(k, _ []byte) error {
		id, err := ident.CIDFromBytes(k)
		if err != nil {
			return err
		}
		return f(id)
	})
}

func (x index) empty(bucket string) error {
	if err := x.b.DeleteBucket([]byte(bucket)); err != nil {
		return err
	}
	_, err := x.b.CreateBucket([]byte(bucket))
	return err
}
