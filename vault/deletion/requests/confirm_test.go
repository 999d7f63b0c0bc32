//go:build slow

package requests_test

import (
	"context"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
)

// newCircle is a chamber whose three guardians have shares.
func newCircle(t *testing.T) *requeststest.Chamber {
	return requeststest.NewChamberOf(t, 4, 3, func(c *ledger.Charter) { c.Secret = []byte("sealed") })
}

// hear brings a confirmation of now to some members.
func hear(b *requeststest.Chamber, guardian int, members ...int) ident.Signed {
	b.T.Helper()
	word, err := ledger.SignConfirmation(b.Guardians[guardian], b.Vault.Charter, b.Now, 0)
	b.Must(err)
	for _, i := range members {
		b.Must(b.Stores[i].Confirm(b.Vault.ID(), word))
	}
	return word
}

func confirmed(b *requeststest.Chamber) []requests.Confirmed {
	b.T.Helper()
	list, err := requests.Confirmations(b.T.Context(), b.Council, []ledger.Charter{b.Vault.Charter})
	b.Must(err)
	return list
}

// What one member has heard of a guardian all come to know, and the newest counts. Of
// those who have said nothing it is said, too.
func TestConfirmationsAreSpread(t *testing.T) {
	b := newCircle(t)
	first := b.Now
	hear(b, 0, 0, 1)
	b.Now = b.Now.Add(requeststest.Day)
	hear(b, 0, 2)
	hear(b, 2, 3)
	want := []requests.Confirmed{
		{Name: "guardian 0", Key: b.Guardians[0].Public(), Time: first.Add(requeststest.Day), Kept: 1},
		{Name: "guardian 1", Key: b.Guardians[1].Public()},
		{Name: "guardian 2", Key: b.Guardians[2].Public(), Time: first.Add(requeststest.Day), Kept: 1},
	}
	same := func(a, b requests.Confirmed) bool {
		return a.Name == b.Name && a.Key == b.Key && a.Time.Equal(b.Time) && a.Kept == b.Kept
	}
	if got := confirmed(b); !slices.EqualFunc(got, want, same) {
		t.Errorf("%+v", got)
	}
	want[0].Kept, want[2].Kept = 4, 4
	if got := confirmed(b); !slices.EqualFunc(got, want, same) {
		t.Errorf("once they were handed on: %+v", got)
	}
	if got := confirmed(b); got[0].Old(first.Add(requests.ConfirmationAge)) || !got[0].Old(first.Add(requests.ConfirmationAge+2*requeststest.Day)) || got[1].Old(b.Now.AddDate(9, 0, 0)) {
		t.Error("when a confirmation is old")
	}
}

// guardianLiar is a member that shows what no guardian has said, hides what one has, and
// takes nothing.
type guardianLiar struct {
	poll.Seat
	shows []ident.Signed
}

func (l guardianLiar) Confirmations(context.Context, ident.CID) ([]ident.Signed, error) {
	return l.shows, nil
}

func (l guardianLiar) Confirm(context.Context, ident.CID, ident.Signed) error { return nil }

// One member that lies makes no confirmation, and hides none that another has.
func TestConfirmationsAndALiar(t *testing.T) {
	b := newCircle(t)
	real := hear(b, 1, 1)
	forged := real
	forged.Signature = b.Vault.Members[0].Vote.Sign(ledger.LabelConfirm, b.Vault.ID(), forged.Object).Signature
	elsewhere := ledgertest.NewVault("elsewhere", 4).Change("elsewhere", ledgertest.Sharing(3, 2))
	foreign := elsewhere.Confirmation(ledgertest.GuardianKey(0), b.Now)
	b.Seats[b.Vault.Charter.Members[0].Node] = guardianLiar{b.Seats[b.Vault.Charter.Members[0].Node], []ident.Signed{forged, foreign, {}}}
	got := confirmed(b)
	if len(got) != 3 || !got[0].Time.IsZero() || got[1].Time.IsZero() || got[1].Kept != 1 || !got[2].Time.IsZero() {
		t.Errorf("%+v", got)
	}
	if got := confirmed(b); got[1].Kept != 3 {
		t.Errorf("%d members keep it", got[1].Kept)
	}
}

// Where guardians recover nothing there is nothing to confirm, and nobody is asked.
func TestConfirmationsWithoutShares(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 3)
	b.Council.Member = nil
	if got := confirmed(b); got != nil {
		t.Errorf("%+v", got)
	}
	b = newCircle(t)
	b.Council.Member = func(ledger.Member) poll.Seat { return deafSeat{} }
	if _, err := requests.Confirmations(t.Context(), b.Council, []ledger.Charter{b.Vault.Charter}); err == nil {
		t.Error("nobody answers, and nothing is said")
	}
}

// deafSeat is a member that does not answer.
type deafSeat struct{ poll.Seat }

func (deafSeat) Confirmations(context.Context, ident.CID) ([]ident.Signed, error) {
	return nil, context.DeadlineExceeded
}

func TestAnOlderProgramCountsOnlyWhileItReadsTheVault(t *testing.T) {
	for version, counts := range map[int64]bool{1: true, 2: false} {
		b := requeststest.NewChamberOf(t, 4, 3, func(c *ledger.Charter) { c.Secret, c.V = []byte("sealed"), version })
		hear(b, 0, 0)
		word, err := ledger.SignConfirmation(b.Guardians[1], b.Vault.Charter, b.Now, 2)
		b.Must(err)
		b.Must(b.Stores[0].Confirm(b.Vault.ID(), word))
		if got := confirmed(b); got[0].Counts() != counts || got[0].Outdated == counts || !got[1].Counts() || got[2].Outdated {
			t.Errorf("version %d: the confirmations are %+v", version, got)
		}
	}
}
