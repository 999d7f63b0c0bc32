package status

import (
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/buckets/commits"
	"holdfast/vault/datakind"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// This file holds how buckets count. The segments of their commits are like any others. Their open logs are in no
// ledger, so they are weighed by what their seats say.

// weighLogs lowers the margin of a weighed status to that of the open logs, without some nodes.
func (st *Status) weighLogs(gone map[ident.PublicKey]bool) {
	if st.logs = st.Buckets.Without(gone); st.logs.Logs > 0 {
		st.Withstands, st.Nodes = min(st.Withstands, st.logs.Withstands), min(st.Nodes, st.logs.Withstands)
	}
}

// withBuckets adds what the buckets have besides segments. A row that is behind is no fault while enough others have its log.
func (st Status) withBuckets(f Findings) Findings {
	alarm := st.Buckets.Alarm()
	if alarm == bucketview.Unusable {
		f.Wrong++
	}
	logsAreThin := st.logs.Logs > 0 && !st.MarginSafe(st.logs.Withstands) || st.logs.Missing > 0 && st.exposed()
	if f.Lost += st.logs.Lost; alarm == bucketview.Thin || logsAreThin {
		missing := max(st.logs.Missing, int64(len(st.Buckets.Unheard)), 1)
		f.Shards, f.Missing, f.Margin = f.Shards+max(st.logs.Rows, missing), f.Missing+missing, false
	}
	return f
}

// breaksBuckets reports whether the newest state of the buckets needs a lost log or segment.
func (insp *Inspector) breaksBuckets(ctx context.Context, st Status, lost map[ident.CID]bool) (bool, error) {
	if st.Buckets == nil || st.Buckets.Deleted || st.logs.Lost > 0 || len(lost) == 0 {
		return st.logs.Lost > 0, nil
	}
	links := insp.History.Lanes[st.Buckets.Commit.Lane]
	i := slices.IndexFunc(links, func(l history.Link) bool { return l.CID == st.Buckets.Commit.Entry })
	set, err := segments.ReferenceSet(ctx, insp.Replica, links[i], 0)
	if err != nil {
		return false, fmt.Errorf("what the buckets need: %w", err)
	}
	return touches(set, insp.numbersOf(lost)), nil
}

// brokenHolds counts the holds of locked versions that are in force and need a lost segment.
func (insp *Inspector) brokenHolds(ctx context.Context, lost map[ident.CID]bool) (n int, err error) {
	if len(lost) == 0 {
		return 0, nil
	}
	numbers, kept := insp.numbersOf(lost), insp.History.Kept()
	for _, l := range commits.Held(ctx, insp.Replica) {
		set, err := segments.ReferenceSet(ctx, insp.Replica, l, 0)
		if err != nil {
			return 0, fmt.Errorf("what the locked versions need: %w", err)
		}
		if touches(set, numbers) && insp.Options.Now().Before(ledger.Time(kept[l.CID].Until)) {
			n++
		}
	}
	return n, nil
}

// Kinds says which kinds of data the status has judged. It asks for the shards of all of them, and counts none.
func (st Status) Kinds() datakind.Report {
	r := datakind.NewReport()
	r.Cover(datakind.All()...)
	if st.Buckets == nil || st.Buckets.Deleted {
		for _, k := range datakind.InBuckets() {
			r.Handle(k, 0)
		}
	}
	if doubt := st.Buckets.Doubt(); doubt != nil {
		r.Leave(doubt.Error(), datakind.InBuckets()...)
	}
	return r
}
