package backuprun

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/index"
)

// references makes the reference set of each entry of a run.
type references struct {
	referencesSession
	dedup  *dedup
	reused []index.Segment // earlier segments that the newest entry refers to
}

// referencesSession is what the references uses of a Session.
type referencesSession interface {
	Device() ident.PublicKey
	Avoid(segments []ident.CID)
	index() *index.Index
	newestSet(ctx context.Context) ledger.Set
}

// encode returns the reference set: every segment that this snapshot introduces, those of
// the run's checkpoints, and those of earlier commits that hold its chunks, with the
// metadata segments that list them. A checkpoint's may hold some more: what is used
// by files that are not finished.
func (r *references) encode(ctx context.Context, introduced int) (ledger.Raw, error) {
	r.findReused()
	numbers := make([]int64, 0, len(r.reused)+introduced)
	for i := range r.reused {
		if seg := &r.reused[i]; !r.dedup.loans.segments[seg.CID] {
			numbers = append(numbers, seg.Number)
		}
	}
	first := r.dedup.numbered
	for i := range introduced {
		numbers = append(numbers, first+int64(i))
	}
	own := r.fitRuns(ledger.NewSpans(numbers...), ledger.MaxSpans-len(r.dedup.loans.segments))
	set := r.withLent(ledger.Set{Lane: r.Device()}.With(r.Device(), ident.CID{}, own))
	return encodeSet(set, func() ledger.Set { return r.newestSet(ctx) })
}

// findReused lists the earlier segments that hold chunks of the snapshot, and the metadata segments of their entries.
func (r *references) findReused() {
	before := r.dedup.before
	var used []int
	listing := map[ident.CID]bool{} // an entry's metadata segment is its last
	for i := range before.Segments {
		switch seg := &before.Segments[i]; {
		case r.dedup.stored.isNeeded(seg.CID) || r.dedup.partly.isNeeded(seg.CID):
			used, listing[before.Metas[seg.Entry]] = append(used, i), true
		case listing[seg.CID]:
			used = append(used, i)
		}
	}
	r.reused = slices.Grow(r.reused[:0], len(used))
	for _, i := range used {
		r.reused = append(r.reused, before.Segments[i])
	}
}

// withLent adds the needed segments of other lanes to a reference set.
func (r *references) withLent(set ledger.Set) ledger.Set {
	numbers, upto := map[ident.PublicKey][]int64{}, map[ident.PublicKey]ident.CID{}
	for _, seg := range r.reused {
		if r.dedup.loans.segments[seg.CID] {
			numbers[seg.Lane], upto[seg.Lane] = append(numbers[seg.Lane], seg.Number), seg.Entry
		}
	}
	for lane := range numbers {
		set = set.With(lane, upto[lane], ledger.NewSpans(numbers[lane]...))
	}
	return set
}

// shortSet is the length of a full reference set, in bytes, that is not worth a delta.
const shortSet = 512

// encodeSet encodes a snapshot's reference set: in full, or, of one that is long, as its
// difference to the set of an earlier snapshot of the lane if that is at most half as
// long. Base returns that set, the zero value for none; it is asked only where it counts.
func encodeSet(set ledger.Set, base func() ledger.Set) (ledger.Raw, error) {
	full, err := set.Full().Encode()
	if err != nil || len(full) <= shortSet {
		return full, err
	}
	before := base()
	// SPEC: There is a full one at least every 64 entries.
	if before.Entry.IsZero() || before.Depth >= ledger.MaxDeltas {
		return full, nil
	}
	delta, err := set.Since(before).Encode()
	if err == nil && 2*len(delta) <= len(full) {
		return delta, nil
	}
	return full, nil
}
