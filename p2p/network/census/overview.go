package census

import (
	"cmp"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/p2p/network"
	"holdfast/p2p/networkrpc"
)

// Reach says how others reach a node.
type Reach string

// All but Silent are the node's own word, and states of node/wayin.
const (
	Open    Reach = "open"
	Partly  Reach = "partly"
	Relayed Reach = "relayed"
	Shut    Reach = "shut"
	Unknown Reach = "unknown"
	Silent  Reach = "silent" // the node has not answered
)

// Text completes "reached ..." in at most 10 characters.
func (r Reach) Text() string {
	switch r {
	case Open:
		return "directly"
	case Partly:
		return "by some"
	case Relayed:
		return "by relay"
	case Shut:
		return "not at all"
	case Silent:
		return "no answer"
	}
	return "not known"
}

// Node is one node of an operator. Its texts are foreign.
type Node struct {
	Key           ident.PublicKey
	Reach         Reach
	Through       string // the operators of its relays
	Version       string
	Offered, Used int64
	Leaving       bool
	Refusal       string    // the reason, if it is Silent because it has refused to say more
	AwayUntil     time.Time // the end of an absence that it has announced; zero for none
}

// Answered reports whether the node has said anything of itself.
func (n Node) Answered() bool { return n.Reach != Silent }

// IsAway reports whether the node is silent as it has announced.
func (n Node) IsAway() bool { return !n.Answered() && n.Refusal == "" && !n.AwayUntil.IsZero() }

// Row is one participant.
type Row struct {
	network.Participant
	Self    bool
	Inviter network.Participant   // zero for the founder
	Voters  []network.Participant // that vote for its removal; none once that is final
	Asked   []Node                // its nodes; none for a merchant, or if it is removed
}

// Reachable reports whether one of the operator's nodes has answered, and does not know itself to be shut.
func (r Row) Reachable() bool {
	return slices.ContainsFunc(r.Asked, func(n Node) bool { return n.Answered() && n.Reach != Shut })
}

// AwayUntil returns when the first of the operator's nodes is due back, if all are away as announced; otherwise zero.
func (r Row) AwayUntil() (first time.Time) {
	for _, n := range r.Asked {
		if !n.IsAway() {
			return time.Time{}
		}
		if first.IsZero() || n.AwayUntil.Before(first) {
			first = n.AwayUntil
		}
	}
	return first
}

// Of returns the operators, then the merchants, then the removed participants, each by name.
func Of(l *network.List, self ident.PublicKey, reports []networkrpc.Report, now time.Time) (rows []Row) {
	said := map[ident.PublicKey]networkrpc.Report{}
	for _, r := range reports {
		said[r.Node] = r
	}
	for _, p := range l.Participants() {
		row := Row{Participant: p, Self: p.Key == self}
		row.Inviter, _ = l.Participant(p.InvitedBy)
		if p.State != network.Removed {
			for _, key := range p.Against {
				voter, _ := l.Participant(key)
				row.Voters = append(row.Voters, voter)
			}
			for _, key := range p.Nodes {
				n := nodeOf(key, said[key], l.Leaving(p.Key, key))
				n.AwayUntil = awayUntil(key, reports, now)
				row.Asked = append(row.Asked, n)
			}
		}
		rows = append(rows, row)
	}
	slices.SortStableFunc(rows, func(a, b Row) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(typed.Place(a.Name), typed.Place(b.Name)))
	})
	return rows
}

func nodeOf(key ident.PublicKey, r networkrpc.Report, leaving bool) Node {
	if !r.Answered {
		return Node{Key: key, Reach: Silent, Leaving: leaving, Refusal: r.Refusal}
	}
	a := r.About
	n := Node{Key: key, Reach: Reach(a.Reach), Through: a.Through, Version: a.Version, Offered: a.Offered, Used: a.Used, Leaving: leaving || a.Leaving}
	if !slices.Contains([]Reach{Open, Partly, Relayed, Shut}, n.Reach) {
		n.Reach = Unknown
	}
	return n
}

func (r Row) rank() int {
	switch {
	case r.State == network.Removed:
		return 2
	case !r.Operator:
		return 1
	}
	return 0
}
