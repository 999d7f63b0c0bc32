//go:build slow

package shardserver_test

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/node/traffic"
	"holdfast/p2p/shardrpc"
)

// Under a bandwidth limit, a subnet that keeps all the transfers that it gets leaves some to others.
func TestOneSubnetLeavesTransfers(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	g := nodetest.Segment(t, 1000, 1)
	b.MustPut(b.Session(), g, 0)
	*b.Throttle = *traffic.NewThrottle([]nodeconfig.Limit{{Up: nodeconfig.LeastRate}}, b.Clock.Now)
	key, shown := b.Device("thief", ledger.Append)
	b.Sources = map[ident.PublicKey]string{key.Public(): "198.51.100.0/24"}
	thief, err := b.Open(key.Public(), shown)
	must(t, err)
	ref := shardrpc.Ref{Segment: g.Key(b.Vault.ID(), 0).Segment}
	hold := func(s *nodetest.Session) (n int) {
		for ; n < 100; n++ {
			p, err := s.Get(t.Context(), ref)
			if errors.Is(err, shardrpc.ErrBusy) {
				break
			}
			must(t, err)
			t.Cleanup(func() { must(t, p.Close()) })
		}
		return n
	}
	if first, second := hold(thief), hold(b.Session()); first != 5 || second != 2 {
		t.Errorf("%d transfers for the first subnet, %d for the second", first, second)
	}
}
