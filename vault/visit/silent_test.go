//go:build slow

package visit

import (
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/news"
	"holdfast/vault/replica/history"
)

// The words can replace f members. With f liars, these set the time of a certificate. They must not
// make a silent device look active by dating its last snapshot ahead, or the release back.
func TestMisdatedCertificatesHideNoExpiry(t *testing.T) {
	start := ledgertest.Start()
	now := start.Add(31 * requeststest.Day)
	for name, claimed := range map[string]struct{ snapshot, release time.Time }{"release": {start, start}, "snapshot": {now, now}} {
		b := requeststest.NewChamberOf(t, 4, 0, func(c *ledger.Charter) {
			c.Retention, c.Cooling, c.Expiry = 0, 0, ledger.Expiry{After: int64(30 * requeststest.Day / time.Second), Newer: 1}
		})
		dishonest, honest := b.Vault.Members[:2], b.Vault.Members[2]
		old, _ := b.Snapshot("old", 1)
		b.Snapshot("its successor", 1)
		last, _ := b.Draft("last", 1)
		votes := []ident.Signed{honest.VoteFor(last, start), dishonest[0].VoteFor(last, claimed.snapshot), dishonest[1].VoteFor(last, claimed.snapshot)}
		link := b.Vault.Link(last)
		var err error
		link.Cert, err = ledger.NewCertificate(votes, b.Vault.Charter)
		b.Must(err)
		for _, s := range b.Stores {
			_, err := s.Propose(b.Vault.ID(), last.Proposal, last.Signed, last.Body)
			b.Must(err)
			b.Must(s.Adopt(b.Vault.ID(), ident.PublicKey{}, link))
		}

		b.Now = now
		request := b.Vault.Request(b.Lane.Key, ledger.RequestExpiry, old)
		for _, s := range b.Stores {
			b.Must(s.Request(b.Vault.ID(), request, ident.Signed{}))
		}
		release := b.Vault.Release(request.CID())
		consent, err := b.Stores[2].Consent(b.Vault.ID(), ident.PublicKey{}, release)
		b.Must(err)
		consents := []ident.Signed{consent}
		for _, m := range dishonest {
			consent, err := ledger.SignConsent(m.Vote, ledger.Consent{
				Vault: b.Vault.ID(), Charter: b.Vault.Charter.CID(), Release: ident.SumDagCBOR(release), Operator: m.Operator.Public(), Clock: ledger.Millis(claimed.release),
			})
			b.Must(err)
			consents = append(consents, consent)
		}
		cert, _, err := ledger.NewReleaseCertificate(release, consents, b.Vault.Charter)
		b.Must(err)
		for _, s := range b.Stores {
			b.Must(s.Release(b.Vault.ID(), cert))
		}
		items, err := visitOf(b).News(t.Context())
		if err != nil || !slices.ContainsFunc(items, func(n news.News) bool { return n.Kind == news.NewsRelease }) {
			t.Errorf("misdated %s: %v, %v", name, kindsOf(items), err)
		}
	}
}

// Only a snapshot shows that a device still makes backups, however many other entries follow it.
func TestHoldsAndTagsAreNoSignOfLife(t *testing.T) {
	effort.Slow(t)
	for _, silent := range []bool{true, false} {
		b := requeststest.NewChamberOf(t, 4, 0, func(c *ledger.Charter) {
			c.V, c.Retention, c.Expiry = 2, 0, ledger.Expiry{After: int64(30 * requeststest.Day / time.Second), Newer: 1}
		})
		j := &requeststest.Job{Chamber: b, Segments: map[ident.CID][]ident.CID{}}
		j.Backup(time.Hour)
		j.Backup(31 * requeststest.Day)
		if !silent {
			j.Backup(time.Hour)
		}
		tags, _ := j.Draft("tags", 1)
		tags.Entry.Source = history.TagSource()
		j.Run(j.Lane, j.Lane.Sign(tags.Entry, tags.Body))
		for range firstPage + 1 {
			hold := j.Lane.Hold(ledger.Hold{Targets: j.Live[1:2], Until: ledger.Millis(j.Now.Add(requeststest.Day))})
			hold.Entry.Clock = ledger.Millis(j.Now)
			j.Run(j.Lane, j.Lane.Sign(hold.Entry, hold.Body))
		}
		j.Expire(j.Lane.Key, 1)
		items, err := visitOf(b).News(t.Context())
		if err != nil || slices.Contains(kindsOf(items), news.NewsRelease) != silent {
			t.Errorf("silent: %v: %v, %v", silent, kindsOf(items), err)
		}
	}
}
