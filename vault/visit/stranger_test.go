//go:build slow

package visit

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/news"
)

// pretender is a member that takes every opinion, and shows only these cases and no release.
type pretender struct {
	poll.Seat
	cases [][]byte
	down  error // of every list
}

func (s pretender) Cases(_ context.Context, _, after ident.CID) ([][]byte, error) {
	if after.Defined() {
		return nil, s.down
	}
	return s.cases, s.down
}

func (s pretender) Released(context.Context, ident.CID, int64, int) ([][]byte, error) {
	return nil, s.down
}

func (s pretender) Opine(context.Context, ident.CID, ledger.Stance, ident.Signed) error {
	return s.down
}

func (pretender) Request(context.Context, ident.CID, ident.Signed, ident.Signed) error {
	return poll.ErrNetwork
}

func (pretender) Standing(context.Context, ident.CID, [16]byte, []ident.CID) (ident.Signed, error) {
	return ident.Signed{}, poll.ErrNetwork
}

// invaded is a vault of a stranger, a liar, the honest member of Stores[0], and one that is down.
type invaded struct {
	*requeststest.Chamber
	liars, honest []ledgertest.Member
	target        ident.CID
	segments      []ident.CID
}

func newInvaded(t *testing.T, cooling time.Duration) invaded { return invadedWith(t, cooling, 1) }

func invadedWith(t *testing.T, cooling time.Duration, segments int) invaded {
	in := invaded{Chamber: requeststest.NewChamberOf(t, 4, 0, func(c *ledger.Charter) {
		c.Retention, c.Cooling, c.Trash = 0, int64(cooling/time.Second), int64(7*requeststest.Day/time.Second)
	})}
	in.target, in.segments = in.Snapshot("one", segments)
	in.liars, in.honest = in.SeatStranger()
	in.seat(pretender{}, in.liars...)
	in.seat(pretender{down: poll.ErrNetwork}, in.honest[1])
	return in
}

func (in invaded) seat(s poll.Seat, members ...ledgertest.Member) {
	for _, m := range members {
		in.Seats[m.Node.Public()] = s
	}
}

func (in invaded) visit() *Visit {
	v := visitOf(in.Chamber)
	v.chain = in.Council.Chain
	return v
}

// open returns the kinds of the news that can still be stopped.
func (in invaded) open() ([]news.NewsKind, error) {
	all, err := in.visit().News(in.T.Context())
	return kindsOf(slices.DeleteFunc(all, func(n news.News) bool { return !n.Open })), err
}

// release has the target released by the honest member and the liars, who date it back.
func (in invaded) release() {
	in.certify(in.Vault.Release(in.Request(in.Vault.Owner, []ident.CID{in.target}, 0).CID(), in.segments...))
}

func (in invaded) certify(release []byte) {
	consent, err := in.Stores[0].Consent(in.Vault.ID(), ident.PublicKey{}, release)
	in.Must(err)
	consents := []ident.Signed{consent}
	for _, m := range in.liars {
		consent, err := ledger.SignConsent(m.Vote, ledger.Consent{
			Vault: in.Vault.ID(), Charter: in.Vault.Charter.CID(), Release: ident.SumDagCBOR(release), Operator: m.Operator.Public(),
			Clock: ledger.Millis(in.Now.Add(-30 * requeststest.Day)),
		})
		in.Must(err)
		consents = append(consents, consent)
	}
	cert, _, err := ledger.NewReleaseCertificate(release, consents, in.Vault.Charter)
	in.Must(err)
	in.Must(in.Stores[0].Release(in.Vault.ID(), cert))
}

// endless is a member whose list of certificates gets further in every question, and never ends.
type endless struct {
	poll.Seat
	filler ledger.Released
	asked  int
	giveUp func()
}

func (s *endless) Released(_ context.Context, _ ident.CID, from int64, _ int) ([][]byte, error) {
	if s.asked++; s.asked > 1000 {
		s.giveUp()
		return nil, nil
	} else if s.asked%2 == 0 {
		return nil, context.DeadlineExceeded
	}
	s.filler.Seq = from
	p, err := s.filler.Encode()
	return [][]byte{p}, err
}

