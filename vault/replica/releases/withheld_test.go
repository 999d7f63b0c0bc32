//go:build slow

package releases_test

import (
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requeststest"
)

// A request has two releases, and one is undone. The other one hides the snapshot only if it was
// permanent by then.
func TestWithheldReleaseHidesNoRestoredSnapshot(t *testing.T) {
	effort.Slow(t)
	for _, row := range []struct {
		name                    string
		before, after, renewing bool
	}{
		{name: "shown to the client alone"},
		{name: "given to the members after the undo", after: true},
		{name: "and the charter is renewed", after: true, renewing: true},
		{name: "permanent before the undo", before: true},
	} {
		b := requeststest.NewQuickChamber(t, 4)
		old, segments := b.Snapshot("old", 2)
		request := b.Request(b.Vault.Owner, []ident.CID{old})
		certify := func(segment ident.CID) ([]byte, ident.CID) {
			release := b.Vault.Release(request.CID(), segment)
			cert, made, err := ledger.NewReleaseCertificate(release, b.Vault.Consents(release, 3), b.Vault.Charter)
			b.Must(err)
			return cert, made.Released().CID()
		}
		give := func(cert []byte) {
			for _, s := range b.Stores {
				b.Must(s.Release(b.Vault.ID(), cert))
			}
		}
		first, id := certify(segments[0])
		second, _ := certify(segments[1])
		if row.before {
			give(second)
			b.Now = b.Now.Add(30 * requeststest.Day)
		}
		give(first)
		undo, _, err := ledger.NewUndoCertificate(id, b.Vault.Undone(id, 3), b.Vault.Charter)
		b.Must(err)
		for _, s := range b.Stores {
			b.Must(s.Undone(b.Vault.ID(), undo))
		}
		if row.after {
			give(second)
		}
		charters := b.Charters()
		if row.renewing {
			charters = renew(b)
		}
		b.Now = b.Now.Add(30 * requeststest.Day)
		liar(b, second, nil)
		r := learnt(b, charters)
		if _, hidden := r.Forgotten[old]; len(r.Certs) != 2 || hidden != row.before || r.Segments[segments[1]] != row.before {
			t.Errorf("%s: %d releases, hidden: %v, %d segments gone", row.name, len(r.Certs), hidden, len(r.Segments))
		}
	}
}
