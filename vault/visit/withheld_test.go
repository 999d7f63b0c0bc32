//go:build slow

package visit

import (
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/news"
)

// expiry is a vault in which a full device holds the certificate of an automatic expiry that no member has seen.
type expiry struct {
	*requeststest.Chamber
	chain ledger.Chain
	cert  []byte
}

func newExpiry(t *testing.T) *expiry {
	t.Helper()
	b := &expiry{Chamber: requeststest.NewChamberOf(t, 4, 3, func(c *ledger.Charter) {
		c.Expiry = ledger.Expiry{After: int64(30 * requeststest.Day / time.Second), Newer: 1}
	})}
	var err error
	b.chain, err = ledger.NewChain(b.Vault.Signed)
	b.Must(err)
	archive, segments := b.Snapshot("archive", 1)
	b.Snapshot("its successor", 1)
	b.Now = b.Now.Add(31 * requeststest.Day)
	b.Snapshot("of today", 1)

	r := b.Vault.DraftRequest(ledger.RequestExpiry, archive)
	r.Clock = ledger.Millis(b.Now)
	request, err := ledger.SignRequest(b.Lane.Key, r)
	b.Must(err)
	release := b.Vault.Release(request.CID(), segments...)
	var consents []ident.Signed
	for _, s := range b.Stores {
		b.Must(s.Request(b.Vault.ID(), request, ident.Signed{}))
		consent, err := s.Consent(b.Vault.ID(), ident.PublicKey{}, release)
		b.Must(err)
		consents = append(consents, consent)
	}
	b.cert, _, err = ledger.NewReleaseCertificate(release, consents, b.Vault.Charter)
	b.Must(err)
	return b
}

func (b *expiry) handIn() {
	for _, s := range b.Stores {
		b.Must(s.Release(b.Vault.ID(), b.cert))
	}
}

func (b *expiry) revoke() { b.Run(b.Owner, b.Owner.Revoke(b.Lane.Key.Public())) }

// turnOff ends automatic expiry by a charter of now.
func (b *expiry) turnOff() { b.change(b.Now, func(c *ledger.Charter) { c.Expiry = ledger.Expiry{} }) }

// change brings a successor into force by an entry of some date.
func (b *expiry) change(date time.Time, alter func(*ledger.Charter)) {
	next := b.Vault.Next(alter)
	body, err := ledger.CharterBody{Charter: next, Freezes: b.Vault.Freezes(b.Lane, b.Owner)}.Encode()
	b.Must(err)
	e := b.Owner.Draft(ledger.KindCharter, body)
	e.Clock = ledger.Millis(date)
	step := b.Owner.Sign(e, body)
	for _, s := range b.Stores {
		_, err := s.Propose(b.Vault.ID(), step.Proposal, step.Signed, step.Body)
		b.Must(err)
	}
	link := b.Vault.Final(step)
	b.Owner.Advance(step)
	b.Vault.GoOver(next)
	b.chain, err = b.chain.Append(link)
	b.Must(err)
	b.Council.Chain, b.Council.InForce = b.chain, b.Vault.Charter
	for _, s := range b.Stores {
		b.Must(s.Adopt(b.Vault.ID(), ident.PublicKey{}, link))
	}
}

// announced returns the news of the release, if there is one.
func (b *expiry) announced() (news.News, bool) {
	v := visitOf(b.Chamber)
	v.chain = b.chain
	items, err := v.News(b.T.Context())
	b.Must(err)
	if i := slices.IndexFunc(items, func(n news.News) bool { return n.Kind == news.NewsRelease }); i >= 0 {
		return items[i], true
	}
	return news.News{}, false
}

// The owner stops the thief and finds the trash empty. Ten days later the thief hands the certificate in.
func TestWithheldExpiryIsAnnounced(t *testing.T) {
	effort.Slow(t)
	for name, stop := range map[string]func(*expiry){
		"revoked, as a device sees it": func(b *expiry) {
			b.revoke()
			b.Council.Grants = func(d ident.PublicKey) (ledger.Grant, bool, bool) {
				return b.Grant, d == b.Grant.Device, d == b.Grant.Device
			}
		},
		"revoked, as a guardian sees it": func(b *expiry) {
			b.revoke()
			b.turnOff()
			b.Council.Grants = func(ident.PublicKey) (g ledger.Grant, enrolled, revoked bool) { return g, false, false }
		},
		"vetoed": func(b *expiry) {
			_, err := requests.Opine(b.T.Context(), b.Council, b.Only(), ledger.Veto, b.Guardians[0])
			b.Must(err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newExpiry(t)
			stop(b)
			b.Now = b.Now.Add(10 * requeststest.Day)
			b.handIn()
			n, told := b.announced()
			if end := b.Now.Add(b.Vault.Charter.Terms().Trash); !told || !n.Open || !n.Until.Equal(end) {
				t.Fatalf("holders erase after %v; announced: %v, open: %v, until %v", end, told, n.Open, n.Until)
			}
			_, err := requests.Undo(t.Context(), b.Council, *n.Case, b.Guardians[0])
			b.Must(err)
		})
	}
}

// A thief of the words renews the charter by an entry that is dated ahead. Then the owner ends automatic expiry.
func TestPostdatedCharterHidesNoWithheldExpiry(t *testing.T) {
	b := newExpiry(t)
	b.change(b.Now.AddDate(10, 0, 0), nil)
	b.turnOff()
	b.Now = b.Now.Add(10 * requeststest.Day)
	b.handIn()
	if n, told := b.announced(); !told || !n.Open {
		t.Fatalf("announced: %v, open: %v", told, n.Open)
	}
}

// A stranger and a liar call the trash time over. An undo at the honest members would still keep the shards.
func TestStrangerAndLiarHideNoWithheldExpiry(t *testing.T) {
	for _, withheld := range []bool{true, false} {
		b := newExpiry(t)
		if !withheld {
			b.handIn()
		}
		in := invaded{Chamber: b.Chamber}
		in.liars, in.honest = b.SeatStranger()
		b.chain = b.Council.Chain
		b.turnOff()
		b.Now = b.Now.Add(b.Vault.Charter.Terms().Trash + requeststest.Day)
		b.handIn()
		for _, m := range in.liars {
			in.seat(postdater{in: in, m: m, until: b.Now.Add(-time.Hour)}, m)
		}
		n, told := b.announced()
		if end := b.Now.Add(b.Vault.Charter.Terms().Trash); told != withheld || told && (!n.Open || !n.Until.Equal(end)) {
			t.Errorf("withheld: %v; announced: %v, open: %v, until %v", withheld, told, n.Open, n.Until)
		}
	}
}

// A change of the charter makes no news of last night's expiry, nor a revocation of those that are past undoing.
func TestTimelyExpiryStaysRoutine(t *testing.T) {
	b := newExpiry(t)
	b.handIn()
	b.Now = b.Now.Add(time.Hour)
	b.turnOff()
	if _, told := b.announced(); told {
		t.Error("announced after a change of the charter")
	}
	b.Now = b.Now.Add(b.Vault.Charter.Terms().Trash)
	b.Council.Grants = func(ident.PublicKey) (g ledger.Grant, enrolled, revoked bool) { return b.Grant, true, true }
	if _, told := b.announced(); told {
		t.Error("announced after its trash time")
	}
}
