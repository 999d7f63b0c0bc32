package status

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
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

// weighProven says what would be left of a weighed status if every absent holder came back whole.
func (st *Status) weighProven(m *custody.Map) {
	if st.Whole() {
		return
	}
	proven := m.Loss()
	for _, h := range st.Holders {
		switch {
		case h.absent():
		case h.Scant && h.Unshown > 0:
			proven.Holder(h.holder)
		default:
			for _, sh := range h.lacking() {
				proven.Shard(sh.Segment, sh.Index)
			}
		}
	}
	if st.Gone = st.Report.LostCount; st.Gone > 0 && len(st.Absent()) > 0 {
		st.Gone = min(st.Gone, m.Judge(proven).LostCount)
	}
	st.Depleted = len(st.Lacking()) > 0 && !st.MarginSafe(m.Withstands(proven))
}

// refusesReplacement reports whether a vault could never give the seats of some nodes to new operators. Without
// any of its members among them, it judges the replacement of one.
func refusesReplacement(chain ledger.Chain, nodes []ident.PublicKey, now time.Time) bool {
	ch := chain.Current()
	next := ch
	next.Number, next.Vault, next.Prev, next.Members = ch.Number+1, chain.ID(), ch.CID(), slices.Clone(ch.Members)
	named := func(m ledger.Member) bool { return slices.Contains(nodes, m.Node) }
	for i, m := range ch.Members {
		if named(m) || i == 0 && !slices.ContainsFunc(ch.Members, named) {
			stranger := ident.NewPrivateKey([32]byte{byte(i)}).Public()
			next.Members[i] = ledger.Member{Operator: stranger, Name: m.Name, Node: stranger, Vote: m.Vote, Zone: m.Zone}
		}
	}
	slices.SortFunc(next.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	return chain.Waiting(next, now).Check() != nil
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
