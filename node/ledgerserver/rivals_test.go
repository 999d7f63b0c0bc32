//go:build slow

package ledgerserver_test

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodetest"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc/pipenet"
)

// A stolen device withholds certificates of rival entries. It hands one out after each freeze, so that no
// member holds the successor's start. The vault would stay frozen, and take no revocation and no backup.
func TestRivalCertificatesBlockNoRevocation(t *testing.T) {
	t.Parallel()
	ctx, v, net := t.Context(), ledgertest.NewVault("bench", 4), pipenet.New()
	key := ledgertest.Key("thief")
	owner, lane, grant := v.OwnerLane(), v.Lane(key), v.Grant(key, ledger.Append)
	client := ledgerrpc.NewClient(net.Host(key.Public()), ledgerrpc.Limits{})
	t.Cleanup(client.Close)
	var quorum []*nodetest.Bench
	for i := range v.Charter.Quorum() {
		b := nodetest.NewBenchOf(t, t.TempDir(), v, i)
		_, err := b.Ledgers.Accept(ctx, v.Signed)
		must(t, err)
		host := net.Host(b.Me.Node.Public())
		t.Cleanup(host.Close)
		ledgerrpc.Serve(host, ledgerrpc.Config{Voter: b.Ledgers, Admit: b.Ledgers.Admit})
		quorum = append(quorum, b)
	}
	ask := func(f func(b *nodetest.Bench) (ident.Signed, error)) (all []ident.Signed, failed error) {
		for _, b := range quorum {
			s, err := f(b)
			all, failed = append(all, s), errors.Join(failed, err)
		}
		return all, failed
	}
	vote := func(s ledgertest.Step) (ledger.Link, error) {
		votes, err := ask(func(b *nodetest.Bench) (ident.Signed, error) {
			return b.Ledgers.Propose(ctx, v.ID(), s.Proposal, s.Signed, s.Body)
		})
		if err != nil {
			return ledger.Link{}, err
		}
		cert, err := ledger.NewCertificate(votes, v.Charter)
		return ledger.Link{V: 1, Entry: s.Signed, Cert: cert, Body: s.Body}, err
	}
	adopt := func(l ledger.Link) {
		for _, b := range quorum {
			must(t, b.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, l))
		}
	}
	handOut := func(l ledger.Link) error {
		body := l.Body
		l.Body = nil
		_, err := ask(func(b *nodetest.Bench) (ident.Signed, error) {
			return ident.Signed{}, client.Member(b.Me.Node.Public(), grant).Adopt(ctx, v.ID(), nodetest.Encode(t, l), body)
		})
		return err
	}
	enrol := owner.Enrol(grant)
	link, err := vote(enrol)
	must(t, err)
	adopt(link)
	owner.Advance(enrol)

	var rivals []ledger.Link
	for i, tag := range []string{"one", "two", "one"} {
		s, attempt := lane.Snapshot(tag, 1), int64(i+1)
		reports, err := ask(func(b *nodetest.Bench) (ident.Signed, error) {
			return b.Ledgers.Report(ctx, v.ID(), lane.Ask(s, attempt))
		})
		must(t, err)
		s.Proposal = lane.Again(s, attempt, reports...)
		link, err := vote(s)
		must(t, err)
		rivals = append(rivals, link)
	}
	must(t, handOut(rivals[0]))
	must(t, handOut(rivals[1])) // any writer may, before the freeze

	next := v.Next(func(c *ledger.Charter) { c.Trash++ })
	freezes, err := ask(func(b *nodetest.Bench) (ident.Signed, error) { return b.Ledgers.Freeze(ctx, v.ID(), next) })
	must(t, err)
	must(t, handOut(rivals[1]))
	if err := handOut(rivals[2]); !errors.Is(err, ledger.ErrFrozen) {
		t.Errorf("a rival after the freeze: %v", err)
	}
	succession := owner.Succession(ledger.CharterBody{Charter: next, Freezes: freezes})
	if link, err = vote(succession); err != nil {
		t.Errorf("the successor: %v", err)
	} else {
		link.Acks, err = ask(func(b *nodetest.Bench) (ident.Signed, error) { return b.Ledgers.Certify(ctx, v.ID(), link.Cert) })
		must(t, err)
		adopt(link)
		owner.Advance(succession)
		v.GoOver(next)
	}
	if _, err := vote(owner.Revoke(key.Public())); err != nil {
		t.Errorf("the revocation: %v", err)
	}
}
