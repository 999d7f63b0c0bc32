package lookup

import (
	"context"
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/poll"
	"holdfast/vault/local"
)

// This file holds the rule of when a machine goes on with a node that it has never met.
//
// SPEC: The node is proved if the newest charter names it as a member or a candidate.

// ErrNotNamed says that the charters do not prove a node.
var ErrNotNamed = errors.New("the vault's newest rules do not name that node")

// Verified is what a machine knows of a vault's charters. A guardian's is zero: see Lookup.Cache.
type Verified struct {
	Chain ledger.Chain
	Seen  ident.CID // see Choice
}

// Proof is the nodes that the charters have proved, and that have answered.
type Proof struct {
	Network  string
	Names    []string      // of their operators, by the charter
	Addrs    []string      // with /p2p/
	Listings []p2p.Listing // for the address book
}

// Prove returns those of some nodes that a vault's newest charter names. Bootstrap has their addresses, and those that
// the machine has saved. It writes nothing, not even to the address book. It may fail with ErrTwoChains.
func (l Lookup) Prove(ctx context.Context, wanted []ident.PublicKey, known Verified) (Proof, error) {
	// A forger names no honest node, so all that this machine has ever reached are asked for a rival.
	l.Bootstrap = slices.Concat(l.Bootstrap, l.bookedAddrs())
	l.Options.Book = nil
	f, nodes, err := l.Connect(ctx)
	if err != nil {
		return Proof{}, err
	}
	defer f.Close()
	chain, err := f.continued(ctx, l.Vault, nodes, known)
	if err != nil {
		return Proof{}, err
	}
	proof, failed := Proof{Network: chain.Current().Network}, ErrNotNamed
	var proved []p2p.Node
	for _, s := range chain.Current().Servers() {
		if !slices.Contains(wanted, s.Node) {
			continue
		}
		n, err := f.Host.Greet(ctx, s.Node)
		if err != nil {
			failed = err
			continue
		}
		proved = append(proved, n)
		proof.Names = append(proof.Names, s.Name)
	}
	if len(proved) == 0 {
		return Proof{}, failed
	}
	proof.Addrs = AddrsOf(proved, nodes)
	proof.Listings = slices.DeleteFunc(f.Host.Listings(), func(l p2p.Listing) bool { return !slices.Contains(Keys(proved), l.Node) })
	return proof, nil
}

// bookedAddrs returns where the book has last reached each node of the vault's network.
func (l Lookup) bookedAddrs() (addrs []string) {
	if l.Options.Book == nil {
		return nil
	}
	for _, listed := range l.Options.Book.Read(l.Network, p2p.NodesAt(l.Bootstrap)) {
		if len(listed.Proved) > 0 {
			addrs = append(addrs, p2p.JoinAddr(listed.Proved[0], listed.Node))
		}
	}
	return slices.DeleteFunc(addrs, func(a string) bool { return p2p.CheckAddress(a) != nil })
}

// continued returns the one chain that goes on from what the machine has verified.
func (f Finder) continued(ctx context.Context, vault ident.CID, nodes []p2p.Node, known Verified) (chain ledger.Chain, err error) {
	isVisitor := known.Chain.Len() == 0
	if isVisitor {
		known.Seen = f.seen.read()
		known.Chain, err = f.firstChain(ctx, vault, nodes)
	}
	if errors.Is(err, local.ErrNoVault) {
		return chain, ErrNotNamed
	}
	if err != nil {
		return chain, err
	}
	var missed ledger.Entry
	follower := Follower(f.Client, Keys(nodes), poll.AskLimit)
	follower.Missed = func(e ledger.Entry) { missed = e }
	chain, _ = follower.Follow(ctx, known.Chain) // only Keep fails
	chain, err = Choice{f.Client, nodes, known.Seen, f.options}.Settle(ctx, chain, known.Chain.Len())
	switch {
	case err != nil:
		return chain, err
	case isVisitor && known.Seen.Defined() && numberBy(chain, known.Seen) == 0: // an older chain, or a forged one
		return chain, ErrNotNamed
	case missed.Charter == chain.Current().CID(): // the successor may have expelled the node
		return chain, ErrOutdated
	}
	return chain, nil
}
