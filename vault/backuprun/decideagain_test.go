//go:build slow

package backuprun

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/local"
	"holdfast/vault/sessiontest"
)

// ownerMachine is a vault without guardians or cooling-off, and its owner's kit.
type ownerMachine struct {
	interrupted
	t   *testing.T
	kit local.Kit
}

func newOwnerMachine(t *testing.T, nodes int) *ownerMachine {
	o := &ownerMachine{t: t}
	o.interrupted = newMachineWith(t, nodes, func(k local.Kit) error { o.kit = k; return nil })
	return o
}

func (o *ownerMachine) check(err error) {
	o.t.Helper()
	if err != nil {
		o.t.Fatal(err)
	}
}

func (o *ownerMachine) open() *vault.Session {
	o.t.Helper()
	s, err := vault.Open(o.t.Context(), o.home, "shop", o.opts)
	o.check(err)
	return s
}

// leaveUndecided certifies an entry of the owner's lane. The members get the certificate only
// after they have promised a later attempt, so none acknowledges it.
func (o *ownerMachine) leaveUndecided(kind ledger.Kind) {
	s, ctx, key := o.open(), o.t.Context(), o.kit.Entropy.OwnerKey()
	defer s.Close()
	o.check(s.Charters.BeginOwner(ctx, o.kit.Entropy))
	body, err := ledger.RevokeBody{Device: ledgertest.Key("device").Public()}.Encode()
	if kind == ledger.KindCharter {
		p, err := s.Charters.Prepare(ctx, o.kit.Entropy, charters.Change{Renew: true})
		o.check(err)
		freezes, err := s.Charters.Freeze(ctx, p.Signed)
		o.check(err)
		body, err = ledger.CharterBody{Charter: p.Signed, Freezes: freezes}.Encode()
		o.check(err)
	}
	o.check(err)
	signed, err := s.Replica.Sign(key, ledger.Entry{Kind: kind}, body)
	o.check(err)
	e, err := ledger.VerifyEntry(signed)
	o.check(err)
	link := ledger.Link{V: 1, Entry: signed, Body: body}
	link.Cert = sessiontest.Certificate(o.t, s, key, ledger.Proposal{Place: sessiontest.PlaceOf(s, e, 0), Entry: e.CID()}, link)
	promise(o.t, s, key, sessiontest.PlaceOf(s, e, 1))
	for _, m := range s.Replica.Charter().Members {
		o.check(s.Replica.Driver().Adopt(ctx, m, link))
	}
}

func (o *ownerMachine) loseVotes(nodes int) {
	for i := range nodes {
		name := fmt.Sprintf("node-%d", i+2)
		_, err := o.net.Break(o.t.Context(), testnet.Wipe, name)
		o.check(err)
		_, err = o.net.Heal(o.t.Context(), name)
		o.check(err)
	}
}

// renew repeats vault change --renew while it waits, and expects all members to vote afterwards.
func (o *ownerMachine) renew(s *vault.Session) charters.Changed {
	o.t.Helper()
	defer s.Close()
	out, err := charters.Changed{}, charters.ErrWaits
	for i := 0; i < 3 && errors.Is(err, charters.ErrWaits); i++ {
		out, err = s.Charters.Change(o.t.Context(), o.kit.Entropy, charters.Change{Renew: true})
	}
	o.check(err)
	if v := s.Replica.Voters(); !out.Done || v.Able != v.Members {
		o.t.Errorf("done: %v; %+v", out.Done, v)
	}
	return out
}

func TestChangeAfterAnUndecidedHead(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	for name, c := range map[string]struct {
		head ledger.Kind
		lost int
	}{
		"successor":                  {ledger.KindCharter, 0},
		"successor and lost votes":   {ledger.KindCharter, 2},
		"other entry and lost votes": {ledger.KindRevoke, 2},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOwnerMachine(t, 4)
			o.leaveUndecided(c.head)
			o.loseVotes(c.lost)
			o.renew(o.open())
		})
	}
}

// unfreezing is a member that answers everything except freeze.
type unfreezing struct{ *ledgerrpc.Member }

func (unfreezing) Freeze(context.Context, ident.CID, ident.Signed) (ident.Signed, error) {
	return ident.Signed{}, ledger.ErrForbidden
}

// Five of eight members have their votes and four suffice, but not for a certain result.
func TestRescueDespiteARefusedFreeze(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	o := newOwnerMachine(t, 8)
	o.loseVotes(3)
	s := o.open()
	_, err := s.Replica.Sync(t.Context())
	o.check(err)
	for _, a := range s.Replica.Heard() {
		if a.Err == nil {
			o.meets(t, s, a.Member, func(truth *ledgerrpc.Member, _ ident.PrivateKey) everythingOf { return unfreezing{truth} })
			break
		}
	}
	if o.renew(s).Rescue.Certain {
		t.Error("a rescue with four freezes is called certain")
	}
}

// A freeze that names an unknown entry makes the owner sync. Among the two members of the rescue's
// electorate, one liar would count as proof.
func TestFreezeOfARescueSyncsWithAllMembers(t *testing.T) {
	t.Parallel()
	o := newOwnerMachine(t, 4)
	s := o.open()
	defer s.Close()
	o.check(s.Charters.BeginOwner(t.Context(), o.kit.Entropy))
	p, err := s.Charters.Prepare(t.Context(), o.kit.Entropy, charters.Change{Renew: true})
	o.check(err)
	whole := s.Replica.Charter()
	s.Replica.VoteAs(whole.Electorate(ledger.Entry{Kind: ledger.KindRescue, Lost: []ident.PublicKey{whole.Members[0].Operator, whole.Members[1].Operator}}))
	s.Replica.History.Cut(whole.Owner, 0)
	freezes, err := s.Charters.Freeze(t.Context(), p.Signed)
	if err != nil || len(freezes) != 2 || len(s.Replica.Heard()) != 4 {
		t.Errorf("%d freezes, %d members were asked for their heads: %v", len(freezes), len(s.Replica.Heard()), err)
	}
}

// lateAcker is a member whose acks are lost until the next Sync.
type lateAcker struct {
	*ledgerrpc.Member
	failed, back atomic.Bool
}

func (m *lateAcker) Certify(ctx context.Context, vault ident.CID, cert []byte) (ident.Signed, error) {
	if m.back.Load() {
		return m.Member.Certify(ctx, vault, cert)
	}
	m.failed.Store(true)
	return ident.Signed{}, errors.New("disk is busy")
}

func (m *lateAcker) Released(ctx context.Context, vault ident.CID, from int64, limit int) ([][]byte, error) {
	m.back.Store(m.failed.Load())
	return m.Member.Released(ctx, vault, from, limit)
}

// The Sync between two tries brings the rescue into force. What follows needs all members again.
func TestRescueThatASyncCompletes(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	o := newOwnerMachine(t, 4)
	o.loseVotes(2)
	s := o.open()
	_, err := s.Replica.Sync(t.Context())
	o.check(err)
	kept := slices.IndexFunc(s.Replica.Heard(), func(a poll.Answer[ledger.Heads]) bool { return a.Err == nil })
	late := &lateAcker{}
	o.meets(t, s, s.Replica.Heard()[kept].Member, func(truth *ledgerrpc.Member, _ ident.PrivateKey) everythingOf {
		late.Member = truth
		return late
	})
	out := o.renew(s)
	if ch := out.Charter; !late.back.Load() || len(ch.Members) != 4 || ch.Quorum() != 3 {
		t.Errorf("synced between tries: %v; goes on with %d members and a quorum of %d", late.back.Load(), len(ch.Members), ch.Quorum())
	}
}
