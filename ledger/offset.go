package ledger

import (
	"slices"
	"time"
)

// AgreedOffset says how far a reader's clock is behind those of a vault's members, given by
// how much each is ahead of it: a negative offset is a clock that is ahead of theirs.
//
// A reader's clock is wrong if most of the members that answer say so, by more than a
// clock may be off. Then theirs count, and of those in the middle the one nearest to the
// reader's. Otherwise the offset is 0, as it is when nobody answers.
func AgreedOffset(ahead []time.Duration) time.Duration {
	if len(ahead) == 0 {
		return 0
	}
	ahead = slices.Sorted(slices.Values(ahead))
	switch low, high := ahead[(len(ahead)-1)/2], ahead[len(ahead)/2]; {
	case low > ClockSkew:
		return low
	case high < -ClockSkew:
		return high
	}
	return 0
}

// VouchedOffset is AgreedOffset where so many members may lie, and may be the only ones to answer:
// it is 0 unless more than these say that the reader's clock is wrong.
func VouchedOffset(ahead []time.Duration, faults int) time.Duration {
	silent := make([]time.Duration, max(0, 2*faults-len(ahead))) // counted as agreeing with the reader
	return AgreedOffset(slices.Concat(ahead, silent))
}
