package census

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/networkrpc"
)

// awayUntil returns the end of the absence that a node has announced, or zero.
//
// SPEC: A node that answers speaks for itself. For a silent one it takes the word of two nodes, or of the only one that answers.
func awayUntil(node ident.PublicKey, reports []networkrpc.Report, now time.Time) time.Time {
	var ends []time.Time
	answering := 0
	for _, r := range reports {
		if !r.Answered {
			continue
		}
		answering++
		end := endIn(r.About, node, now)
		if r.Node == node {
			return end
		}
		if !end.IsZero() {
			ends = append(ends, end)
		}
	}
	witnesses := min(answering, 2)
	if len(ends) == 0 || len(ends) < witnesses {
		return time.Time{}
	}
	slices.SortFunc(ends, time.Time.Compare)
	return ends[len(ends)-witnesses]
}

// endIn returns the end of a node's absence in one answer, if that is still to come and could have been announced.
func endIn(a networkrpc.About, node ident.PublicKey, now time.Time) time.Time {
	i := slices.IndexFunc(a.Absent, func(one networkrpc.Absence) bool { return one.Node == node })
	if i < 0 {
		return time.Time{}
	}
	end := ledger.Time(a.Absent[i].Until)
	if left := end.Sub(now); left <= 0 || left > p2p.MaxAway+ledger.ClockSkew {
		return time.Time{}
	}
	return end
}

// AwayText words the end of an announced absence.
func AwayText(until time.Time) string { return "away until " + until.UTC().Format(time.DateOnly) }
