package charters

import (
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/vault/holders"
)

// This file holds the rule that an owner who names a new operator learns if it cannot take shards.

// UnusableError says that operators cannot become members, because no node of theirs answers. It is a
// poll.ErrTooFewNodes.
type UnusableError struct{ Operators []holders.Unusable }

func (e *UnusableError) Error() string {
	text := poll.ErrTooFewNodes.Error()
	for i, u := range e.Operators {
		separator := "; "
		if i == 0 {
			separator = ": "
		}
		text += fmt.Sprintf("%s%s cannot become a member: %s", separator, u.Who(), u.Why.Text())
	}
	return text
}

func (e *UnusableError) Unwrap() error { return poll.ErrTooFewNodes }

// membersOf chooses a node of each operator: one that takes shards if possible, with the most space.
func (chg *Changer) membersOf(ctx context.Context, operators []ident.PublicKey, version int64) (members []ledger.Member, err error) {
	nodes, err := chg.Host.NodesOf(ctx, holders.NodesOf(chg.Replica, operators))
	if err != nil && len(nodes) == 0 {
		return nil, denial.Wrap(poll.ErrNetwork, err)
	}
	usable, others := holders.TakeCensus(ctx, chg.Host, operators, nodes).Sort(version, chg.Options.Now())
	others = slices.DeleteFunc(others, func(u holders.Unusable) bool { return u.Why != holders.NotFound && u.Why != holders.Unreachable })
	if len(others) > 0 {
		return nil, &UnusableError{others}
	}
	for _, o := range operators {
		own := usable[o]
		if len(own) == 0 {
			own = nodes
		}
		members = append(members, roomiest(own, o))
	}
	return members, nil
}

// roomiest returns the node with the most space of an operator that has one in the list.
func roomiest(nodes []p2p.Node, operator ident.PublicKey) ledger.Member {
	best := p2p.Node{Space: -1}
	for _, n := range nodes {
		if n.Certificate.Operator == operator && n.Space > best.Space {
			best = n
		}
	}
	c := best.Certificate
	return ledger.Member{Operator: c.Operator, Name: c.Name, Node: c.Node, Vote: c.Vote, Zone: c.Zone}
}

// unusableIn returns the operators that a successor seats or admits anew, and that take no shards now.
func (chg *Changer) unusableIn(ctx context.Context, next ledger.Charter) []holders.Unusable {
	operators := slices.DeleteFunc(slices.Clone(next.Admitted), chg.Charter().Admits)
	for _, m := range chg.newMembers(next) {
		operators = append(operators, m.Operator)
	}
	if len(operators) == 0 {
		return nil
	}
	nodes, _ := chg.Host.NodesOf(ctx, holders.NodesOf(chg.Replica, operators)) // without an answer they are not found
	_, others := holders.TakeCensus(ctx, chg.Host, operators, nodes).Sort(next.V, chg.Options.Now())
	return others
}
