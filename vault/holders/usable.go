package holders

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p"
)

// This file holds the rule of why an operator cannot take new shards.

// Obstacle is why an operator or node takes no new shards. The zero value is none.
type Obstacle string

// The obstacles.
const (
	NotFound    Obstacle = "not_found"
	Unreachable Obstacle = "unreachable"
	Expired     Obstacle = "certificate_expired"
	TooOld      Obstacle = "too_old"
	Draining    Obstacle = "draining"
	Away        Obstacle = "away"
	NoSpace     Obstacle = "no_space"
)

// Text says it in a sentence about the operator.
func (o Obstacle) Text() string {
	switch o {
	case NotFound:
		return "no node of it was found in the network"
	case Unreachable:
		return "its node cannot be dialled: it is down, or behind a firewall or router"
	case Expired:
		return "its node's certificate has expired or is not valid yet"
	case TooOld:
		return "its node runs a holdfast that is too old for this vault"
	case Draining:
		return "its node is draining"
	case Away:
		return "its node has announced an absence"
	case NoSpace: // a node that others cannot dial announces the same as a full one
		return "its node offers no space: it is full, or other nodes cannot dial it"
	}
	return string(o)
}

// ObstacleOf judges a node that has answered, for a charter of a version.
func ObstacleOf(n p2p.Node, version int64, now time.Time) Obstacle {
	switch state := n.StateAt(now); {
	case n.Certificate.ValidAt(now) != nil:
		return Expired
	case n.TooOldFor(version):
		return TooOld
	case state == p2p.Draining:
		return Draining
	case state == p2p.Away:
		return Away
	case n.Space <= 0:
		return NoSpace
	}
	return ""
}

// Unusable is an operator of which no node takes new shards.
type Unusable struct {
	Operator ident.PublicKey
	Name     string // its own claim; empty if no node of it was found
	Why      Obstacle
}

// Who returns the name, if one is known, and the fingerprint.
func (u Unusable) Who() string {
	if u.Name == "" {
		return "operator " + u.Operator.Short()
	}
	return fmt.Sprintf("operator %q (%s)", u.Name, u.Operator.Short())
}

// Census is what a search has found of some operators.
type Census struct {
	Listed []ident.PublicKey // who was looked for; all operators of the network if empty
	Up     []p2p.Node        // the nodes that answered
	Down   []p2p.Node        // those of which only a record was found
}

// TakeCensus adds to the result of a search the nodes that did not answer.
func TakeCensus(ctx context.Context, host *p2p.Host, listed []ident.PublicKey, up []p2p.Node) Census {
	c := Census{Listed: listed, Up: up}
	missing := func(o ident.PublicKey) bool {
		return !slices.ContainsFunc(up, func(n p2p.Node) bool { return n.Certificate.Operator == o })
	}
	if len(listed) == 0 || slices.ContainsFunc(listed, missing) {
		c.Down = host.Unanswered(ctx, up)
	}
	return c
}

// AskAgain returns the census after a second round for the listed operators of whom no node has answered.
//
// SPEC: Before a new vault leaves out a named operator whose nodes are silent, these get a second round too.
func (c Census) AskAgain(ctx context.Context, host Insister) Census {
	var silent []ident.PublicKey
	for _, down := range c.Down {
		operator := down.Certificate.Operator
		isSibling := func(n p2p.Node) bool { return n.Certificate.Operator == operator }
		if slices.Contains(c.Listed, operator) && !slices.ContainsFunc(c.Up, isSibling) {
			silent = append(silent, down.Certificate.Node)
		}
	}
	if len(silent) == 0 || !host.Insist(ctx, silent) {
		return c
	}
	late := slices.DeleteFunc(host.Greeted(), func(n p2p.Node) bool { return !slices.Contains(silent, n.Certificate.Node) })
	c.Up = p2p.Union(c.Up, late)
	c.Down = slices.DeleteFunc(slices.Clone(c.Down), func(down p2p.Node) bool {
		return slices.ContainsFunc(late, func(n p2p.Node) bool { return n.Certificate.Node == down.Certificate.Node })
	})
	return c
}

// Insister tries all ways to silent nodes. *p2p.Host is one.
type Insister interface {
	Insist(ctx context.Context, nodes []ident.PublicKey) bool
	Greeted() []p2p.Node
}

// Sort returns the nodes that take shards under a charter of a version, by operator, and every other
// operator of the census with the reason, sorted by name.
func (c Census) Sort(version int64, now time.Time) (usable map[ident.PublicKey][]p2p.Node, others []Unusable) {
	usable = map[ident.PublicKey][]p2p.Node{}
	known := map[ident.PublicKey]Unusable{}
	for _, o := range c.Listed {
		known[o] = Unusable{Operator: o, Why: NotFound}
	}
	for i, n := range slices.Concat(c.Down, c.Up) { // the word of a node that answered counts last
		o, why := n.Certificate.Operator, Unreachable
		if _, listed := known[o]; !listed && len(c.Listed) > 0 {
			continue
		}
		if i >= len(c.Down) {
			why = ObstacleOf(n, version, now)
		}
		known[o] = Unusable{o, n.Certificate.Name, why}
		if why == "" {
			usable[o] = append(usable[o], n)
		}
	}
	for o, u := range known {
		if len(usable[o]) == 0 {
			others = append(others, u)
		}
	}
	slices.SortFunc(others, func(a, b Unusable) int { return cmp.Or(cmp.Compare(a.Name, b.Name), a.Operator.Compare(b.Operator)) })
	return usable, others
}
