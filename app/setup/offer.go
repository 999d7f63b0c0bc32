package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/app/site"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/network/pass"
	"holdfast/vault/holders"
)

const (
	// A node behind NAT needs some seconds after its start to find a relay.
	newcomerAge  = 2 * time.Minute
	newcomerWait = 30 * time.Second
	lookAgain    = 3 * time.Second

	firstAddrs = 8 // by which a new vault enters the network

	mostSpace = 1 << 50 // keeps a sum of the nodes' claims from overflowing
)

// Operator is one that an owner may choose.
type Operator struct {
	Key      ident.PublicKey
	Name     string           // its own claim; empty if unknown
	Own      bool             // this machine's pass is its
	Obstacle holders.Obstacle // none if it takes data now
	Space    int64            // that its nodes announce
	// Inviters begins with the participant that invited it, and ends with the founder. It is empty for the
	// founder, and in an open network.
	Inviters []network.Participant
	since    time.Time
	zone     string
}

// Offer is what a network offers to a new vault.
type Offer struct {
	Network   string
	Closed    bool
	Bootstrap []string
	Operators []Operator // by name

	reach reach
	nodes []p2p.Node // that have answered
}

// Survey looks at the network of this machine's pass, or else at the open one behind some addresses. Without
// either, the error is pass.ErrNone. It waits a little for newcomers that are not ready, and calls waits once before.
func Survey(ctx context.Context, here site.Site, bootstrap []string, now func() time.Time, waits func([]Operator)) (Offer, error) {
	end := time.Now().Add(newcomerWait)
	for first := true; ; first = false {
		o, err := look(ctx, here, bootstrap, now())
		late := slices.DeleteFunc(slices.Clone(o.Operators), func(op Operator) bool { return !op.isStarting(now()) })
		if err != nil || len(late) == 0 || time.Now().After(end) {
			return o, err
		}
		if first {
			waits(late)
		}
		select {
		case <-ctx.Done():
			return o, ctx.Err()
		case <-time.After(lookAgain):
		}
	}
}

// Silent reports whether no node of the operator has answered.
func (op Operator) Silent() bool {
	return op.Obstacle == holders.NotFound || op.Obstacle == holders.Unreachable
}

func (op Operator) isStarting(now time.Time) bool {
	return (op.Silent() || op.Obstacle == holders.NoSpace) && now.Sub(op.since).Abs() < newcomerAge
}

func look(ctx context.Context, here site.Site, bootstrap []string, now time.Time) (Offer, error) {
	n, err := pass.Open(here.Home)
	if err == nil && n.Self.IsZero() {
		err = pass.ErrNone
	}
	switch {
	case err == nil:
		return lookClosed(ctx, here, bootstrap, now)
	case !errors.Is(err, pass.ErrNone) || len(bootstrap) == 0:
		return Offer{}, err
	}
	h, err := pass.Dial(ctx, "", bootstrap)
	if err != nil {
		return Offer{}, err
	}
	defer h.Close()
	up, err := h.Nodes(ctx)
	if len(up) == 0 && err != nil {
		return Offer{}, err
	}
	census := holders.TakeCensus(ctx, h, nil, up)
	o := Offer{Network: h.Network(), Bootstrap: bootstrap, Operators: operatorsOf(census, now), reach: surveyReach(ctx, h, census.Up), nodes: census.Up}
	return o, ctx.Err()
}

func lookClosed(ctx context.Context, here site.Site, bootstrap []string, now time.Time) (Offer, error) {
	n, err := here.Look(ctx, 2*site.Patience)
	if err != nil {
		return Offer{}, err
	}
	o := Offer{Network: n.List.Name(), Closed: true, Bootstrap: slices.Concat(bootstrap, n.Bootstrap[:min(len(n.Bootstrap), firstAddrs)])}
	if self, ok := n.List.Participant(n.Self); ok && self.State == network.Removed {
		return o, fmt.Errorf("network %s: %w", o.Network, network.ErrRemoved)
	}
	if len(o.Bootstrap) == 0 {
		return o, fmt.Errorf("network %s is %w: no operator answers", o.Network, p2p.ErrUnreachable)
	}
	h, err := pass.Dial(ctx, o.Network, o.Bootstrap)
	if err != nil {
		return o, err
	}
	defer h.Close()
	var keys []ident.PublicKey
	q := p2p.Search{Operators: map[ident.PublicKey][]ident.PublicKey{}}
	for _, p := range n.List.Operators() {
		keys, q.Operators[p.Key] = append(keys, p.Key), p.Nodes
	}
	if len(keys) == 0 {
		return o, nil
	}
	up, _ := h.NodesOf(ctx, q) // the census names those that were not found
	o.Operators, o.reach = operatorsOf(holders.Census{Listed: keys, Up: up}, now), surveyReach(ctx, h, up)
	o.nodes = up
	for i := range o.Operators {
		op := &o.Operators[i]
		p, _ := n.List.Participant(op.Key)
		op.Name, op.Own, op.since, op.Inviters = p.Name, p.Key == n.Self, p.Since, invitersOf(n.List, p)
	}
	slices.SortFunc(o.Operators, byName)
	return o, ctx.Err()
}

func operatorsOf(c holders.Census, now time.Time) (all []Operator) {
	usable, others := c.Sort(ledger.CharterV2, now)
	for key, nodes := range usable {
		op := Operator{Key: key, Name: nodes[0].Certificate.Name, zone: nodes[0].Certificate.Zone}
		for _, n := range nodes {
			op.Space += min(max(n.Space, 0), mostSpace)
		}
		all = append(all, op)
	}
	for _, u := range others {
		all = append(all, Operator{Key: u.Operator, Name: u.Name, Obstacle: u.Why})
	}
	slices.SortFunc(all, byName)
	return all
}

func byName(a, b Operator) int { return cmp.Or(cmp.Compare(a.Name, b.Name), a.Key.Compare(b.Key)) }

func invitersOf(l *network.List, p network.Participant) (chain []network.Participant) {
	for {
		by, ok := l.Participant(p.InvitedBy)
		if !ok || slices.ContainsFunc(chain, func(seen network.Participant) bool { return seen.Key == by.Key }) {
			return chain
		}
		chain, p = append(chain, by), by
	}
}

// Find returns the operator that a key, a fingerprint or a name means. Keys go first: an operator may
// take another's fingerprint as its name.
func (o Offer) Find(ref string) (Operator, error) {
	ref = typed.Plain(ref)
	var named []Operator
	for _, op := range o.Operators {
		if ref == op.Key.String() || ref == op.Key.Short() {
			return op, nil
		}
		if typed.Place(typed.Plain(op.Name)) == typed.Place(ref) {
			named = append(named, op)
		}
	}
	switch len(named) {
	case 0:
		return Operator{}, fmt.Errorf("network %s has no operator %.80q", o.Network, ref)
	case 1:
		return named[0], nil
	}
	return Operator{}, fmt.Errorf("%d operators are called %.80q; give a fingerprint, such as %s", len(named), ref, named[0].Key.Short())
}
