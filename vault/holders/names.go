package holders

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// NodesOf looks for all nodes of some operators.
func NodesOf(rep *replica.Replica, operators []ident.PublicKey) p2p.Search {
	q := p2p.Search{Operators: map[ident.PublicKey][]ident.PublicKey{}}
	for _, o := range operators {
		q.Operators[o] = nil
	}
	add := func(operator, node ident.PublicKey) {
		if known, ok := q.Operators[operator]; ok && !slices.Contains(known, node) {
			q.Operators[operator] = append(known, node)
		}
	}
	for _, m := range rep.Charter().Members {
		add(m.Operator, m.Node)
	}
	for _, c := range rep.Contacts.Nodes {
		add(c.Operator, c.Node)
	}
	return q
}

// NodeName returns the name of the operator whose node it is.
func NodeName(rep *replica.Replica, node ident.PublicKey) string {
	return OperatorName(rep, segments.OperatorOf(rep, node))
}

// OperatorName returns how an operator is called: as the charter has it, or else as he has
// called himself in the certificates of his nodes, unless that name would also mean a member or
// another's key, or else by the key.
func OperatorName(rep *replica.Replica, operator ident.PublicKey) string {
	if m, ok := rep.Charter().Member(operator); ok {
		return m.Name
	}
	name := rep.History.Holders.NameOf(operator)
	if c, ok := rep.Charter().Candidate(operator); ok {
		name = c.Name
	}
	if name == "" || meansAnother(rep.Charter(), name) {
		return operator.Short()
	}
	return name
}

// meansAnother reports whether a holder's name, typed into a command, could select somebody else.
func meansAnother(c ledger.Charter, name string) bool {
	_, err := ident.ParsePublicKey(name)
	return err == nil ||
		slices.ContainsFunc(c.Members, func(m ledger.Member) bool { return m.Name == name || history.BeginsKey(name, m.Operator) }) ||
		slices.ContainsFunc(c.Admitted, func(o ident.PublicKey) bool { return history.BeginsKey(name, o) })
}

// Admitted returns the names of the operators who may hold shards and are no members.
func Admitted(rep *replica.Replica) []string {
	var out []string
	for _, operator := range rep.Charter().Admitted {
		if _, member := rep.Charter().Member(operator); !member {
			out = append(out, OperatorName(rep, operator))
		}
	}
	return out
}
