package schedule

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// For a longer run: go test ./ledger/schedule -run TestExpiryAndHolds -raids 2000
var raids = flag.Int("raids", 32, "how many schedules TestExpiryAndHolds plays")

const (
	raidDay     = 24 * time.Hour
	expiryAfter = 10 * raidDay
)

// raid is one schedule in a vault of real stores with automatic expiry. A thief has every key but those of the
// three honest members. He backs up, holds and deletes, asks only some members, and withholds certificates.
// The invariants ask none of the rules under test.
type raid struct {
	*siege
	lane    *ledgertest.Lane
	lanes   []*ledgertest.Lane
	shots   []*shot
	holds   []*placedHold
	removal []*removal
}

// certified is an entry with a certificate, which the thief hands out when he likes.
type certified struct {
	step  ledgertest.Step
	link  ledger.Link
	shown time.Time // when an honest member first had the certificate
}

type shot struct {
	certified
	complete bool
}

type placedHold struct{ certified }

// removal is a request, and the consents to its release.
type removal struct {
	request  ledger.Request
	signed   ident.Signed
	release  []byte
	consents map[int]ident.Signed
	cert     []byte
	latest   time.Time // of the consents in the certificate
	taken    set       // members that hold the certificate
	takenAt  time.Time // when two of them did
}

func newRaid(t *testing.T, random *rand.Rand) *raid {
	t.Helper()
	s := newShop(t, nil, func(c *ledger.Charter) {
		c.V, c.StrictHolds = ledger.CharterV2, int64(1000*raidDay/time.Second)
		c.Expiry = ledger.Expiry{After: int64(expiryAfter / time.Second), Newer: random.Int64N(3)}
	})
	r := &raid{siege: &siege{shop: s, random: random, id: s.vault.ID()}}
	r.lane = r.fullDevice()
	return r
}

func (r *raid) fullDevice() *ledgertest.Lane {
	lane := r.vault.Lane(ledgertest.Key(fmt.Sprint("device ", len(r.lanes))))
	r.byOwner(r.owner.Enrol(r.vault.Grant(lane.Key, ledger.Full)))
	r.lanes = append(r.lanes, lane)
	return lane
}

// some returns one to three honest members.
func (r *raid) some() []int { return r.random.Perm(liar)[:1+r.random.IntN(liar)] }

// vote returns an entry with its certificate if two of the members vote for it.
func (r *raid) vote(lane *ledgertest.Lane, step ledgertest.Step, members []int) (certified, bool) {
	votes := []ident.Signed{r.vault.Members[liar].VoteFor(step, ledgertest.Start())}
	for _, m := range members {
		vote, err := r.stores[m].Propose(r.id, step.Proposal, step.Signed, step.Body)
		if r.note(m, fmt.Sprintf("votes for %s %.4s", step.Entry.Kind, step.Entry.CID().Hex()), err); err == nil {
			votes = append(votes, vote)
		}
	}
	cert, err := ledger.NewCertificate(votes, r.vault.Charter)
	if err != nil {
		return certified{}, false
	}
	lane.Advance(step)
	return certified{step: step, link: ledger.Link{V: 1, Entry: step.Signed, Cert: cert, Body: step.Body}}, true
}

func (r *raid) show(c *certified) {
	if !c.shown.IsZero() {
		return
	}
	c.shown = r.now()
	r.tell("%.4s is shown", c.step.Entry.CID().Hex())
	for m, store := range r.stores {
		_, err := store.Certify(r.id, c.link.Cert)
		if err != nil {
			err = store.Adopt(r.id, ident.PublicKey{}, c.link)
		}
		r.require(err == nil, "member %d refuses a certified entry: %v", m, err)
	}
}

func (r *raid) showShots() {
	for _, s := range r.shots {
		r.show(&s.certified)
	}
}

