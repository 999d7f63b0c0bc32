//go:build slow

package requests_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/releases"
)

// narrowLine is a member of which only so many bytes of cases arrive in time.
type narrowLine struct {
	requeststest.StoreSeat
	left int
}

func (s *narrowLine) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	if !after.Defined() {
		s.left = 512 << 10
	}
	page, err := s.StoreSeat.Cases(ctx, vault, after)
	if s.left -= len(slices.Concat(page...)); s.left < 0 {
		return nil, errCut
	}
	return page, err
}

// Requests that can no longer pass take no room under the charter in force, so there can be very many.
// They must not keep an open request or a release from being seen.
func TestInertRequestsHideNothing(t *testing.T) {
	effort.Slow(t)
	targets := make([]ident.CID, ledger.MaxTargets)
	for i := range targets {
		targets[i] = ident.SumDagCBOR(fmt.Append(nil, i))
	}
	flood := func(b *requeststest.Chamber, r ledger.Request) {
		for i := range 4 {
			r.Reason = fmt.Sprint(i)
			signed, err := ledger.SignRequest(b.Lane.Key, r)
			b.Must(err)
			for _, s := range b.Stores {
				b.Must(s.Request(b.Vault.ID(), signed, ident.Signed{}))
			}
		}
	}
	revoke := func(b *requeststest.Chamber) { b.Run(b.Owner, b.Owner.Revoke(b.Lane.Key.Public())) }
	for name, prepare := range map[string]func(*requeststest.Chamber){
		"made before a revocation": func(b *requeststest.Chamber) {
			flood(b, b.Vault.DraftRequest(ledger.RequestExpiry, targets...))
			revoke(b)
		},
		"made by a revoked device under an earlier charter": func(b *requeststest.Chamber) {
			r := b.Vault.DraftRequest(ledger.RequestRelease, targets...)
			revoke(b)
			link := b.Vault.Succeed(b.Owner, b.Vault.Next(nil), false, b.Lane)
			for _, s := range b.Stores {
				b.Must(s.Adopt(b.Vault.ID(), ident.PublicKey{}, link))
			}
			b.Council.InForce = b.Vault.Charter
			flood(b, r)
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := requeststest.NewQuickChamber(t, 4)
			one, _ := b.Snapshot("one", 1)
			two, _ := b.Snapshot("two", 1)
			prepare(b)
			done := b.Request(b.Vault.Owner, []ident.CID{one})
			_, err := requests.CarryOut(t.Context(), b.Council, caseOf(b, done))
			b.Must(err)
			open := b.Request(b.Vault.Owner, []ident.CID{two})
			for node, s := range b.Seats {
				b.Seats[node] = &narrowLine{StoreSeat: s.(requeststest.StoreSeat)}
			}
			cases, st, err := requests.Collect(t.Context(), b.Council)
			if err != nil || st.Answers != 4 {
				t.Fatalf("%d members answered: %v", st.Answers, err)
			}
			for _, request := range []ident.Signed{done, open} {
				if _, err := requests.Find(cases, request.CID().Hex()); err != nil {
					t.Error(err)
				}
			}
		})
	}
}

// Requests with only a consent stay until the next charter. However many there are, the request of a
// release is found before them.
func TestOldConsentsHideNoRelease(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	one, _ := b.Snapshot("one", 1)
	two, _ := b.Snapshot("two", 1)
	old := b.Request(b.Vault.Owner, []ident.CID{one})
	for _, s := range b.Stores {
		_, err := s.Consent(b.Vault.ID(), ident.PublicKey{}, b.Vault.Release(old.CID()))
		b.Must(err)
	}
	b.Now = b.Now.Add(ledger.RequestKept + time.Hour)
	done := b.Request(b.Vault.Owner, []ident.CID{two})
	_, err := requests.CarryOut(t.Context(), b.Council, caseOf(b, done))
	b.Must(err)
	for node, s := range b.Seats {
		b.Seats[node] = cutPast{s.(requeststest.StoreSeat)}
	}
	r := releases.New(t.TempDir())
	b.Take(r, 0)
	_, err = releases.Learn(t.Context(), b.Council, r, nil, b.Charters())
	b.Must(err)
	if !r.IsForgotten(two) {
		t.Error("the request of the release was not found")
	}
}
