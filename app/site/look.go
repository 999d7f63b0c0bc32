package site

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/node/admission"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/network/census"
	"holdfast/p2p/network/pass"
	"holdfast/p2p/networkrpc"
)

// Patience is how long a node usually gets to answer while a person waits.
const Patience = 5 * time.Second

// View is a network as a site sees it.
type View struct {
	List *network.List
	Self ident.PublicKey // the site's participant; zero if it has neither pass nor node
	Rows []census.Row

	Admissions admission.Overview

	HasNode bool          // the site has a node of this network, which need not run
	Server  ledger.Server // of that node

	// Bootstrap has an address of each node that has answered. If it is empty, the list is the last that was saved.
	Bootstrap []string

	// Entrance is the operator of the only open node, if others depend on it and it has no host name.
	Entrance string
}

// Look brings the list up to date and asks all nodes about themselves. It needs neither the site's own node nor any
// particular other, and a node that hangs delays it by wait. Without a network the error is pass.ErrNone.
func (s Site) Look(ctx context.Context, wait time.Duration) (View, error) {
	k, err := s.open()
	if err != nil {
		return View{}, err
	}
	v := View{Self: k.Self, HasNode: k.withNode}
	if k.withNode {
		v.Server = s.Server()
	}
	if v.Self.IsZero() {
		v.Self = v.Server.Operator
	}
	var reports []networkrpc.Report
	if h, err := s.connect(ctx, k, wait); err == nil {
		defer h.Close()
		reports = survey(ctx, k.Network, h, wait)
		greetAll(ctx, h, reports, wait)
		if k.List != nil {
			v.Admissions = s.admissionsIn(ctx, h, k.List, reports, wait)
		}
		if n, sole := p2p.SoleEntrance(h.Known()); sole && k.List != nil {
			p, _ := k.List.OfNode(n.Certificate.Node)
			v.Entrance = p.Label
		}
		for _, r := range reports {
			if at := h.At(r.Node); r.Answered && at != "" {
				v.Bootstrap = append(v.Bootstrap, at)
			}
		}
	}
	switch {
	case ctx.Err() != nil:
		return v, ctx.Err()
	case k.List == nil:
		return v, fmt.Errorf("network %s is %w, and this machine's list of participants is lost", k.Name, p2p.ErrUnreachable)
	}
	v.List, v.Rows = k.List, census.Of(k.List, v.Self, reports, time.Now())
	v.Admissions.Unseated = slices.DeleteFunc(v.Admissions.Unseated, v.needsNoVote)
	return v, nil
}

// needsNoVote reports whether an operator has announced its absence, or the site has voted for its removal already.
func (v View) needsNoVote(op admission.Operator) bool {
	return slices.ContainsFunc(v.Rows, func(r census.Row) bool {
		isSettled := slices.ContainsFunc(r.Asked, census.Node.IsAway) || slices.Contains(r.Against, v.Self)
		return r.Key == op.Key && isSettled
	})
}

// survey makes a round, and then asks the nodes that it has not found silent.
func survey(ctx context.Context, n *pass.Network, h *p2p.Host, wait time.Duration) []networkrpc.Report {
	limited, cancel := pace.Within(ctx, wait)
	round, _ := n.Refresh(limited, h) // the reports show who is silent, and the saved list is a cache
	cancel()
	if n.List == nil {
		return nil
	}
	nodes := slices.DeleteFunc(n.List.Nodes(), func(node ident.PublicKey) bool {
		answered, asked := round[node]
		return asked && !answered
	})
	limited, cancel = pace.Within(ctx, wait)
	defer cancel()
	return networkrpc.Over(h).Survey(limited, nodes)
}

// greetAll learns where the nodes that have answered are. A request alone exchanges no hello.
func greetAll(ctx context.Context, h *p2p.Host, reports []networkrpc.Report, wait time.Duration) {
	ctx, cancel := pace.Within(ctx, wait)
	defer cancel()
	fan.Each(reports, networkrpc.AtOnce, func(r networkrpc.Report) {
		if r.Answered {
			_, _ = h.Greet(ctx, r.Node) // its report stands in any case
		}
	})
}

// learnAddrs gives a founder's home its first addresses, so that it finds the network without the node's folder.
func (s Site) learnAddrs(ctx context.Context) {
	if n, err := pass.Open(s.Home); err == nil && len(n.Bootstrap()) == 0 {
		_, _ = s.Look(ctx, Patience) // any later look does the same
	}
}
