package lookup

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/vault/local"
)

// This file holds the rule of which chain a reader takes if a vault that follows its operators has several.
//
// SPEC: A reader that finds two final chains of such a vault lists both, and reads and writes nothing until a person names a current operator.

// ErrTwoChains says that nodes prove different charters, of which this machine has verified neither before.
var ErrTwoChains = errkind.New(errkind.Integrity, "the vault has two histories of its rules, and former operators may have forged one")

// Choice is what decides between chains.
type Choice struct {
	Client  *ledgerrpc.Client
	Nodes   []p2p.Node    // that are asked
	Seen    ident.CID     // an entry of the owner's lane that this machine has verified; may be zero
	Options local.Options // for CurrentOperator and Warn
}

// Settle returns a chain that some nodes have proved, or another that they prove and that is known to be the true one.
// Its first verified charters are beyond doubt.
//
// SPEC: No machine leaves a chain that it has verified.
func (c Choice) Settle(ctx context.Context, chain ledger.Chain, verified int) (ledger.Chain, error) {
	for {
		others := Follower(c.Client, Keys(c.Nodes), poll.AskLimit).Branches(ctx, chain, verified)
		if len(others) == 0 {
			return chain, context.Cause(ctx) // nodes that were cut short have proved nothing
		}
		all := append([]ledger.Chain{chain}, others...)
		i := slices.IndexFunc(all, func(one ledger.Chain) bool { return numberBy(one, c.Seen) > verified })
		if i < 0 {
			return c.byOperator(ctx, all, verified)
		}
		chain, verified = all[i], numberBy(all[i], c.Seen)
	}
}

// numberBy returns the number of the charter that an entry has put in force, or 0.
func numberBy(chain ledger.Chain, entry ident.CID) int {
	i := slices.IndexFunc(chain.Successions(), func(l ledger.Link) bool { return l.Entry.CID() == entry })
	if i < 0 {
		return 0
	}
	return i + 2
}

// byOperator takes the chain that the named operator's own nodes show. A forged charter can name any operator as a member.
func (c Choice) byOperator(ctx context.Context, all []ledger.Chain, verified int) (ledger.Chain, error) {
	nodes, err := c.named()
	if err == nil {
		own, _ := Follower(c.Client, nodes, poll.AskLimit).Follow(ctx, ledgerrpc.Unforgeable(all[0], verified)) // only Keep fails
		hasOwn := func(one ledger.Chain) bool { _, has := one.At(own.Current().CID()); return has }
		if len(slices.DeleteFunc(slices.Clone(all), hasOwn)) >= len(all)-1 {
			return own, nil
		}
		err = fmt.Errorf("%w; the node of %s knows neither", ErrTwoChains, visible.Name(c.Options.CurrentOperator))
	}
	for i, one := range all {
		c.Options.WithDefaults().Warn(fmt.Sprintf("history %d %s", i+1, describe(one)))
	}
	return ledger.Chain{}, err
}

// named returns the nodes of the one operator that the person means.
func (c Choice) named() (nodes []ident.PublicKey, _ error) {
	ref := c.Options.CurrentOperator
	if ref == "" {
		return nil, ErrTwoChains
	}
	operators := map[ident.PublicKey]bool{}
	for _, n := range c.Nodes {
		cert := n.Certificate
		if slices.Contains([]string{cert.Name, cert.Operator.Short(), cert.Operator.String(), cert.Server().Fingerprint()}, ref) {
			operators[cert.Operator] = true
			nodes = append(nodes, cert.Node)
		}
	}
	switch len(operators) {
	case 0:
		return nil, fmt.Errorf("%w; no node of %s answers", ErrTwoChains, visible.Name(ref))
	case 1:
		return nodes, nil
	}
	return nil, fmt.Errorf("%w; %s call themselves %s, so give the fingerprint", ErrTwoChains, prose.Plural(len(operators), "operator"), visible.Name(ref))
}

func describe(chain ledger.Chain) string {
	ch := chain.Current()
	var members []string
	for _, m := range ch.Members {
		members = append(members, fmt.Sprintf("%s (%s)", visible.Name(m.Name), m.Operator.Short()))
	}
	return fmt.Sprintf("ends with rule set %d of %s, whose members are %s", ch.Number, ledger.Time(ch.Created).UTC().Format(time.DateOnly), strings.Join(members, ", "))
}
