package check

import (
	"context"
	"errors"
	"slices"

	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/object"
	"holdfast/vault/status"
)

// StatusAfter returns the status that closes a check, and lowers the check's margins to it. A check can take
// hours, so members are asked again. The standing is the one from before, unless too few members answer now.
func StatusAfter(ctx context.Context, s *vault.Session, h *Health, standing poll.Standing) (status.Status, poll.Standing, error) {
	now, err := s.Replica.Sync(ctx)
	if err != nil && !errors.Is(err, poll.ErrNetwork) {
		return status.Status{}, standing, err
	}
	if err != nil || now.Enough() != nil {
		standing, standing.Freshness = now, ledger.FreshUnknown
	}
	st, err := s.Inspector.StatusWith(ctx, status.StatusSamples, &h.reading)
	if err == nil && st.Report.Segments > 0 {
		h.lowerTo(st)
	}
	return st, standing, err
}

func (h *Health) lowerTo(st status.Status) {
	if worst := st.Report.Worst; worst.Margin() < h.Margin {
		h.Worst, h.K, h.N, h.Margin = worst.Live, worst.Code.K, worst.Code.N, worst.Margin()
	}
	h.Operators = min(h.Operators, st.Withstands)
	for _, id := range st.Report.Lost {
		if len(h.Lost) < maxListed && !slices.Contains(h.Lost, id.String()) {
			h.Lost = append(h.Lost, id.String())
		}
	}
}

// Findings are those of a check and of its StatusAfter. Damage that was repaired meanwhile still counts.
func (h Health) Findings(st status.Status, standing poll.Standing) status.Findings {
	f := st.Findings(standing)
	f.Lost = max(f.Lost, len(h.Lost))
	f.Missing = max(f.Missing, int64(h.Shards-h.Present))
	f.Margin = f.Margin && (h.Segments == 0 || st.MarginSafe(h.Operators))
	f.Wrong += len(h.IllCoded) + len(h.False) + len(h.Broken) + h.amiss + int(min(h.Missing, 1))
	if errors.Is(h.BucketErr, object.ErrUnreadable) {
		f.Wrong++
	} else if h.BucketErr != nil {
		f = f.Doubting(bucketview.ErrUnchecked)
	}
	return f
}
