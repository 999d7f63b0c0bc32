//go:build slow

package release

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodetest"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// The owner's key alone can remove an operator. Its node learns where shards are, so that its drain
// ends, and gets nothing on which it could let go of a copy.
func TestRemovedOperatorLearnsWhereShardsAre(t *testing.T) {
	t.Parallel()
	v := ledgertest.NewVault("bench", 5).Change("bench", func(c *ledger.Charter) { c.Code = ledger.Code{K: 2, N: 4} })
	stays, removed, stranger := v.Members[1], v.Members[4], ledgertest.NewMember("stranger")
	b := nodetest.NewBenchOf(t, t.TempDir(), v, 0)
	_, err := b.Ledgers.Accept(t.Context(), v.Signed)
	must(t, err)
	g := nodetest.Segment(t, 10_000, 1)
	must(t, nodetest.Put(t.Context(), b.StewardSession(certified, certified, certified), shardrpc.Nonce{}, g, 0))
	owner, lane := v.OwnerLane(), v.Lane(ledgertest.Key("device"))
	adopt := func(l *ledgertest.Lane, s ledgertest.Step, link func(ledgertest.Step) ledger.Link) ledgertest.Step {
		_, err := b.Stores().Member.Propose(v.ID(), s.Proposal, s.Signed, s.Body)
		must(t, errors.Join(err, b.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, link(s))))
		l.Advance(s)
		return s
	}
	adopt(owner, owner.Enrol(v.Grant(lane.Key, ledger.Append)), v.Link)
	keys := []store.Key{b.Key(adopt(lane, lane.Snapshot("one", 1), v.Link).Segments()[0])}
	next := v.Next(func(c *ledger.Charter) { c.Members = c.Members[:4] })
	adopt(owner, owner.Succession(ledger.CharterBody{Charter: next, Freezes: v.Freezes(lane, owner)}), v.Final)
	v.GoOver(next)
	b.Clock.Advance(2 * DefaultMovedAfter)
	b.Ledgers.Operator = func(_ context.Context, peer ident.PublicKey) ident.PublicKey {
		all := []ledgertest.Member{stays, removed, stranger}
		return all[slices.IndexFunc(all, func(m ledgertest.Member) bool { return m.Node.Public() == peer })].Operator.Public()
	}
	b.Shelf.Operator = b.Ledgers.Operator

	net := pipenet.New()
	host := net.Host(b.Me.Node.Public())
	t.Cleanup(host.Close)
	ledgerrpc.Serve(host, ledgerrpc.Config{Placer: b.Ledgers, Admit: b.Ledgers.Admit})
	charter := v.Charter
	charter.Members = []ledger.Member{b.Me.Listed()}
	placed := func(asker ledgertest.Member) []ledger.Placed {
		c := ledgerrpc.NewClient(net.Host(asker.Node.Public()), ledgerrpc.Limits{})
		defer c.Close()
		answers, err := AskPlaced(t.Context(), func(node ident.PublicKey) Placer { return c.Member(node, ident.Signed{}) }, charter, keys)
		must(t, err)
		return answers
	}
	dated, undated := placed(stays), placed(removed)
	if len(dated) != 1 || len(undated) != 1 || len(placed(stranger)) != 0 {
		t.Fatalf("answers: %d to a member, %d to the removed operator, %d to a stranger", len(dated), len(undated), len(placed(stranger)))
	}
	want := dated[0].Shards[0]
	if got := undated[0].Shards[0]; got.Node != want.Node || got.Found || got.Time != undated[0].Clock || want.Time >= got.Time {
		t.Errorf("a member is told %+v, and the removed operator %+v", want, got)
	}

	s, err := b.Open(removed.Node.Public(), shardrpc.Credential{})
	must(t, err)
	if has, err := s.Has(t.Context(), []shardrpc.Ref{nodetest.Ref(g, 0)}); err != nil || !has[0] {
		t.Errorf("has: %v, %v", has, err)
	}
	_, read := nodetest.ReadAll(s, g, 0)
	_, info := s.Info(t.Context())
	_, open := b.Open(stranger.Node.Public(), shardrpc.Credential{})
	prove := s.Session.(shardrpc.Prover).Prove(t.Context(), nodetest.Ref(g, 0), 0, io.Discard)
	for name, err := range map[string]error{"read": read, "info": info, "proof": prove, "a stranger's session": open} {
		if !errors.Is(err, shardrpc.ErrForbidden) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
