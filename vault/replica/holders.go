package replica

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/vault/index"
)

// NodesOf looks for all nodes of some operators.
func (rep *Replica) NodesOf(operators []ident.PublicKey) p2p.Search {
	q := p2p.Search{Operators: map[ident.PublicKey][]ident.PublicKey{}}
	for _, o := range operators {
		q.Operators[o] = nil
	}
	add := func(operator, node ident.PublicKey) {
		if known, ok := q.Operators[operator]; ok && !slices.Contains(known, node) {
			q.Operators[operator] = append(known, node)
		}
	}
	for _, m := range rep.charter.Members {
		add(m.Operator, m.Node)
	}
	for _, c := range rep.Contacts.Nodes {
		add(c.Operator, c.Node)
	}
	return q
}

// holderOf returns whose node it is: by the charter, or by the certificates that came
// with receipts. Of a node that nothing is known of the operator is the node itself.
func (rep *Replica) holderOf(node ident.PublicKey) index.Holder {
	known, ok := rep.History.Holders.Get(node)
	if m, is := rep.charter.MemberByNode(node); is && (!ok || known.Operator != m.Operator) {
		return index.Holder{Node: node, Operator: m.Operator, Zone: m.Zone}
	}
	if !ok {
		return index.Holder{Node: node, Operator: node}
	}
	return known
}

// OperatorOf returns whose node it is.
func (rep *Replica) OperatorOf(node ident.PublicKey) ident.PublicKey {
	return rep.holderOf(node).Operator
}

// NodeName returns the name of the operator whose node it is.
func (rep *Replica) NodeName(node ident.PublicKey) string {
	return rep.OperatorName(rep.OperatorOf(node))
}

// OperatorName returns how an operator is called: as the charter has it, or else as he has
// called himself in the certificates of his nodes, unless a member has that name, or else
// by the key.
func (rep *Replica) OperatorName(operator ident.PublicKey) string {
	if m, ok := rep.charter.Member(operator); ok {
		return m.Name
	}
	name := rep.History.Holders.NameOf(operator)
	if name == "" || slices.ContainsFunc(rep.charter.Members, func(m ledger.Member) bool { return m.Name == name }) {
		return operator.Short()
	}
	return name
}

// Admitted returns the names of the operators who may hold shards and are no members.
func (rep *Replica) Admitted() []string {
	var out []string
	for _, operator := range rep.charter.Admitted {
		if _, member := rep.charter.Member(operator); !member {
			out = append(out, rep.OperatorName(operator))
		}
	}
	return out
}

// learnHolders reads whose nodes those are that shards have moved to. Without it such a
// node counts as its own operator.
func (rep *Replica) learnHolders() {
	moved, err := rep.Index.Holders()
	if err != nil {
		rep.Options.Log.Debug("cannot determine the operators of the nodes that shards moved to", "error", err)
	}
	for _, h := range moved {
		rep.History.Holders.Know(h)
	}
}
