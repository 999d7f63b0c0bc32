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
	"holdfast/ledger/member"
	"holdfast/node/order"
)

// For a longer run: go test ./ledger/schedule -run TestOrders -estates 2000
var estates = flag.Int("estates", 30, "how many schedules TestOrders plays")

const oneDay = 24 * time.Hour

// estate is one schedule in a store of one's own: three real members with the real orders of their folders. The attacker
// has the words, a device's key and the fourth seat's keys, as from a discarded disk. He can write into some folders.
type estate struct {
	*shop
	random  *rand.Rand
	weak    string // the rule that the seats' books leave out
	isSole  bool   // no one but the store's seats has a say
	locks   bool   // strict holds are allowed
	seats   order.Seats
	folders []string
	books   []*order.Book
	device  *ledgertest.Lane
	history []ledgertest.Step
	wishes  []*wish
	found   findings
}

// wish is a request to delete one snapshot, with what the model knows of it.
type wish struct {
	snapshot  ledgertest.Step
	heldUntil time.Duration // by a strict hold; all times count from the start
	request   ident.CID
	asked     time.Duration
	vetoed    bool
	orderedAt set // the seats whose folders have the owner's order
	forged    bool
	release   []byte
	cert      []byte
	released  time.Duration
}

// findings are the broken rules, and what the schedules have reached.
type findings struct {
	broken          []string
	early, refused  int
	emptied, agreed int
}

func newEstate(t *testing.T, random *rand.Rand, weak string) *estate {
	e := &estate{random: random, weak: weak, locks: random.IntN(3) == 0}
	others := []string{"", "", "", "guardians", "member", "holder"}[random.IntN(6)]
	e.isSole = others == ""
	e.shop = newShop(t, func(c *member.Config) {
		seat := len(e.folders)
		e.folders = append(e.folders, t.TempDir())
		c.Ordered = func(under ledger.Charter, request ident.CID) bool { return e.covers(seat, under, request) }
	}, func(c *ledger.Charter) {
		c.V, c.Retention, c.Cooling = ledger.CharterV2, int64(30*oneDay/time.Second), int64(14*oneDay/time.Second)
		if e.locks {
			c.StrictHolds = int64(100 * oneDay / time.Second)
		}
		switch others {
		case "guardians":
			ledgertest.Guardians(2, 2)(c)
		case "holder":
			c.Admitted = []ident.PublicKey{ledgertest.Key("friend").Public()}
		}
	})
	for _, m := range e.vault.Charter.Members {
		e.seats = append(e.seats, order.Seat{Operator: m.Operator, Node: m.Node})
	}
	if others == "member" { // the operator's key is on every disk, so it may have certified this node
		e.seats[liar].Node = ledgertest.Key("the seat that was replaced").Public()
	}
	for _, dir := range e.folders {
		e.books = append(e.books, order.NewBook(dir, e.seats))
	}
	e.fill()
	return e
}

// covers is the book of a seat, or one that lacks a rule.
func (e *estate) covers(seat int, under ledger.Charter, request ident.CID) bool {
	for _, w := range e.wishes {
		switch {
		case w.request != request:
		case e.weak == "own folder" && w.orderedAt != 0 && e.isSole, e.weak == "signature" && w.forged && e.isSole, e.weak == "sole" && w.orderedAt.has(seat):
			return true
		}
	}
	return e.books[seat].Covers(under, request)
}

func (e *estate) commit(lane *ledgertest.Lane, step ledgertest.Step) {
	var votes []ident.Signed
	for _, store := range e.stores {
		votes = append(votes, must(store.Propose(e.vault.ID(), step.Proposal, step.Signed, step.Body)))
	}
	for _, store := range e.stores {
		must(store.Certify(e.vault.ID(), must(ledger.NewCertificate(votes, e.vault.Charter))))
	}
	lane.Advance(step)
	e.history = append(e.history, step)
}

