//go:build slow

package releases_test

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
)

// A certificate is withheld until the next charter. One member then refuses it because of an open
// vote, and a liar denies it to clients. If the liar confirms it to holders along with two others,
// they erase the shards, so the release must be announced. With fewer it must not.
func TestReleaseThatHoldersMayFollowIsAnnounced(t *testing.T) {
	for _, holding := range []int{1, 2} {
		b := requeststest.NewQuickChamber(t, 4)
		old, segments := b.Snapshot("old", 2)
		release := b.Vault.Release(b.Request(b.Vault.Owner, []ident.CID{old}).CID(), segments...)
		cert, _, err := ledger.NewReleaseCertificate(release, b.Vault.Consents(release, 3), b.Vault.Charter)
		b.Must(err)
		charters := renew(b)
		open, _ := b.Draft("wants it", 1, 0, 1)
		_, err = b.Stores[1].Propose(b.Vault.ID(), open.Proposal, open.Signed, open.Body)
		b.Must(err)
		if err := b.Stores[1].Release(b.Vault.ID(), cert); !errors.Is(err, ledger.ErrNotFree) {
			t.Fatalf("the member with the open vote: %v", err)
		}
		for _, s := range b.Stores[2:][:holding] {
			b.Must(s.Release(b.Vault.ID(), cert))
		}
		cases, _, err := requests.Docket(t.Context(), b.Council, learnt(b, charters))
		b.Must(err)
		if k := cases[0]; (len(k.Releases) == 1) != (holding == 2) {
			t.Errorf("%d members hold it: the request is %s, with %d releases", holding, k.State, len(k.Releases))
		}
	}
}
