package member

import (
	"bytes"
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Releases name segments, and holders erase by name; members reckon in numbers. The two part ways when a
// head is replaced: its numbers go to other segments, and its segments may get other numbers. A member
// cannot tell that a head is final, so it may have consented. A stored release may be certified all the same.
//
// SPEC: A consent or certificate does not cover other segments that take the numbers of a replaced head,
// and its own segments cannot be introduced again (35).

func displacedPrefix(entry ident.CID) []byte {
	return slices.Concat([]byte(aboutDisplaced), entry.Bytes())
}

// headNumbers returns the numbers that the head of a lane introduces, if it is at a height. A vote for
// a rival there and a consent to release one of them exclude each other. Otherwise a member that has
// the rival could never take the release, and with a liar no quorum would be left to undo it.
//
// SPEC: A vote for a rival of the head counts as a reference to all segments that the head introduces.
func (x index) headNumbers(lane ident.PublicKey, height int64) (ledger.Spans, error) {
	top, _, err := x.head(lane)
	if err != nil || top != height || height == 0 {
		return nil, err
	}
	_, head, err := x.atHeight(lane, height)
	var before record
	if err == nil && height > 1 {
		_, before, err = x.atHeight(lane, height-1)
	}
	return counted(head.Count).Minus(counted(before.Count)), err
}

// displace takes the numbers of a head that is rolled back out of all releases, until it comes back.
func (x index) displace(e ledger.Entry, rec record) error {
	before, _, err := x.entry(e.Prev)
	if err != nil {
		return err
	}
	own := ledger.Numbers{}
	own.Add(e.Lane, counted(rec.Count).Minus(counted(before.Count)))
	closing, err := x.allNumbers(closingBucket)
	if err != nil || len(closing.Common(own)) == 0 {
		return err
	}
	taking := map[ident.CID]releaseRecord{}
	err = x.eachRelease(func(id ident.CID, r releaseRecord) error {
		if len(r.numbers().Common(own)) > 0 {
			taking[id] = r
		}
		return nil
	})
	for id, r := range taking {
		spans := r.numbers().Common(own)[e.Lane]
		r.Lanes = lanesOf(r.numbers().Minus(own))
		key := append(displacedPrefix(e.CID()), id.Bytes()...)
		err = errors.Join(err, x.putRelease(id, r), x.put(aboutBucket, key, encodeNumbers(spans)))
	}
	return errors.Join(err, x.recount())
}

// displacedOf returns what displace has taken of an entry, by release.
func (x index) displacedOf(entry ident.CID) (map[ident.CID]ledger.Spans, error) {
	out := map[ident.CID]ledger.Spans{}
	prefix := displacedPrefix(entry)
	c := x.bucket(aboutBucket).Cursor()
	for k, p := c.Seek(prefix); k != nil && bytes.HasPrefix(k, prefix); k, p = c.Next() {
		id, err := ident.CIDFromBytes(k[len(prefix):])
		if err != nil {
			return nil, err
		}
		if !x.knowsRelease(id) {
			continue // a consent that has ended with its charter
		}
		if out[id], err = parseNumbers(p); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// reinstate is the inverse of displace, for an entry that becomes the head.
func (x index) reinstate(e ledger.Entry) error {
	displaced, err := x.displacedOf(e.CID())
	if err != nil || len(displaced) == 0 {
		return err
	}
	for id, spans := range displaced {
		r, _, err := x.releaseOf(id)
		if err != nil {
			return err
		}
		numbers := r.numbers()
		numbers.Add(e.Lane, spans)
		r.Lanes = lanesOf(numbers)
		if err := x.putRelease(id, r); err != nil {
			return err
		}
	}
	return errors.Join(dropPrefix(x.bucket(aboutBucket), displacedPrefix(e.CID())), x.recount())
}

// inRelease reports whether a release names a segment as one entry, of this record, has brought it.
func (x index) inRelease(in introduction, rec record) (bool, error) {
	if rec.Certified {
		closing, err := x.spans(closingBucket, rec.Lane)
		return closing.Contains(in.number), err
	}
	displaced, err := x.displacedOf(in.entry)
	for _, spans := range displaced {
		if spans.Contains(in.number) {
			return true, err
		}
	}
	return false, err
}

// checkNoRival refuses segments that another entry of their lane, which may still be certified under
// a charter, brings too: its number for them is not the one that was found free.
func (x index) checkNoRival(segments []ident.CID, charter ident.CID) error {
	var brought []ident.CID
	for _, s := range segments {
		if x.get(contestedBucket, s.Bytes()) == nil {
			continue
		}
		rival, err := x.hasRival(s, charter)
		if err != nil {
			return err
		}
		if rival {
			brought = append(brought, s)
		}
	}
	if len(brought) > 0 {
		return notFree(brought)
	}
	return nil
}

func (x index) hasRival(segment, charter ident.CID) (bool, error) {
	_, lane, err := x.state(segment)
	if err != nil {
		return false, err
	}
	all, err := x.introductions(segment)
	for _, in := range all {
		state, rec, err := x.stateOf(in.entry)
		if err != nil {
			return false, err
		}
		if state != ledger.SegmentLocked || rec.Lane != lane {
			continue
		}
		if e, err := rec.parsed(); err != nil || e.Charter == charter {
			return true, err
		}
	}
	return false, err
}