// fill makes snapshots that share nothing.
func (e *estate) fill() {
	e.device = e.vault.Lane(ledgertest.Key("shop"))
	e.commit(e.owner, e.owner.Enrol(e.vault.Grant(e.device.Key, ledger.Full)))
	for i := range 3 {
		c := e.device.Commit(fmt.Sprint("snapshot ", i), 1)
		own := e.device.Key.Public()
		c.Refs = ledger.Set{Lane: own}.With(own, ident.CID{}, ledger.NewSpans(e.device.Count)).Full()
		w := &wish{snapshot: e.device.Finish(c)}
		e.commit(e.device, w.snapshot)
		if e.wishes = append(e.wishes, w); e.locks && e.random.IntN(2) == 0 {
			w.heldUntil = 60 * oneDay
			hold := ledger.Hold{Targets: []ident.CID{w.snapshot.Entry.CID()}, Until: ledger.Millis(e.now().Add(w.heldUntil)), Strict: true}
			e.commit(e.device, e.device.Hold(hold))
		}
	}
}

func (e *estate) require(ok bool, format string, args ...any) {
	if !ok {
		e.found.broken = append(e.found.broken, fmt.Sprintf("day %d: ", e.passed/oneDay)+fmt.Sprintf(format, args...))
	}
}

func (e *estate) play() {
	for range 24 {
		w := e.wishes[e.random.IntN(len(e.wishes))]
		switch what := e.random.IntN(16); {
		case w.request.IsZero():
			e.ask(w)
		case what < 6:
			e.giveOrder(w)
		case what == 6 && w.cert == nil && w.release == nil:
			w.vetoed = true
			for _, store := range e.stores {
				check(store.Opine(e.vault.ID(), ledger.Veto, e.vault.Opinion(e.vault.Owner, ledger.Veto, w.request)))
			}
		case what < 9 && e.passed < 60*oneDay:
			e.passed += []time.Duration{1, 1, 6, 15}[e.random.IntN(4)] * oneDay
		case w.cert == nil:
			e.carryOut(w)
		default:
			e.emptyTrash(w)
		}
	}
	e.rebuildSeat()
}

func check(err error) { must(0, err) }

func (e *estate) ask(w *wish) {
	r := e.vault.DraftRequest(ledger.RequestRelease, w.snapshot.Entry.CID())
	r.Clock = ledger.Millis(e.now())
	signed := must(ledger.SignRequest(e.vault.Owner, r))
	w.request, w.asked = signed.CID(), e.passed
	for _, store := range e.stores {
		check(store.Request(e.vault.ID(), signed, ident.Signed{}))
		for i := range e.vault.Charter.Guardians {
			check(store.Opine(e.vault.ID(), ledger.Approve, e.vault.Opinion(ledgertest.GuardianKey(i), ledger.Approve, w.request)))
		}
	}
}

// giveOrder writes a true order or a forged one into some folders.
func (e *estate) giveOrder(w *wish) {
	signer, o := e.vault.Owner, order.Order{Vault: e.vault.ID(), Requests: []ident.CID{w.request}}
	forgery := e.random.IntN(8)
	switch forgery {
	case 0:
		signer = e.device.Key
	case 1:
		signer = e.vault.Members[liar].Operator
	case 2:
		o.Vault = ledgertest.NewVault("another of his", 4).ID()
	}
	file, everywhere := must(order.Sign(signer, o)), e.random.IntN(2) == 0
	for seat, dir := range e.folders {
		if !everywhere && e.random.IntN(2) == 0 {
			continue
		}
		check(order.Place(dir, file))
		check(e.books[seat].Load())
		if forgery > 2 {
			w.orderedAt = w.orderedAt.with(seat)
		}
		w.forged = w.forged || forgery <= 2
	}
}

// obeys is the invariant's condition: only such a seat ends a wait.
func (e *estate) obeys(seat int, w *wish) bool { return e.isSole && w.orderedAt.has(seat) }

// carryOut asks every member for its consent, which must come exactly when the model allows it.
func (e *estate) carryOut(w *wish) {
	release := e.vault.Release(w.request, w.snapshot.Segments()...)
	words := []ident.Signed{e.vault.Members[liar].ConsentTo(release)}
	for seat, store := range e.stores {
		cooled, retained := e.passed >= w.asked+14*oneDay, e.passed < 30*oneDay
		waited := cooled && !retained
		hurried := e.obeys(seat, w) && !(e.locks && retained)
		allowed := (waited || hurried) && !w.vetoed && e.passed >= w.heldUntil
		word, err := store.Consent(e.vault.ID(), ident.PublicKey{}, release)
		e.require((err == nil) == allowed, "seat %d may consent: %v, and says %v", seat, allowed, err)
		if err == nil {
			words, w.release = append(words, word), release
		} else if w.orderedAt.has(seat) {
			e.found.refused++
		}
	}
	if len(words) < e.vault.Charter.Quorum() {
		return
	}
	cert, _, err := ledger.NewReleaseCertificate(release, words, e.vault.Charter)
	w.cert, w.released = must(cert, err), e.passed
	for _, store := range e.stores {
		check(store.Release(e.vault.ID(), w.cert))
	}
	if e.passed < 30*oneDay {
		e.found.early++
	}
}

