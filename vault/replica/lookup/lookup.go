package lookup

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/denial"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc"
	"holdfast/vault/local"
)

// Lookup names a vault and where to ask for it. Whoever knows a vault's ID can read
// its charters: nothing in them is secret.
type Lookup struct {
	Vault     ident.CID
	Network   string // learned from the bootstrap node if empty
	Bootstrap []string
	Options   local.Options
	Cache     string // a folder in which to note the verified chain; may be empty
}

// Charters fetches a vault's charters from whoever keeps them: the first and those
// that came into force after it, the newest last. The vault's ID is the first one's
// CID, so nobody can show another vault's.
func (l Lookup) Charters(ctx context.Context) (_ []ledger.Charter, err error) {
	f, nodes, err := l.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return f.Charters(ctx, l.Vault, nodes)
}

// Connect enters the network with a key that is used once.
func (l Lookup) Connect(ctx context.Context) (Finder, []p2p.Node, error) {
	key, err := ident.GenerateKey(rand.Reader)
	if err != nil {
		return Finder{}, nil, err
	}
	host, err := JoinNetwork(ctx, key, l.Network, l.Bootstrap, l.Options.WithDefaults())
	if err != nil {
		return Finder{}, nil, fmt.Errorf("join network: %w", err)
	}
	f := Finder{Host: host, Client: ledgerrpc.NewClient(rpc.Over[p2p.Stream](host), ledgerrpc.Limits{}), options: l.Options, seen: seenIn(l.Cache)}
	nodes, err := WhoMayKnow(ctx, host, l.Vault)
	if err != nil && len(nodes) == 0 {
		return Finder{}, nil, errors.Join(denial.Wrap(poll.ErrNetwork, err), f.Close())
	}
	return f, nodes, nil
}

// strangers is how many nodes are asked for a vault that do not say that they know it. Who says
// so is in the DHT, which can hide somebody; in a small network all are asked.
const strangers = 256

// WhoMayKnow returns the nodes that announce themselves as members of a vault, if there is one
// to look for, and some others.
func WhoMayKnow(ctx context.Context, host *p2p.Host, vault ident.CID) ([]p2p.Node, error) {
	return host.MayKnow(ctx, vault, strangers)
}

// Close leaves the network.
func (f Finder) Close() error {
	f.Client.Close()
	return f.Host.Close()
}

// Charters asks nodes for the charters that have been in force.
func (f Finder) Charters(ctx context.Context, vault ident.CID, nodes []p2p.Node) ([]ledger.Charter, error) {
	chain, err := f.Chain(ctx, vault, nodes)
	return chain.Since(vault), err
}

// Chain asks nodes for the charters that have been in force. The first is known by
// its name; each other counts as far as votes and acks of a quorum of the one before
// prove it, so that whoever has the owner's key alone shows no charter of his own.
func (f Finder) Chain(ctx context.Context, vault ident.CID, nodes []p2p.Node) (ledger.Chain, error) {
	chain, _, err := f.Newest(ctx, vault, nodes)
	return chain, err
}

// Newest is Chain, and also reports whether a further charter was proved and has not arrived, or
// the newest has a rival. It may fail with ErrTwoChains.
func (f Finder) Newest(ctx context.Context, vault ident.CID, nodes []p2p.Node) (_ ledger.Chain, outdated bool, _ error) {
	chain, err := f.firstChain(ctx, vault, nodes)
	if err != nil {
		return ledger.Chain{}, false, err
	}
	follower := Follower(f.Client, Keys(nodes), poll.AskLimit)
	follower.Missed = func(ledger.Entry) { outdated = true }
	if chain, err = follower.Follow(ctx, chain); err != nil {
		return chain, outdated, err
	}
	seen := f.seen.read()
	if chain, err = (Choice{f.Client, nodes, seen, f.options}).Settle(ctx, chain, 1); err != nil {
		return chain, false, err
	}
	if seen.Defined() && numberBy(chain, seen) == 0 { // the nodes show less than before, or only a forged chain
		return chain, true, nil
	}
	f.seen.write(chain)
	if outdated {
		return chain, true, nil
	}
	chain, disputed := follower.Longest(ctx, chain)
	return chain, disputed, nil
}

// firstChain returns the chain that has only a vault's first charter.
func (f Finder) firstChain(ctx context.Context, vault ident.CID, nodes []p2p.Node) (ledger.Chain, error) {
	found := f.ask(ctx, nodes, firstOf(vault), func(ctx context.Context, m *ledgerrpc.Member) ([]ident.Signed, error) {
		return m.Short().Charters(ctx, vault)
	})
	first, err := f.first(ctx, vault, found)
	if err != nil {
		return ledger.Chain{}, err
	}
	return ledger.NewChain(first)
}

// AskNodes asks all nodes at once. Beside is as in poll.Wait.
func AskNodes[T any](ctx context.Context, nodes []p2p.Node, beside int, question func(ctx context.Context, node ident.PublicKey) (T, error)) []poll.Answer[T] {
	var asked []ledger.Member
	for _, n := range nodes {
		asked = append(asked, ledger.Member{Node: n.Certificate.Node, Name: n.Certificate.Name})
	}
	wait := poll.Wait{Enough: len(asked), Limit: poll.AskLimit, Beside: beside}
	return poll.Gather(ctx, asked, wait, func(ctx context.Context, m ledger.Member) (T, error) { return question(ctx, m.Node) })
}