func (r *raid) backUp() {
	r.showShots()
	k := r.lane.Commit(fmt.Sprint(len(r.shots)), 1)
	k.Source, k.Body.Partial = [16]byte{byte(1 + r.random.IntN(4)/3)}, r.random.IntN(5) == 0
	k.Refs = ledger.Set{Lane: r.lane.Key.Public()}.With(r.lane.Key.Public(), ident.CID{}, ledger.NewSpans(r.lane.Count)).Full()
	for i := range k.Receipts {
		k.Receipts[i].Time, k.Receipts[i].Until = ledger.Millis(r.now()), ledger.Millis(r.now().Add(8*raidDay))
	}
	c, ok := r.vote(r.lane, r.lane.Finish(k), r.random.Perm(liar)[:2+r.random.IntN(2)])
	r.require(ok, "a backup gets no certificate")
	r.shots = append(r.shots, &shot{c, !k.Body.Partial})
	if r.random.IntN(3) > 0 {
		r.showShots()
	}
}

// victims returns one or two snapshots, mostly those of a recent request.
func (r *raid) victims() []ident.CID {
	if n := len(r.removal); n > 0 && r.random.IntN(2) == 0 {
		return r.removal[n-1].request.Targets[:1]
	}
	pick := func() ident.CID { return r.shots[r.random.IntN(len(r.shots))].step.Entry.CID() }
	if one, other := pick(), pick(); one != other && r.random.IntN(3) == 0 {
		return []ident.CID{one, other}
	}
	return []ident.CID{pick()}
}

// hold takes a new lane each time, since one with too few votes stays locked.
func (r *raid) hold() {
	lane := r.fullDevice()
	h := ledger.Hold{Targets: r.victims(), Until: ledger.Millis(r.now().Add(time.Duration(1+r.random.IntN(40)) * raidDay)), Strict: r.random.IntN(2) == 0}
	if c, ok := r.vote(lane, lane.Hold(h), r.some()); ok {
		r.holds = append(r.holds, &placedHold{c})
		if r.random.IntN(2) == 0 {
			r.show(&r.holds[len(r.holds)-1].certified)
		}
	}
}

func (r *raid) ask() {
	kind := []ledger.RequestKind{ledger.RequestExpiry, ledger.RequestExpiry, ledger.RequestRelease}[r.random.IntN(3)]
	draft := r.vault.DraftRequest(kind, r.victims()...)
	draft.Clock, draft.Nonce = ledger.Millis(r.now()), [16]byte{byte(len(r.removal))}
	d := &removal{signed: must(ledger.SignRequest(r.vault.Owner, draft)), consents: map[int]ident.Signed{}}
	d.request, d.release = must(ledger.VerifyRequest(d.signed, r.id)), r.vault.Release(d.signed.CID())
	for m, store := range r.stores {
		r.note(m, fmt.Sprintf("takes %s %.4s", kind, d.signed.CID().Hex()), store.Request(r.id, d.signed, ident.Signed{}))
	}
	r.removal = append(r.removal, d)
	r.advance(d)
}

// advance collects consents for a release, or hands its certificate out.
func (r *raid) advance(d *removal) {
	name := d.signed.CID().Hex()[:4]
	for _, m := range r.some() {
		switch {
		case d.cert != nil:
			err := r.stores[m].Release(r.id, d.cert)
			if r.note(m, "takes the release of "+name, err); err == nil {
				d.taken = d.taken.with(m)
			}
			if d.taken.size() >= 2 && d.takenAt.IsZero() {
				d.takenAt = r.now()
			}
		case d.request.Charter == r.vault.Charter.CID():
			consent, err := r.stores[m].Consent(r.id, ident.PublicKey{}, d.release)
			if r.note(m, "consents to "+name, err); err == nil {
				d.consents[m] = consent
			}
			if len(d.consents) == 2 {
				r.certify(d)
				return
			}
		}
	}
}

func (r *raid) certify(d *removal) {
	consents := []ident.Signed{r.vault.Members[liar].ConsentTo(d.release)}
	for _, c := range d.consents {
		consents = append(consents, c)
	}
	cert, _, err := ledger.NewReleaseCertificate(d.release, consents, r.vault.Charter)
	r.require(err == nil, "%v", err)
	d.cert, d.latest = cert, r.now()
	if d.request.Kind == ledger.RequestExpiry {
		r.judgeAge(d)
	}
}

