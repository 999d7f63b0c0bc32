package vault

import "holdfast/ledger"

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
