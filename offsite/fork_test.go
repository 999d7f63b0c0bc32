//go:build slow

package offsite

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/offsite/branch"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
	"holdfast/offsite/verify"
	"holdfast/store"
	"holdfast/store/disk"
)

// forkedWorld is a world whose copy also gets entries with real certificates, of which its vault knows nothing.
type forkedWorld struct {
	*world
	lane     *ledgertest.Lane
	chain    ledger.Chain
	charters *branch.Charters
	answered map[ident.CID]bool
	synced   func() // follows each plan

	strays []remote.Version
}

func newForkedWorld(t *testing.T, seed uint64) *forkedWorld {
	signers := ledgertest.NewVault("shop", 4)
	chain, err := ledger.NewChain(signers.Signed)
	must(t, err)
	w := &forkedWorld{world: newWorld(t, seed, true), lane: signers.Lane(ledgertest.Key("device")), chain: chain, answered: map[ident.CID]bool{}, synced: func() {}}
	w.backup()
	w.wantOpen(0)
	return w
}

func (w *forkedWorld) Plan(ctx context.Context) (*plan, error) {
	defer w.synced()
	p, err := w.world.Plan(ctx)
	if err == nil {
		w.charters.Include(w.chain)
		p.Chain, p.Charters, p.Answered = w.chain, w.charters, w.answered
	}
	return p, err
}

func (w *forkedWorld) Fits(o layout.Object, content []byte) bool {
	return w.world.Fits(o, content) || verify.InAnyBranch(w.charters, o, content)
}

func (w *forkedWorld) put(o layout.Object, content []byte) remote.Version {
	v, err := w.bucket.Put(context.Background(), o.Name(w.vault), content, w.now.Add(61*day))
	must(w.t, err)
	return v
}

// strayBackup puts a segment and its entry into the copy.
func (w *forkedWorld) strayBackup() ident.CID {
	code, sealed := erasure.Code{K: 2, N: 4}, fmt.Appendf(nil, "%064d", w.lane.Height)
	coder, err := erasure.NewCoder(code)
	must(w.t, err)
	size := code.RowSize(int64(len(sealed)))
	rows, err := coder.Encode(code.Pad(sealed), [][]byte{make([]byte, size), make([]byte, size)})
	must(w.t, err)
	d, err := coder.Describe(rows, int64(len(sealed)))
	must(w.t, err)
	for i := range code.K {
		file, err := disk.EncodeShard(nil, store.Key{Vault: w.vault, Segment: d.CID(), Index: i}, d.Encode(), rows[i])
		must(w.t, err)
		w.shards[d.CID()] = append(w.shards[d.CID()], file)
		w.strays = append(w.strays, w.put(layout.Object{Kind: layout.Shard, ID: d.CID(), Number: i}, file))
	}
	commit := w.lane.Commit("stray", 1)
	commit.Body.Segments[0].Descriptor = d.Encode()
	step := w.lane.Finish(commit)
	w.lane.Advance(step)
	file, err := w.lane.Vault.Link(step).Encode()
	must(w.t, err)
	w.strays = append(w.strays, w.put(layout.Object{Kind: layout.Entry, ID: step.Entry.CID()}, file))
	return step.Entry.CID()
}

// renewCharter makes all strays void, also those that are still to arrive.
func (w *forkedWorld) renewCharter() {
	signers := *w.lane.Vault
	var err error
	w.chain, err = w.chain.Append(signers.Succeed(signers.OwnerLane(), signers.Next(nil), false))
	must(w.t, err)
}

func (w *forkedWorld) update(isAsked bool) (Tally, error) {
	m := w.mirror()
	m.source, m.isAsked, w.charters = w, isAsked, new(branch.Charters)
	err := m.update(context.Background(), Weekly)
	return m.tally, err
}

func (w *forkedWorld) wantOpen(entries int) Tally {
	w.t.Helper()
	tally, err := w.update(true)
	if err != nil || w.record.Fork.Entries != entries {
		w.t.Fatalf("want an alarm about %d entries: %+v, %v", entries, w.record.Fork, err)
	}
	return tally
}

// strayLocks returns the ends of the locks of those that are still there.
func (w *forkedWorld) strayLocks() (all []time.Time) {
	for _, v := range w.strays {
		if until, err := w.bucket.LockedUntil(context.Background(), v); err == nil {
			all = append(all, until)
		}
	}
	return all
}

