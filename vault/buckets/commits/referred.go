package commits

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/vault/segments"
)

// Referred returns the segments that a commit keeps from being released.
func (l *Ledger) Referred(ctx context.Context, commit ident.CID) (map[ident.CID]bool, error) {
	l.using.Lock()
	defer l.using.Unlock()
	link, known := l.link(commit)
	if !known {
		return nil, fmt.Errorf("commit %.8s: %w", commit.Hex(), ErrUnknown)
	}
	set, err := segments.ReferenceSet(ctx, l.rep, link, 0)
	if err != nil {
		return nil, err
	}
	referred := map[ident.CID]bool{}
	all, err := segments.OfBuckets(ctx, l.rep)
	for _, seg := range all.Segments {
		if set.Contains(seg.Lane, seg.Number) && !l.rep.Releases.Segments[seg.CID] {
			referred[seg.CID] = true
		}
	}
	return referred, err
}