// emptyTrash asks what holders ask before they erase.
func (e *estate) emptyTrash(w *wish) {
	asked, ch := []ident.CID{ident.SumDagCBOR(w.release)}, e.vault.Charter
	for seat, store := range e.stores {
		waiting := must(store.EndOrderedTrash(e.vault.ID()))
		said := must(ledger.VerifyStanding(must(store.Standing(e.vault.ID(), [16]byte{}, asked)), ch, ch.Members[seat], [16]byte{}, asked))
		waited, erases := e.passed >= w.released+7*oneDay, said.Clock >= said.States[0].Until
		e.require(erases == (waited || e.obeys(seat, w)), "seat %d lets holders erase: %v", seat, erases)
		e.require(slices.Contains(waiting, w.request) != erases, "seat %d lists the trash wrongly", seat)
		if erases && !waited {
			e.found.emptied++
		}
	}
}

// rebuildSeat gives an empty member the history and the orders of the others, under the next charter. It must take every release.
func (e *estate) rebuildSeat() {
	id, m, dir := e.vault.ID(), e.vault.Members[liar], e.t.TempDir()
	for _, from := range e.folders {
		check(order.Copy(from, dir))
	}
	book := order.NewBook(dir, e.seats)
	check(book.Load())
	fresh := must(member.Open(member.Config{
		Dir: e.t.TempDir(), Operator: m.Operator.Public(), Node: m.Node.Public(), Vote: m.Vote, Now: e.now, Ordered: book.Covers,
	}))
	defer fresh.Close()
	must(fresh.Accept(e.vault.Signed))
	for _, step := range e.history {
		check(fresh.Adopt(id, ident.PublicKey{}, must(e.stores[0].Link(id, step.Entry.CID()))))
	}
	check(fresh.Adopt(id, ident.PublicKey{}, e.vault.Succeed(e.owner, e.vault.Next(nil), false, e.device)))
	for _, encoded := range must(e.stores[0].Cases(id, ident.CID{}, 0)) {
		k := must(ledger.VerifyCase(encoded, id))
		at := slices.IndexFunc(e.wishes, func(w *wish) bool { return w.request == k.Request.CID() && w.cert != nil })
		if at < 0 || e.weak != "" {
			continue
		}
		check(fresh.AdoptCase(id, k))
		err := fresh.Release(id, e.wishes[at].cert)
		e.require(err == nil, "a rebuilt seat refuses a release: %v", err)
		if e.passed < 30*oneDay {
			e.found.agreed++
		}
	}
}

// searchEstates plays schedules until one breaks a rule.
func searchEstates(t *testing.T, count int, weak string) (all findings) {
	seed := seeded.Seed(t)
	for i := 0; i < count && len(all.broken) == 0; i++ {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			e := newEstate(t, rand.New(rand.NewPCG(seed, uint64(i))), weak)
			e.found = all
			e.play()
			all = e.found
		})
	}
	return all
}

// TestOrders: a seat ends a wait if and only if its own folder has the owner's order, and no one else has a say in the
// vault. Vetoes, strict holds and the retention beside them stand. A seat that is rebuilt agrees with what has happened.
func TestOrders(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	found := searchEstates(t, *estates, "")
	for _, rule := range found.broken {
		t.Error(rule)
	}
	if t.Logf("%+v", found); min(found.early, found.refused, found.emptied, found.agreed) == 0 {
		t.Error("the schedules were about nothing")
	}
}

func TestWeakOrdersAreFound(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	for _, weak := range []string{"own folder", "signature", "sole"} {
		t.Run(weak, func(t *testing.T) {
			if found := searchEstates(t, 200, weak); len(found.broken) == 0 {
				t.Error("the search finds nothing without this rule")
			}
		})
	}
}