func TestBothBranchesStayUntilTheOwnerAnswers(t *testing.T) {
	for seed := range uint64(5) {
		w := newForkedWorld(t, seed)
		shared, other := w.promised(), map[ident.CID]bool{w.strayBackup(): true, w.strayBackup(): true}
		for range 20 {
			w.after(time.Duration(1+w.random.IntN(25)) * day).backup()
			switch w.random.IntN(4) {
			case 0:
				w.inventory = nil
			case 1, 2:
				w.forget(w.live()[0])
			}
			w.wantOpen(len(other))
			for o := range shared {
				shared[o] = w.now.Add(60 * day)
			}
			w.checkKept(shared)
			w.checkKept(w.promised())
			if locks := w.strayLocks(); len(locks) < len(w.strays) || slices.ContainsFunc(locks, w.now.Add(60*day).After) {
				t.Fatalf("seed %d: on %s, the other branch is locked until %v", seed, w.now, locks)
			}
		}
		w.renewCharter()
		w.wantOpen(len(other))
		maps.Copy(w.answered, other)
		w.wantOpen(0)
		w.after(59 * day)
		if w.wantOpen(0).Deleted > 0 {
			t.Fatalf("seed %d: deleted too early", seed)
		}
		w.after(32 * day)
		w.wantOpen(0)
		w.checkKept(w.promised())
		if left := len(w.strayLocks()); left != len(other) {
			t.Fatalf("seed %d: %d objects of the other branch are left; want only its entries", seed, left)
		}
	}
}

func TestWhichEntriesAreAnAlarm(t *testing.T) {
	for name, c := range map[string]struct {
		want  int
		story func(*forkedWorld)
	}{
		"junk": {0, func(w *forkedWorld) {
			w.put(layout.Object{Kind: layout.Entry, ID: ident.SumDagCBOR([]byte("junk"))}, []byte("junk"))
		}},
		"without a certificate": {0, func(w *forkedWorld) {
			step := w.lane.Snapshot("thief", 1)
			file, err := ledger.Link{V: 1, Entry: step.Signed, Body: step.Body}.Encode()
			must(w.t, err)
			w.put(layout.Object{Kind: layout.Entry, ID: step.Entry.CID()}, file)
		}},
		"void": {0, func(w *forkedWorld) {
			w.strayBackup()
			w.renewCharter()
		}},
		"committed during the run": {0, func(w *forkedWorld) {
			o := layout.Object{Kind: layout.Entry, ID: w.strayBackup()}
			w.synced = func() { w.entries = append(w.entries, o) }
		}},
		"noted as answered without the kit": {1, func(w *forkedWorld) {
			w.answered[w.strayBackup()] = true
		}},
		"void since the alarm, with the inventory lost": {1, func(w *forkedWorld) {
			w.strayBackup()
			w.wantOpen(1)
			w.renewCharter()
			w.inventory = nil
		}},
		"beyond the answer": {2, func(w *forkedWorld) {
			w.answered[w.strayBackup()] = true
			w.renewCharter()
			w.strayBackup()
			w.strayBackup()
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newForkedWorld(t, 1)
			c.story(w)
			w.wantOpen(c.want)
		})
	}
}

func TestUnreadableFileHidesNoBranch(t *testing.T) {
	w := newForkedWorld(t, 1)
	w.strayBackup()
	archived := w.put(layout.Object{Kind: layout.Entry, ID: ident.SumDagCBOR([]byte("junk"))}, []byte("junk"))
	w.bucket.Before = func(r remotetest.Request, name string) error {
		if r == remotetest.Get && name == archived.Name {
			return remote.ErrArchived
		}
		return nil
	}
	w.after(30 * day)
	if _, err := w.update(true); !errors.Is(err, remote.ErrArchived) || !w.record.Fork.IsOpen() {
		t.Fatalf("want the failure and the alarm: %v, %+v", err, w.record.Fork)
	}
	if locks := w.strayLocks(); len(locks) < len(w.strays) || slices.ContainsFunc(locks, w.now.Add(60*day).After) {
		t.Fatalf("on %s, the other branch is locked until %v", w.now, locks)
	}
}

func TestRejectedBranchLeavesAFullCopyThatHasSeenNoDeletion(t *testing.T) {
	w := newForkedWorld(t, 1)
	entry := w.strayBackup()
	w.wantOpen(1)
	w.fill(0)
	w.backup()
	w.renewCharter()
	w.answered[entry] = true
	if _, err := w.update(true); !IsFull(err) {
		t.Fatalf("want a full copy: %v", err)
	}
	w.after(100 * day)
	_, err := w.update(true)
	if left := len(w.strayLocks()); left != 1 {
		t.Fatalf("%d objects of the other branch are left; want only its entry: %v", left, err)
	}
}

func TestComparisonCostsOneListingAndStopsNoUpload(t *testing.T) {
	w := newForkedWorld(t, 1)
	for want := range 2 {
		w.bucket.Requests()
		_, err := w.update(false)
		if got := w.bucket.Requests()[remotetest.List]; err != nil || got != want {
			t.Fatalf("%d listings for %d backups: %v", got, want, err)
		}
		w.backup()
	}
	w.strayBackup()
	w.bucket.Before = func(r remotetest.Request, _ string) error {
		if r == remotetest.List {
			return remote.ErrAnswer
		}
		return nil
	}
	if _, err := w.update(false); !errors.Is(err, remote.ErrAnswer) {
		t.Fatal(err)
	}
	w.bucket.Before = nil
	w.checkKept(w.promised())
	if _, err := w.update(false); err != nil || !w.record.Fork.IsOpen() {
		t.Fatalf("the next run has not compared: %v", err)
	}
}
