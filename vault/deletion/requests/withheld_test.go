//go:build slow

package requests_test

import (
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/releases"
)

// hidesCases is a member that shows no request.
func hidesCases(b *requeststest.Chamber, i int) {
	node := b.Vault.Members[i].Node.Public()
	b.Seats[node] = remembers{b.Seats[node], nil}
}

// A liar collects the consents for a request that has passed, and withholds the certificate until
// members would have forgotten the request. The release must still be listed, so that it can be undone.
func TestWithheldReleaseIsListed(t *testing.T) {
	for name, later := range map[string]bool{"alone": false, "behind a newer release": true} {
		t.Run(name, func(t *testing.T) {
			b := requeststest.NewQuickChamber(t, 4)
			entry, segments := b.Snapshot("one", 1)
			other, _ := b.Snapshot("other", 1)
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

			b.Now = b.Now.Add(ledger.RequestKept + requeststest.Day)
			newer := b.Request(b.Vault.Owner, []ident.CID{other})
			if later {
				_, err := requests.CarryOut(t.Context(), b.Council, caseOf(b, newer))
				b.Must(err)
				for node, s := range b.Seats {
					b.Seats[node] = cutPast{s.(requeststest.StoreSeat)}
				}
			}
			hidesCases(b, 0)
			b.Now = b.Now.Add(time.Hour)
			for _, s := range b.Stores {
				b.Must(s.Release(b.Vault.ID(), cert))
			}

			r := releases.New(t.TempDir())
			b.Take(r, 1)
			_, err = releases.Learn(t.Context(), b.Council, r, nil, b.Charters())
			b.Must(err)
			cases, _, err := requests.Docket(t.Context(), b.Council, r)
			b.Must(err)
			k, err := requests.Find(cases, request.CID().Hex())
			if err != nil || !slices.Contains(k.Releases, ident.SumDagCBOR(release)) || !r.IsForgotten(entry) {
				t.Fatalf("the release is not listed: %v", err)
			}
			if n, err := requests.Undo(t.Context(), b.Council, k, b.Vault.Owner); n != 1 || err != nil {
				t.Errorf("%d releases are undone: %v", n, err)
			}
		})
	}
}
