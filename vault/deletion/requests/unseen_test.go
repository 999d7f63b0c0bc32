//go:build slow

package requests_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/releases"
)

// Two honest members and a liar are a quorum. The owner's key gives a request only to those two, and spoils
// each of their lists. The answers of the third and the liar must not pass as a complete look.
func TestSpoiltListsAreNoCompleteLook(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 0)
	entry, _ := b.Snapshot("one", 1)
	request := b.Request(b.Vault.Owner, []ident.CID{entry}, 2, 3)
	for range 5 {
		b.Now = b.Now.Add(time.Second)
		b.Request(b.Vault.Owner, []ident.CID{entry}, 2, 3)
	}
	for _, m := range b.Vault.Members[2:] {
		b.Seats[m.Node.Public()] = movesFirstPage{firstOnly{b.Seats[m.Node.Public()]}, b}
	}
	cases, st, err := requests.Collect(t.Context(), b.Council)
	b.Must(err)
	if _, err := requests.Find(cases, request.CID().Hex()); err != nil && st.Enough() == nil {
		t.Errorf("the request is hidden, and %d answers count as enough", st.Answers)
	}
}

// movesFirstPage is a member at which the request that ends the first page is vetoed as soon as that is sent.
type movesFirstPage struct {
	poll.Seat
	b *requeststest.Chamber
}

func (s movesFirstPage) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	page, err := s.Seat.Cases(ctx, vault, after)
	if err != nil || after.Defined() {
		return page, err
	}
	last, err := ledger.ParseCase(page[len(page)-1])
	if err == nil {
		err = ownerVetoes(s.b, s.Seat, last.Asked().CID())
	}
	return page, err
}

// One member that is down and one that spoils its own list raise no alarm.
func TestOneSpoiltListIsNoAlarm(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 0)
	entry, _ := b.Snapshot("one", 1)
	b.Request(b.Vault.Owner, []ident.CID{entry})
	down, liar := b.Vault.Members[0].Node.Public(), b.Vault.Members[1].Node.Public()
	b.Seats[down] = refusesCases{b.Seats[down], func(ident.CID) bool { return true }}
	b.Seats[liar] = refusesCases{b.Seats[liar], ident.CID.Defined}
	cases, st, err := requests.Collect(t.Context(), b.Council)
	if err = errors.Join(err, st.Enough()); err != nil || len(cases) != 1 || st.Answers != 2 {
		t.Errorf("%d cases by %d members: %v", len(cases), st.Answers, err)
	}
}

// refusesCases is a member of which some pages do not arrive.
type refusesCases struct {
	poll.Seat
	cut func(after ident.CID) bool
}

func (s refusesCases) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	if s.cut(after) {
		return nil, errCut
	}
	return s.Seat.Cases(ctx, vault, after)
}

// A liar withholds a certificate for longer than any trash time, and members list its request behind more
// than arrives. While it can be undone, the release is listed, or else the client says that one is hidden.
func TestOldCertificateIsNotHiddenByAFlood(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	entry, segments := b.Snapshot("one", 1)
	request := b.Request(b.Vault.Owner, []ident.CID{entry})
	release := b.Vault.Release(request.CID(), segments...)
	var consents []ident.Signed
	for _, s := range b.Stores[:3] {
		consent, err := s.Consent(b.Vault.ID(), ident.PublicKey{}, release)
		b.Must(err)
		consents = append(consents, consent)
	}
	cert, _, err := ledger.NewReleaseCertificate(release, consents, b.Vault.Charter)
	b.Must(err)

	b.Now = b.Now.Add(ledger.MostTrash + time.Hour)
	vetoed := b.Request(b.Vault.Owner, []ident.CID{entry}).CID()
	lookUps := false
	for i, m := range b.Vault.Members {
		s := requeststest.StoreSeat{Store: b.Stores[i]}
		b.Must(errors.Join(ownerVetoes(b, s, vetoed), s.Store.Release(b.Vault.ID(), cert)))
		b.Seats[m.Node.Public()] = refusesCases{firstOnly{s}, func(after ident.CID) bool {
			return after == vetoed || after.Defined() && !lookUps
		}}
	}
	learn := func() *releases.Set {
		r := releases.New(t.TempDir())
		b.Take(r, 1)
		_, err := releases.Learn(t.Context(), b.Council, r, nil, b.Charters())
		b.Must(err)
		return r
	}
	if learn().Explained(b.Now) == nil {
		t.Error("a release in the trash goes unmentioned while its request does not arrive")
	}

	lookUps = true
	cases, _, err := requests.Docket(t.Context(), b.Council, learn())
	b.Must(err)
	if k, err := requests.Find(cases, request.CID().Hex()); err != nil || k.State != ledger.StateCertified {
		t.Errorf("the release is listed as %q: %v", k.State, err)
	}

	lookUps, b.Now = false, b.Now.Add(ledger.MostTrash+time.Hour)
	if err := learn().Explained(b.Now); err != nil {
		t.Errorf("after the trash time: %v", err)
	}
}

// firstOnly is a member whose pages hold one case, as if each were large.
type firstOnly struct{ poll.Seat }

func (s firstOnly) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	page, err := s.Seat.Cases(ctx, vault, after)
	return page[:min(len(page), 1)], err
}

// A guardian without a device cannot verify that a device may ask. An approved request that two honest members
// and a liar could carry out is listed even if only one of them shows it.
func TestApprovedRequestIsListedForAVisitor(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 3)
	entry, _ := b.Snapshot("one", 1)
	request := b.Request(b.Lane.Key, []ident.CID{entry}, 2, 3)
	node := b.Vault.Members[3].Node.Public()
	b.Seats[node] = refusesCases{b.Seats[node], func(ident.CID) bool { return true }}
	b.Council.Grants = func(ident.PublicKey) (ledger.Grant, bool, bool) { return ledger.Grant{}, false, false }
	if cases, _, err := requests.Collect(t.Context(), b.Council); err != nil || len(cases) != 0 {
		t.Fatalf("%d requests are listed on one member's word: %v", len(cases), err)
	}
	approval, err := ledger.SignOpinion(b.Guardians[0], ledger.Approve, ledger.Opinion{
		Vault: b.Vault.ID(), Charter: b.Vault.Charter.CID(), Request: request.CID(), Clock: ledger.Millis(b.Now),
	})
	b.Must(err)
	b.Must(b.Stores[2].Opine(b.Vault.ID(), ledger.Approve, approval))
	if k := b.Unspread(); !k.NeedsAttention() {
		t.Errorf("the request is %s", k.State)
	}
}