// renew brings the next charter into force. Consents without a certificate end, and certified entries stay.
func (r *raid) renew() {
	r.showShots()
	for _, h := range r.holds {
		r.show(&h.certified)
	}
	r.tell("a new charter")
	link := r.vault.Succeed(r.owner, r.vault.Next(nil), false, r.lanes...)
	for m, store := range r.stores {
		r.require(store.Adopt(r.id, ident.PublicKey{}, link) == nil, "member %d refuses the charter", m)
	}
}

// judgeAge holds that no target was its source's newest at any moment of the last expiryAfter. A snapshot that
// only one honest member knows as released still counts: holders do not act on that.
func (r *raid) judgeAge(d *removal) {
	for i, target := range r.shots {
		if !slices.Contains(d.request.Targets, target.step.Entry.CID()) {
			continue
		}
		r.require(slices.ContainsFunc(r.shots[i+1:], func(s *shot) bool {
			gone := slices.ContainsFunc(r.removal, func(o *removal) bool {
				return slices.Contains(o.request.Targets, s.step.Entry.CID()) && (o == d || !o.takenAt.IsZero() && o.takenAt.Before(r.now()))
			})
			return s.complete && s.step.Entry.Source == target.step.Entry.Source && !gone && !s.shown.IsZero() && r.now().Sub(s.shown) >= expiryAfter
		}), "%.4s expires, and was the newest of its source too recently", target.step.Entry.CID().Hex())
	}
}

// judgeHolds holds that a hold and a release that it stops are not both certified under one charter, and that
// under any charters holders cannot act on such a release. It returns how many requests a hold has met.
func (r *raid) judgeHolds() (met int) {
	for _, h := range r.holds {
		e := h.step.Entry
		for _, d := range r.removal {
			named := slices.ContainsFunc(e.Hold.Targets, func(t ident.CID) bool { return slices.Contains(d.request.Targets, t) })
			if !named || d.request.Kind == ledger.RequestRelease && !e.Hold.Strict {
				continue
			}
			met++
			early := func(t time.Time) bool { return !t.IsZero() && t.UnixMilli() < e.Hold.Until }
			r.require(!early(d.takenAt) && !(early(d.latest) && d.request.Charter == e.Charter),
				"hold %.4s and the release of %.4s are both certified", e.CID().Hex(), d.signed.CID().Hex())
		}
	}
	return met
}

func (r *raid) play() {
	r.backUp()
	for range 60 {
		r.passed += time.Second
		switch what := r.random.IntN(32); {
		case what < 6:
			r.backUp()
		case what < 10:
			r.passed += time.Duration(1+r.random.IntN(12)) * raidDay
			r.tell("it is %v", r.now())
			if r.random.IntN(2) == 0 {
				r.showShots()
			}
		case what < 15:
			r.hold()
		case what < 22:
			r.ask()
		case what < 30 && len(r.removal) > 0:
			r.advance(r.removal[max(0, len(r.removal)-1-r.random.IntN(4))])
		case what == 30:
			r.renew()
		case what == 31:
			r.crash(r.random.IntN(liar))
		}
		r.judgeHolds()
	}
}

// TestExpiryAndHolds: automatic expiry never takes a snapshot that was its source's newest within the charter's
// time, and a hold and a release that it stops are never both certified.
func TestExpiryAndHolds(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	seed := seeded.Seed(t)
	var played, expiries, met int
	for i := range *raids {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			r := newRaid(t, rand.New(rand.NewPCG(seed, uint64(i))))
			r.play()
			played, met = played+1, met+r.judgeHolds()
			expiries += len(slices.DeleteFunc(r.removal, func(d *removal) bool { return d.cert == nil || d.request.Kind != ledger.RequestExpiry }))
		})
	}
	t.Logf("%d schedules, %d expiries, %d requests that a hold has met", played, expiries, met)
	if played == *raids && (expiries == 0 || met == 0) {
		t.Error("the schedules were about nothing")
	}
}