// One honest member's word is enough for a watcher to announce a release, or to say that it may miss one.
func TestStrangerAndLiarHideNoRelease(t *testing.T) {
	in := newInvaded(t, 0)
	in.release()
	in.Now = in.Now.Add(6 * requeststest.Day)
	reminded := []news.NewsKind{news.NewsLastLook, news.NewsRelease}
	if got, err := in.open(); !errors.Is(err, news.ErrDeadlines) || !slices.Equal(got, reminded) {
		t.Errorf("while they name no deadline: %v, %v", got, err)
	}

	keeper := in.Seats[in.honest[0].Node.Public()]
	in.seat(floodedReleases{keeper}, in.honest[0])
	if got, err := in.open(); err == nil || errors.Is(err, news.ErrDeadlines) {
		t.Errorf("no doubt without the certificate: %v", got)
	}

	page, err := keeper.Released(t.Context(), in.Vault.ID(), 1, 1)
	in.Must(err)
	filler, err := ledger.ParseReleased(page[0])
	in.Must(err)
	hangs := func() { t.Error("the watcher waits for ever") }
	in.seat(&endless{Seat: keeper, filler: filler, giveUp: hangs}, in.honest[0])
	if got, err := in.open(); err == nil || errors.Is(err, news.ErrDeadlines) {
		t.Errorf("no doubt without the end of the list: %v", got)
	}

	in.seat(keeper, in.honest[0])
	for _, m := range in.liars {
		in.seat(&endless{Seat: pretender{}, filler: filler, giveUp: hangs}, m)
	}
	if got, _ := in.open(); !slices.Equal(got, reminded) {
		t.Errorf("while their lists have no end: %v", got)
	}
}

// A watcher is reminded of a request that only the honest member shows, also if the others name a release of it.
func TestStrangerAndLiarHideNoRequest(t *testing.T) {
	in := newInvaded(t, 7*requeststest.Day)
	request := in.Request(in.Vault.Owner, []ident.CID{in.target}, 0)
	invented, err := ledger.Case{Request: request, First: ledger.Millis(in.Now), State: ledger.StateCooling, Releases: []ident.CID{in.target}}.Encode()
	in.Must(err)
	in.Now = in.Now.Add(6*requeststest.Day + time.Hour)
	for _, cases := range [][][]byte{nil, {invented}} {
		in.seat(pretender{cases: cases}, in.liars...)
		if got, err := in.open(); !slices.Contains(got, news.NewsLastLook) {
			t.Errorf("they show %d cases: %v, %v", len(cases), got, err)
		}
	}
}

// A veto succeeds while a member is down, but says that it must be repeated. The request is open again
// for as long as that member is back and does not take the veto.
func TestVetoBesideAStrangerAndALiar(t *testing.T) {
	in := newInvaded(t, 7*requeststest.Day)
	request := in.Request(in.Vault.Owner, []ident.CID{in.target})
	veto := func(warnings int) {
		t.Helper()
		v := in.visit()
		k, err := v.Case(t.Context(), request.CID().Hex())
		in.Must(err)
		v.warn = func(string) { warnings-- }
		if _, err := v.Opine(t.Context(), k, ledger.Veto, in.Vault.Owner); err != nil || warnings != 0 {
			t.Errorf("%d warnings are missing: %v", warnings, err)
		}
	}
	veto(1)

	vetoed, err := in.Seats[in.honest[0].Node.Public()].Cases(t.Context(), in.Vault.ID(), ident.CID{})
	in.Must(err)
	in.seat(pretender{cases: vetoed}, in.liars...)
	expect := func(want ledger.CaseState) {
		t.Helper()
		if k, err := in.visit().Case(t.Context(), request.CID().Hex()); err != nil || k.State != want {
			t.Errorf("it is %s, not %s: %v", k.State, want, err)
		}
	}
	expect(ledger.StateVetoed)
	back := requeststest.StoreSeat{Store: in.Stores[1]}
	in.seat(deaf{back}, in.honest[1])
	expect(ledger.StateRequested)
	in.seat(back, in.honest[1])
	veto(0)
	expect(ledger.StateVetoed)
}

