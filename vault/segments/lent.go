package segments

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/index"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// Lenders returns the entries of other lanes that introduce segments of a reference set. The history knows their
// segments afterwards.
func Lenders(ctx context.Context, rep *replica.Replica, set ledger.Set) (out []history.Link, _ error) {
	for _, l := range set.Lanes {
		if l.Lane == set.Lane {
			continue
		}
		if err := readIntroducers(ctx, rep, l.Lane, l.Numbers); err != nil {
			return nil, err
		}
		out = append(out, readWith(rep.History, l.Lane, rep.History.Height(l.Lane), func(_ ident.CID, in history.Introduced) bool {
			return l.Numbers.Meets(ledger.Span{First: in.First, Count: int64(in.Count)})
		})...)
	}
	return out, nil
}

// Introducing returns the entries of a lane that were read and introduce one of some segments, lowest first.
func Introducing(rep *replica.Replica, lane ident.PublicKey, wanted map[ident.CID]bool) []history.Link {
	return readWith(rep.History, lane, rep.History.Height(lane), func(_ ident.CID, in history.Introduced) bool { return in.IntroducesAny(wanted) })
}

// Enter lets an index locate the segments of entries that were read.
func Enter(ctx context.Context, rep *replica.Replica, x *index.Index, links []history.Link) error {
	links = slices.DeleteFunc(slices.Clone(links), func(l history.Link) bool {
		first, _ := history.NextRow(rep.History.Introduced.Entries[l.CID].Rows)
		_, known, _ := x.Segment(first.Segment) // AddSegments meets the same fault
		return known
	})
	rep.FetchBodies(ctx, links)
	for _, l := range links {
		segs, err := OfEntry(ctx, rep, l, rep.History.Introduced.Entries[l.CID].First)
		if err == nil {
			err = x.AddSegments(l.CID, segs)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
