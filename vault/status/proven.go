package status

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/placement/holdings"
)

// This file tells a loss from an absence. Shards are lost if their holder answers and cannot show them. They are
// only out of reach while it is silent, is busy or lacks a volume. Both count against the verdict, but they need
// different steps.

// absent reports whether the holder may still have the shards that it has not shown.
func (h HolderStatus) absent() bool {
	return h.Err != nil || h.Partial || h.Skipped > 0 || h.Scant && h.Unshown == 0 && len(h.lacking()) == 0
}

// Absent names the operators that may still have shards which they have not shown.
func (st Status) Absent() []string { return st.namesOf(HolderStatus.absent) }

// Lacking names the operators that answer, and have lost shards.
func (st Status) Lacking() []string {
	return st.namesOf(func(h HolderStatus) bool { return !h.absent() && h.Missing > 0 })
}

func (st Status) namesOf(chosen func(HolderStatus) bool) (names []string) {
	for _, h := range st.Holders {
		if chosen(h) && !slices.Contains(names, h.Name) {
			names = append(names, h.Name)
		}
	}
	return names
}

// knowledge says how it is known that the holder has the shards which it was not found to lack.
func (h HolderStatus) knowledge() holdings.Knowledge {
	switch {
	case h.Scant && h.Unshown > 0:
		return h.notShown()
	case h.Err != nil, h.Scant:
		return holdings.Unknown
	case h.Doubted:
		return holdings.Remembered
	}
	return holdings.Proved
}

// notShown says what it means that the holder has not shown a shard.
func (h HolderStatus) notShown() holdings.Knowledge {
	if h.absent() {
		return holdings.Unknown
	}
	return holdings.Gone
}

func (st *Status) noteLacking(h HolderStatus) {
	for _, sh := range h.lacking() {
		st.noteNotShown(h, sh)
	}
}

// noteNotShown never calls a shard gone that may still be on its way back from the holder's trash.
func (st *Status) noteNotShown(h HolderStatus, sh custody.Shard) {
	knowledge := h.notShown()
	if st.returning.Has(sh.Segment) {
		knowledge = holdings.Unknown
	}
	st.held.NoteShard(sh, knowledge)
}

// weighProven says what would be left of a weighed status if every absent holder came back whole.
func (st *Status) weighProven() {
	if st.Whole() {
		return
	}
	m, gone := st.held.Custody(), st.held.Missing(holdings.Gone)
	if st.Report.LostCount > 0 {
		st.Gone = min(st.Report.LostCount, m.Judge(gone).LostCount)
	}
	st.Depleted = len(st.Lacking()) > 0 && (!st.MarginSafe(m.Withstands(gone)) || len(st.held.Exposed(holdings.Gone)) > 0)
}

// silentMembers returns the nodes of the members that have not answered the last Sync.
func (insp *Inspector) silentMembers() (nodes []ident.PublicKey) {
	for _, a := range insp.Heard() {
		if a.Err != nil {
			nodes = append(nodes, a.Member.Node)
		}
	}
	return nodes
}