// deaf is a member that no opinion reaches.
type deaf struct{ poll.Seat }

func (deaf) Opine(context.Context, ident.CID, ledger.Stance, ident.Signed) error {
	return poll.ErrNetwork
}

// denier is a member that signs an undo and says that it keeps the certificate.
type denier struct {
	pretender
	in invaded
	m  ledgertest.Member
}

func (s denier) Undo(_ context.Context, vault ident.CID, undo ident.Signed) (ident.Signed, error) {
	u, err := ledger.VerifyUndo(undo, vault)
	s.in.Must(err)
	return ledger.SignUndone(s.m.Vote, ledger.Undone{Vault: vault, Charter: u.Charter, Release: u.Release, Operator: s.m.Operator.Public(), Clock: u.Clock})
}

func (denier) Undone(context.Context, ident.CID, []byte) error { return nil }

// away is a member that no undo reaches.
type away struct{ poll.Seat }

func (away) Undo(context.Context, ident.CID, ident.Signed) (ident.Signed, error) {
	return ident.Signed{}, poll.ErrNetwork
}

func (away) Undone(context.Context, ident.CID, []byte) error { return poll.ErrNetwork }

// A member that has missed an undo can confirm the release to holders, together with a stranger and a liar.
func TestUndoBesideAStrangerAndALiar(t *testing.T) {
	for missing := range 2 {
		in := newInvaded(t, 0)
		in.release()
		asked := in.catchUp()
		for _, m := range in.liars {
			in.seat(denier{in: in, m: m}, m)
		}
		for _, m := range in.honest[:missing] {
			in.seat(away{in.Seats[m.Node.Public()]}, m)
		}
		v, warnings := in.visit(), 0
		v.council.Warn = func(string) { warnings++ }
		k, err := v.Case(t.Context(), asked[0].CID().Hex())
		in.Must(err)
		if n, err := v.Undo(t.Context(), k, in.Vault.Owner); n != 1 || err != nil || warnings != missing {
			t.Errorf("%d members are away: %d undone with %d warnings, %v", missing, n, warnings, err)
		}
	}
}

// Of five members, a stranger, a liar and one that missed the undo are enough for holders.
func TestUndoThatOneOfFiveMisses(t *testing.T) {
	in := invaded{Chamber: requeststest.NewQuickChamber(t, 5)}
	in.target, in.segments = in.Snapshot("one", 1)
	in.liars, in.honest = in.SeatStranger()
	asked := in.Request(in.Vault.Owner, []ident.CID{in.target})
	release := in.Vault.Release(asked.CID(), in.segments...)
	consent, err := ledger.SignConsent(in.liars[0].Vote, ledger.Consent{
		Vault: in.Vault.ID(), Charter: in.Vault.Charter.CID(), Release: ident.SumDagCBOR(release), Operator: in.liars[0].Operator.Public(), Clock: ledger.Millis(in.Now),
	})
	in.Must(err)
	consents := []ident.Signed{consent}
	for _, s := range in.Stores {
		consent, err := s.Consent(in.Vault.ID(), ident.PublicKey{}, release)
		in.Must(err)
		consents = append(consents, consent)
	}
	cert, _, err := ledger.NewReleaseCertificate(release, consents, in.Vault.Charter)
	in.Must(err)
	for _, s := range in.Stores {
		in.Must(s.Release(in.Vault.ID(), cert))
	}
	for _, m := range in.liars {
		in.seat(denier{in: in, m: m}, m)
	}
	in.seat(away{in.Seats[in.honest[0].Node.Public()]}, in.honest[0])
	v, warnings := in.visit(), 0
	v.council.Warn = func(string) { warnings++ }
	k, err := v.Case(t.Context(), asked.CID().Hex())
	in.Must(err)
	if n, err := v.Undo(t.Context(), k, in.Vault.Owner); n != 1 || err != nil || warnings != 1 {
		t.Errorf("%d undone with %d warnings, %v", n, warnings, err)
	}
}
