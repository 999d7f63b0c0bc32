package status

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p"
	"holdfast/placement/holdings"
	"holdfast/vault/holders"
	"holdfast/vault/segments"
)

// This file gives package holdings the facts that a status has found.

// Rule returns what the vault's data must survive to be called safe. It asks no node.
func (insp *Inspector) Rule() holdings.Rule {
	var all []custody.Holder
	for _, node := range insp.History.Introduced.Nodes {
		all = append(all, custody.Holder{Node: node, Operator: segments.OperatorOf(insp.Replica, node)})
	}
	return holdings.RuleOf(insp.Charter(), insp.findStore(all).failing())
}

// failing returns the seats that fail with each disk.
func (s ownStore) failing() (all []holdings.Disk) {
	for _, d := range s.disks {
		operators := map[ident.PublicKey]bool{}
		for _, node := range d.Nodes {
			if operator, admitted := s.admitted[node]; admitted {
				operators[operator] = true
			}
		}
		all = append(all, holdings.Disk{Number: d.Number, Nodes: d.Nodes, Seats: len(operators)})
	}
	return all
}

// newHoldings returns holdings with the open logs, in which nothing is noted of the segments yet.
func (st Status) newHoldings(m *custody.Map) *holdings.Holdings {
	held := holdings.New(m, holdings.RuleOf(st.charter, st.store.failing()))
	if st.Buckets == nil {
		return held
	}
	for _, open := range st.Buckets.Open {
		l := holdings.Log{K: open.K}
		for i, seat := range open.Seats {
			row := holdings.Row{Node: seat.Node, Operator: seat.Operator, Knowledge: holdings.Unknown}
			if open.Has[i] {
				row.Knowledge = holdings.Proved
			}
			l.Rows = append(l.Rows, row)
		}
		held.Logs = append(held.Logs, l)
	}
	return held
}

// weighRepair finds out whether the members can bring back the missing shards of a weighed status.
func (insp *Inspector) weighRepair(st *Status) {
	if st.Whole() && !st.exposed() {
		return
	}
	receivers := insp.holders.NewPlacer([16]byte{}, st.up).Candidates
	st.names = map[ident.PublicKey]string{}
	for i, c := range receivers {
		st.names[c.Operator] = holders.OperatorName(insp.Replica, c.Operator)
		if !st.serves(c.Node) {
			receivers[i].Weight = 0
		}
	}
	st.held.Receivers = receivers
	st.repair = st.held.Repair()
}

// serves reports whether a node would take shards if it had room.
func (st Status) serves(node ident.PublicKey) bool {
	at := slices.IndexFunc(st.up, func(n p2p.Node) bool { return nodeOf(n) == node })
	if at < 0 || slices.ContainsFunc(st.Holders, func(h HolderStatus) bool { return h.Node == node && h.silent() }) {
		return false
	}
	n := st.up[at]
	if st.spaces.hasFault(n) {
		return false
	}
	return n.StateAt(st.Asked) == p2p.Serving && !n.TooOldFor(st.charter.V) && ledger.CheckHolder(st.charter, n.Certificate, st.Asked) == nil
}

// failing names the operators whose nodes say that their disks fail.
func (st Status) failing() (names []string) {
	for _, n := range st.up {
		if st.spaces[nodeOf(n)].Failing {
			names = append(names, st.nameOfNode(n))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// full returns the operators that serve, and have no room.
func (st Status) full() (operators []ident.PublicKey) {
	if st.held == nil {
		return nil
	}
	for _, c := range st.held.Receivers {
		if c.Weight > 0 && c.Space <= 0 {
			operators = append(operators, c.Operator)
		}
	}
	return operators
}

func (st Status) operatorNames(operators []ident.PublicKey) (names []string) {
	for _, o := range operators {
		names = append(names, st.names[o])
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// CountCopies takes in the off-site copies that this machine knows. Unseen says that another machine may keep one too.
// The verdict and the margins stay those of the nodes.
func (st *Status) CountCopies(copies []holdings.Copy, unseen bool) {
	if st.CopiesUnseen = unseen; st.Gone > 0 && st.held != nil {
		st.Rescue = st.held.Rescue(copies)
	}
	best, survives := holdings.Survivor(copies)
	st.OnlyHere.Nodes = st.OnlyHere.Nodes && !survives
	p := st.Places
	if p == nil {
		return
	}
	p.CopySurvives, p.CopiesUnseen = survives, unseen
	if best.Behind {
		p.CopyLacksSince = best.AsOf
	}
}

// IsLost reports whether some segment is Gone, and in none of the copies that were counted.
func (st Status) IsLost() bool {
	return st.Gone > 0 && (len(st.Rescue.From) == 0 || st.Rescue.Lost > 0)
}
