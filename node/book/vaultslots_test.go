//go:build slow

package book_test

import (
	"errors"
	"fmt"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/node/policy"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// brings makes a peer in a network of its own that brings invented vaults to a node.
type brings struct {
	*nodetest.Bench
	peer ident.PrivateKey
	next int
}

func newcomer(b *nodetest.Bench, network string) *brings {
	peer := ledgertest.Key("peer of " + network)
	if b.Sources == nil {
		b.Sources = map[ident.PublicKey]string{}
	}
	b.Sources[peer.Public()] = network
	return &brings{b, peer, 0}
}

func (a *brings) charter() ident.Signed {
	a.T.Helper()
	a.next++
	s, err := ledger.SignCharter(a.peer, func() ledger.Charter {
		c := a.Vault.Draft(fmt.Sprint("invented ", a.next))
		c.Owner = a.peer.Public()
		return c
	}())
	must(a.T, err)
	return s
}

// shard puts one into a vault that nobody has seen.
func (a *brings) shard(charter ident.Signed) error {
	a.T.Helper()
	device := ledgertest.Key("device of " + charter.CID().String())
	a.Sources[device.Public()] = a.Sources[a.peer.Public()]
	s, err := a.Shelf.Open(a.T.Context(), device.Public(), charter.CID(), shardrpc.Credential{Charter: charter, Grant: a.Grant(a.peer, charter, device.Public(), nil)})
	must(a.T, err)
	return nodetest.Put(a.T.Context(), s, nodetest.Nonce, nodetest.Segment(a.T, 1000, uint64(a.next)), 0)
}

// ledger has the node keep one.
func (a *brings) ledger(charter ident.Signed) error {
	a.Ledgers.Source = func(ident.PublicKey) string { return a.Sources[a.peer.Public()] }
	_, err := a.Ledgers.Accept(a.T.Context(), charter)
	return err
}

// Who brings one invented vault after another closes the node neither to other networks,
// nor to what its operator has listed.
func TestPlacesAreShared(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		what  string
		bring func(*brings, ident.Signed) error
		full  error
	}{{"shards", (*brings).shard, store.ErrFull}, {"ledgers", (*brings).ledger, ledgerrpc.ErrFull}} {
		t.Run(c.what, func(t *testing.T) {
			b := nodetest.NewBench(t, 4)
			dir := t.TempDir()
			b.Shelf.Policy = nodetest.PolicyIn(t, dir, nodeconfig.Config{}, b.Clock.Now)
			b.Ledgers.Policy = b.Shelf.Policy
			b.Stores().Book.MaxVaults, b.Stores().MaxLedgers = 32, 32
			fill := func(a *brings) (n int) {
				for ; n <= 32; n++ {
					if err := c.bring(a, a.charter()); err != nil {
						if !errors.Is(err, c.full) {
							t.Fatal(err)
						}
						return n
					}
				}
				return n
			}
			adversary := newcomer(b, "192.0.2.0/24")
			if n := fill(adversary); n != 15 {
				t.Errorf("one network brings %d vaults of 32", n)
			}
			if n := fill(newcomer(b, "2001:db8::/48")); n < 6 {
				t.Errorf("another one brings %d", n)
			}
			mustTake := newcomer(b, "198.51.100.0/24")
			if err := c.bring(mustTake, mustTake.charter()); err != nil {
				t.Errorf("a third one: %v", err)
			}
			listed := adversary.charter()
			must(t, policy.Allow(dir, policy.Allowance{Vault: listed.CID()}))
			must(t, b.Shelf.Policy.Reload(t.Context()))
			if err := c.bring(adversary, listed); err != nil {
				t.Errorf("a vault that the operator has listed: %v", err)
			}
		})
	}
}
