package member

import (
	"encoding/binary"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// introduction is where a segment comes from.
type introduction struct {
	entry      ident.CID
	number     int64 // in its lane
	descriptor []byte
}

const introductionHead = ident.CIDSize + 8

// introductions returns the entries that have brought a segment, the one in segmentsBucket first.
// The others are kept because a certified head may be void: a member that is behind cannot tell.
func (x index) introductions(segment ident.CID) ([]introduction, error) {
	p := x.get(segmentsBucket, segment.Bytes())
	if p == nil {
		return nil, nil
	}
	others := x.get(contestedBucket, segment.Bytes())
	if len(p) < introductionHead || len(others)%introductionHead != 0 {
		return nil, fmt.Errorf("read segment %s: %w", segment, ErrCorrupt)
	}
	var all []introduction
	for head := range slices.Chunk(slices.Concat(p[:introductionHead], others), introductionHead) {
		id, err := ident.CIDFromBytes(head[:ident.CIDSize])
		if err != nil {
			return nil, err
		}
		all = append(all, introduction{id, int64(binary.BigEndian.Uint64(head[ident.CIDSize:])), p[introductionHead:]})
	}
	return all, nil
}

func (in introduction) head() []byte { return slices.Concat(in.entry.Bytes(), number(in.number)) }

// introduction returns which entry introduces a segment; false if none does. Of several it is the
// first that is certified, or else the first that is locked.
func (x index) introduction(segment ident.CID) (introduction, bool, error) {
	all, err := x.introductions(segment)
	if err != nil || len(all) == 0 {
		return introduction{}, false, err
	}
	if len(all) == 1 {
		return all[0], true, nil
	}
	best, highest := all[0], ledger.SegmentUnknown
	for _, in := range all {
		state, _, err := x.stateOf(in.entry)
		if err != nil {
			return introduction{}, false, err
		}
		if state > highest {
			best, highest = in, state
		}
	}
	return best, true, nil
}

// manySegments is how many an entry may bring and still share its transaction with later changes.
const manySegments = 1024

// introduce writes down the segments of an entry, which get the numbers from first
// on. A segment that a certified entry introduces stays that entry's while it is certified.
//
// They are written in the order of their keys. The database splits no page before the transaction ends, so
// in any other order the time grows with the square of their number, and all vaults wait meanwhile.
func (x index) introduce(entry ident.CID, segments []ledger.Segment, first int64) error {
	if x.touched != nil && len(segments) > manySegments {
		x.touched.large = true
	}
	order := make([]int, len(segments))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return segments[a].CID.Compare(segments[b].CID) })
	for _, i := range order {
		s := segments[i]
		if err := x.introduceOne(s.CID, introduction{entry, first + int64(i), s.Encoded}); err != nil {
			return err
		}
	}
	return nil
}

// introduceOne puts an entry behind the certified ones that have brought a segment, and before the
// locked ones. Void ones are forgotten.
func (x index) introduceOne(segment ident.CID, this introduction) error {
	before, err := x.introductions(segment)
	if err != nil {
		return err
	}
	var certified, locked []byte
	contested := false
	for _, in := range before {
		if in.entry == this.entry {
			continue
		}
		contested = true
		switch state, _, err := x.stateOf(in.entry); {
		case err != nil:
			return err
		case state == ledger.SegmentCertified:
			certified = append(certified, in.head()...)
		case state == ledger.SegmentLocked:
			locked = append(locked, in.head()...)
		}
	}
	heads := slices.Concat(certified, this.head(), locked)
	if contested {
		if err := x.put(contestedBucket, segment.Bytes(), heads[introductionHead:]); err != nil {
			return err
		}
	}
	return x.put(segmentsBucket, segment.Bytes(), slices.Concat(heads[:introductionHead], this.descriptor))
}

// state returns what is known of a segment, and the lane of the entry that introduces it.
func (x index) state(segment ident.CID) (ledger.State, ident.PublicKey, error) {
	in, ok, err := x.introduction(segment)
	if err != nil || !ok {
		return ledger.SegmentUnknown, ident.PublicKey{}, err
	}
	state, r, err := x.stateOf(in.entry)
	return state, r.Lane, err
}

// stateOf returns the state that an entry gives its segments, and its record unless that state is
// unknown. An entry that is not certified counts until one above it is: until then a later attempt
// may bring it back.
func (x index) stateOf(entry ident.CID) (ledger.State, record, error) {
	r, ok, err := x.entry(entry)
	if err != nil || !ok {
		return ledger.SegmentUnknown, record{}, err
	}
	if r.Certified {
		return ledger.SegmentCertified, r, nil
	}
	head, _, err := x.head(r.Lane)
	if err != nil || r.Height < head {
		return ledger.SegmentUnknown, record{}, err
	}
	return ledger.SegmentLocked, r, nil
}
