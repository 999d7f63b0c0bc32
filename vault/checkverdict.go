package vault

import (
	"context"
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/vault/content"
	"holdfast/vault/holders"
	"holdfast/vault/index"
	"holdfast/vault/poll"
	"holdfast/vault/status"
)

// StatusAfter returns the status that closes a check. A check can take hours, so members are asked again.
// The standing is the one from before the check, unless too few members answer now.
func (s *Session) StatusAfter(ctx context.Context, h *Health, standing poll.Standing) (status.Status, poll.Standing, error) {
	now, err := s.Sync(ctx)
	if err != nil && !errors.Is(err, poll.ErrNetwork) {
		return status.Status{}, standing, err
	}
	if err != nil || now.Enough() != nil {
		standing, standing.Freshness = now, ledger.FreshUnknown
	}
	if h.all { // what was added, undone or moved since is unread
		segs, err := s.allSegments(ctx, &Health{})
		h.all = err == nil && slices.EqualFunc(h.checked, segs, samePlaces)
	}
	st, err := s.Status(ctx, status.StatusSamples)
	h.all = h.all && !h.foundSince(st, s.Holders.MinAuditors())
	return st, standing, err
}

// foundSince reports whether members know of more missing shards at a holder than they did before the
// check, and than the check has found. Those may have gone after they were read.
func (h Health) foundSince(st status.Status, auditors int) bool {
	return slices.ContainsFunc(st.Holders, func(holder status.HolderStatus) bool {
		before, _ := holders.Audited(h.audits, holder.Node, auditors)
		return holder.Known > max(before.Missing, int64(h.faults[holder.Node]))
	})
}

// samePlaces reports whether a and b are one segment with the same holders.
func samePlaces(a, b index.Segment) bool {
	was, errWas := content.Location(a)
	is, errIs := content.Location(b)
	return errWas == nil && errIs == nil && a.CID == b.CID && slices.Equal(was.Nodes, is.Nodes)
}

// lapsed reports whether a later status misses a shard of a holder that the check found good. A full
// reading can take hours.
func (h Health) lapsed(holder status.HolderStatus) bool {
	away := holder.Silent() || holder.Partial && holder.Doubted // it still lists the shards of a lost volume
	return away && h.served[holder.Node] || slices.ContainsFunc(holder.Lacks, func(sh custody.Shard) bool { return !h.failed[sh] })
}

// settles reports whether a check overrules the doubts of a status that follows it: it has read
// every byte, and no good shard has gone since.
func (h Health) settles(st status.Status) bool {
	return h.all && !slices.ContainsFunc(st.Holders, h.lapsed)
}

// operatorsAfter is Operators after a later status. If that status counts on shards that the check found
// bad, neither knows the whole loss: each operator that has lapsed since is taken off the check's margin. So
// is each that the status does not count on, unless the check has read every byte.
func (h Health) operatorsAfter(st status.Status) int {
	lapsed, overlooked := map[ident.PublicKey]bool{}, map[ident.PublicKey]bool{}
	for _, holder := range st.Holders {
		counted := holder.Err == nil && !holder.Scant && !holder.Doubted
		if h.lapsed(holder) || !counted && !h.all && h.served[holder.Node] {
			lapsed[holder.Operator] = true
		}
		faults := h.faults[holder.Node]
		for _, sh := range holder.Lacks {
			if h.failed[sh] {
				faults--
			}
		}
		if counted && (faults > 0 || !h.all && h.caught[holder.Node]) { // admitting a failed sample clears no other shard
			overlooked[holder.Operator] = true
		}
	}
	if len(overlooked) == 0 || h.Operators < 0 {
		return h.Operators
	}
	may := h.Operators - len(lapsed)
	if !h.all { // the status would have doubted these holders, had its own samples failed
		may = min(may, st.Withstands-len(overlooked))
	}
	return max(may, 0)
}

// Findings are those of a check and of a status of the same time. A check that has not read
// everything knows of most shards only what their holders say.
func (h Health) Findings(st status.Status, standing poll.Standing) status.Findings {
	f, settled := st.Findings(standing), h.settles(st)
	if settled {
		f.Lost, f.Doubtful, f.Missing = 0, 0, 0
	}
	f.Lost = max(f.Lost, len(h.Lost))
	f.Missing = max(f.Missing, int64(h.Shards-h.Present))
	f.Margin = (settled || f.Margin) && (h.Segments == 0 || st.MarginSafe(h.operatorsAfter(st)))
	f.Wrong = len(h.IllCoded) + len(h.False) + len(h.Broken) + h.amiss + int(min(h.Missing, 1))
	return f
}

// Less returns h with no margin that rests on what holders say and have failed to prove to a
// status of the same time.
func (h Health) Less(st status.Status) Health {
	worst := st.Report.Worst
	if h.settles(st) || h.Segments == 0 || st.Report.Segments == 0 {
		return h
	}
	if worst.Margin() < h.Margin {
		h.Worst, h.K, h.N, h.Margin = worst.Live, worst.Code.K, worst.Code.N, worst.Margin()
	}
	h.Operators = min(h.operatorsAfter(st), st.Withstands)
	return h
}
