package loss

import (
	"slices"
	"time"
)

// This file holds what is left of a loss whose items are back.

// KeptAfterReturn is how long the state before such a loss stays, and the loss is news.
//
// SPEC: The state from before stays for 35 more days, unless the loss is accepted or five other states are kept.
const KeptAfterReturn = Old

// IsRecentReturn reports whether a return still counts. Both times are in milliseconds.
func IsRecentReturn(back, now int64) bool { return span(back, now) < KeptAfterReturn }

// Return ends the losses that a test chooses, because their items are back. They teach nothing.
func (b *Book) Return(now time.Time, isBack func(InBucket) bool) (ended []InBucket) {
	ended = b.End(isBack)
	for _, l := range ended {
		l.Back, l.Change.Teaches = now.UnixMilli(), 0
		b.Returned = append(b.Returned[max(0, len(b.Returned)+1-mostNews):], l)
	}
	b.Rank()
	return ended
}

// rankReturned gives the places that open losses leave to the newest returns.
func (b *Book) rankReturned(kept map[int64]bool) {
	for i, l := range slices.Backward(b.Returned) {
		if !l.Expired && len(kept) < MostKept {
			kept[l.Since] = true
		}
		b.Returned[i].Kept = kept[l.Since]
	}
}

// ForgetReturned takes out the returns that a test chooses, and returns them. Their states then expire as usual.
func (b *Book) ForgetReturned(chosen func(InBucket) bool) []InBucket {
	forgotten := slices.DeleteFunc(slices.Clone(b.Returned), func(l InBucket) bool { return !chosen(l) })
	b.Returned = slices.DeleteFunc(b.Returned, chosen)
	b.Rank()
	return forgotten
}
