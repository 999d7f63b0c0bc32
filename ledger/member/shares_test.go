package member_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// newNarrow is newWorld with narrow limits.
func newNarrow(t testing.TB, narrow func(*member.Config)) *world {
	t.Helper()
	w := &world{t: t, vault: ledgertest.NewVault("member", 4)}
	w.owner = w.vault.OwnerLane()
	for i := range w.vault.Members {
		w.dirs = append(w.dirs, t.TempDir())
		cfg := config(w.dirs[i], w.vault, i)
		narrow(&cfg)
		w.stores = append(w.stores, open(t, cfg))
		must(w.stores[i].Accept(w.vault.Signed))
	}
	return w
}

// A stolen device that adds all it can leaves room for the others, for the owner, and for
// what ends it.
func TestFullByOneDevice(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	w := newNarrow(t, func(c *member.Config) { c.MaxEntries = 64 })
	honest, stolen := w.device("honest"), w.device("stolen")
	added := 0
	for ; ; added++ {
		s := stolen.Snapshot(fmt.Sprint(added), 1)
		if _, err := w.propose(0, s); err != nil {
			wantErr(t, err, member.ErrFull)
			break
		}
		w.run(stolen, s)
	}
	if added < 40 {
		t.Errorf("a device alone gets to %d entries", added)
	}
	w.run(honest, honest.Snapshot("honest", 1))
	fresh := w.device("fresh")
	w.run(w.owner, w.owner.Revoke(stolen.Key.Public()))
	w.run(fresh, fresh.Snapshot("fresh", 1))
	next := w.renewal(0)
	if _, err := w.propose(0, w.candidate(next, false, 0, 1, 2, 3)); err != nil {
		t.Errorf("a charter: %v", err)
	}
}

// One device gets no further than to its own number, however much room there is.
func TestEntriesOfOneDevice(t *testing.T) {
	t.Parallel()
	w := newNarrow(t, func(c *member.Config) { c.MaxOfLane = 3 })
	busy, other := w.device("busy"), w.device("other")
	for i := range 3 {
		w.run(busy, busy.Snapshot(fmt.Sprint(i), 1))
	}
	_, err := w.propose(0, busy.Snapshot("more", 1))
	wantErr(t, err, member.ErrFull)
	w.run(other, other.Snapshot("other", 1))
}

// Devices together, and who has the words, fill every place that there is; revocations
// still count, once for each device.
func TestRevocationsAreNeverTooMany(t *testing.T) {
	t.Parallel()
	w := newNarrow(t, func(c *member.Config) { c.MaxEntries = 8 })
	stolen := w.device("stolen")
	for i := range 7 {
		w.run(w.owner, w.owner.Enrol(w.vault.Grant(ledgertest.Key(fmt.Sprint(i)), ledger.Append)))
	}
	_, err := w.propose(0, w.owner.Enrol(w.vault.Grant(ledgertest.Key("more"), ledger.Append)))
	wantErr(t, err, member.ErrFull)
	_, err = w.propose(0, w.owner.Revoke(ledgertest.Key("never enrolled").Public()))
	wantErr(t, err, member.ErrFull)
	w.run(w.owner, w.owner.Revoke(stolen.Key.Public()))
	_, err = w.propose(0, w.owner.Revoke(stolen.Key.Public()))
	wantErr(t, err, member.ErrFull)
	w.run(w.owner, w.owner.Revoke(ledgertest.Key("0").Public()))
}

// large is a snapshot with a body that gets a file of its own.
func large(l *ledgertest.Lane, tag string) ledgertest.Step {
	c := l.Commit(tag, 1)
	c.Body.Sealed = append(make([]byte, 300<<10), tag...)
	return l.Finish(c)
}

// A device that proposes one large body after another, and has none certified, gets to a
// limit that is its own; its files are gone when its lane goes on.
func TestDraftsAreBounded(t *testing.T) {
	t.Parallel()
	w := newNarrow(t, func(c *member.Config) { c.MaxDrafts = 1 << 20 })
	honest, stolen := w.device("honest"), w.device("stolen")
	files := filepath.Join(w.dirs[0], w.id().Hex(), "entry")
	must(0, w.stores[0].Settle())
	before := len(must(os.ReadDir(files)))
	first := large(stolen, "0")
	must(w.propose(0, first))
	attempt, reports := int64(1), []ident.Signed(nil)
	for ; ; attempt++ {
		s := large(stolen, fmt.Sprint(attempt))
		reports = w.reports(stolen, s, attempt, 0, 1, 2)
		if _, err := w.stores[0].Propose(w.id(), stolen.Again(s, attempt, reports...), s.Signed, s.Body); err != nil {
			wantErr(t, err, member.ErrFull)
			break
		}
	}
	if n := len(must(os.ReadDir(files))) - before; n != 3 {
		t.Errorf("%d files of drafts", n)
	}
	w.run(honest, honest.Snapshot("honest", 1))
	// What was taken is taken again, and can be certified.
	acks := w.certify(w.again(stolen, first, attempt, reports, 0, 1, 2), 0, 1, 2)
	stolen.Advance(first)
	second := stolen.Snapshot("second", 1)
	second.Proposal = stolen.Above(second, acks...)
	w.run(stolen, second, 0, 1, 2)
	must(0, w.stores[0].Settle())
	if n := len(must(os.ReadDir(files))) - before; n != 4 { // first with its certificate, second, honest
		t.Errorf("%d files are left", n)
	}
}

// A device with full rights asks for all the releases that it may; others still can, the
// owner always.
func TestRequestsOfOneDevice(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	c := newCourt(t)
	one := c.add("one", 1)
	ask := func(by ident.PrivateKey, tag string) error {
		r := c.vault.DraftRequest(ledger.RequestRelease, one.Entry.CID())
		r.Reason, r.Clock = tag, ledger.Millis(c.now())
		return c.stores[0].Request(c.id(), must(ledger.SignRequest(by, r)), ident.Signed{})
	}
	fill := func(by ident.PrivateKey) (n int) {
		for ; n <= ledger.MaxOpen; n++ {
			if err := ask(by, fmt.Sprint(n)); err != nil {
				wantErr(t, err, member.ErrFull)
				return n
			}
		}
		return n
	}
	var lanes []*ledgertest.Lane
	for i := range 7 {
		lanes = append(lanes, c.vault.Lane(ledgertest.Key(fmt.Sprint("full ", i))))
		c.run(c.owner, c.owner.Enrol(c.vault.Grant(lanes[i].Key, ledger.Full)))
	}
	if n := fill(lanes[0].Key); n != ledger.MaxOpen*5/16 || n < 31 {
		t.Errorf("one device has %d open requests", n)
	}
	total := 0
	for _, l := range lanes[1:] {
		total += fill(l.Key)
	}
	if total != ledger.MaxOpen*5/16 {
		t.Errorf("the other devices have %d open requests", total)
	}
	if n := fill(c.vault.Owner); n != ledger.MaxOpen*3/8 {
		t.Errorf("the owner can still ask %d times", n)
	}
}
