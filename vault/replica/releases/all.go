package releases

import (
	"context"
	"iter"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// Finished yields the finished releases, which Certs lacks unless they were recalled.
func (r *Set) Finished(vault ident.CID) iter.Seq[ledger.Release] {
	return func(yield func(ledger.Release) bool) {
		for f := range r.archive.all() {
			if content, err := f.Release(vault); err == nil && !yield(content) {
				return
			}
		}
	}
}

// Permanent returns those of some releases for which members vouch now that they can no longer be undone.
// Members that doubt their clocks vouch for none.
func Permanent(ctx context.Context, c poll.Council, asked []ident.CID) map[ident.CID]bool {
	return permanentOf(ctx, c, asked)
}
