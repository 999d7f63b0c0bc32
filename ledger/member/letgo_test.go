package member_test

import (
	"bytes"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// renew brings a successor into force at all members that changes nothing.
func (c *court) renew() {
	c.t.Helper()
	link := c.vault.Succeed(c.owner, c.vault.Next(nil), false, c.lane)
	for _, s := range c.stores {
		mustNot(c.t, s.Adopt(c.id(), ident.PublicKey{}, link))
	}
}

// Half of the members consent to a release, or three do and the certificate is kept back, and then
// the request is vetoed. The next charter opens what they have closed. The certificate then counts
// only where nothing was voted for that needs what it takes.
func TestConsentsEndWithTheirCharter(t *testing.T) {
	for _, consents := range []int{2, 3} {
		c := newCourt(t, atOnce)
		one := c.add("one", 2)
		request := c.ask(ledger.RequestRelease, one)
		c.opine(ledger.Approve, request, 0, 1)
		release, segment := c.vault.Release(request, one.Segments()[0]), one.Segments()[0]
		var words []ident.Signed
		for i := range consents {
			words = append(words, must(c.consent(i, release)))
		}
		c.opine(ledger.Veto, request, 2)
		wants := c.snapshot(c.lane, "wants", 1, 0)
		for i := range c.stores {
			if _, err := c.propose(i, wants); i < consents {
				wantSegments(t, err, ledger.ErrClosing, segment)
			}
		}
		former := c.vault.Charter
		c.renew()
		// The last member hears of the certificate before it votes.
		var cert []byte
		if consents == 3 {
			cert, _, _ = ledger.NewReleaseCertificate(release, words, former)
			mustNot(t, c.stores[3].Release(c.id(), cert))
		}
		wants = c.snapshot(c.lane, "wants again", 1, 0)
		for i := range c.stores[:3] {
			if _, err := c.propose(i, wants); err != nil {
				t.Errorf("%d consents: member %d: %v", consents, i, err)
			}
		}
		if cert == nil {
			continue
		}
		_, err := c.propose(3, wants)
		wantSegments(t, err, ledger.ErrClosing, segment)
		for _, s := range c.stores[:3] {
			wantSegments(t, s.Release(c.id(), cert), ledger.ErrNotFree, segment)
		}
	}
}

// What a quorum has released stays closed under every charter, beside consents that end.
func TestReleasedStaysClosed(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 2)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	s := one.Segments()
	c.release(request, s[0])
	must(c.consent(0, c.vault.Release(request, s[1])))
	c.renew()
	_, err := c.propose(0, c.snapshot(c.lane, "wants both", 1, 0, 1))
	wantSegments(t, err, ledger.ErrClosing, s[0])
}

// A member of a former version has kept consents of an earlier charter: they end when its store is
// opened.
func TestOldConsentsEndAtOpening(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 2)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	must(c.consent(0, c.vault.Release(request, one.Segments()[0])))
	kept := map[string]map[string][]byte{"releases": {}, "lists": {}, "closing": {}}
	change := func(f func(kept map[string][]byte, b *bolt.Bucket) error) {
		t.Helper()
		mustNot(t, c.stores[0].Close())
		db := must(bolt.Open(filepath.Join(c.dirs[0], database), 0o600, nil))
		mustNot(t, db.Update(func(tx *bolt.Tx) error {
			for name, entries := range kept {
				if err := f(entries, tx.Bucket(c.id().Bytes()).Bucket([]byte(name))); err != nil {
					return err
				}
			}
			return nil
		}))
		mustNot(t, db.Close())
		c.stores[0] = open(t, c.config(0))
	}
	change(func(kept map[string][]byte, b *bolt.Bucket) error {
		return b.ForEach(func(k, p []byte) error {
			kept[string(k)] = bytes.Clone(p)
			return nil
		})
	})
	c.renew()
	change(func(kept map[string][]byte, b *bolt.Bucket) error {
		for k, p := range kept {
			if err := b.Put([]byte(k), p); err != nil {
				return err
			}
		}
		if len(kept) == 0 {
			t.Error("there was no consent")
		}
		return nil
	})
	if _, err := c.propose(0, c.snapshot(c.lane, "wants", 1, 0)); err != nil {
		t.Error(err)
	}
}
