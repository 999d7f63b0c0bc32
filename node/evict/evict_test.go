//go:build slow

package evict

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodetest"
	"holdfast/p2p/notice/eviction"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/store/logs"
)

func TestTheSpaceReturnsAndTheLedgerStays(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.others = silent
	must(t, w.order(GiveNotice))
	w.pass(ledger.Notice - time.Minute)
	if err := w.order(Confirm); !errors.Is(err, ErrEarly) {
		t.Fatalf("a minute early: %v", err)
	}
	w.pass(300 * day)
	w.want(StageNotice, 2, 0)
	must(t, w.order(Confirm))
	w.pass(0)
	w.restart()
	w.pass(w.Of(w.Vault.ID()).Wait - time.Minute)
	w.want(StageTrash, 0, 2)
	w.pass(time.Minute)
	w.want(StageErased, 0, 0)
	if used := w.Stores().Book.UsedByVault(w.Vault.ID()); used.Bytes != 0 {
		t.Errorf("the vault is still charged with %+v", used)
	}
	next := w.Owner.Revoke(ledgertest.Key("read").Public())
	if _, err := w.Ledgers.Propose(t.Context(), w.Vault.ID(), next.Proposal, next.Signed, next.Body); err != nil {
		t.Errorf("the node votes no more: %v", err)
	}
}

func TestAnEvictedVaultGetsNothingStored(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx, device, gateway := t.Context(), w.Session(), w.Gateway("gateway", ledger.Full)
	must(t, gateway.Append(ctx, gateway.Log(1), 0, []byte("record")))
	w.evict()
	closing, _ := nodetest.Closing(t, []byte("record"), "end")
	_, receipt := nodetest.Receipt(t, w.Bench, device, nodetest.Nonce, nodetest.Ref(w.Loose, 3))
	for name, c := range map[string]struct{ got, want error }{
		"a backup":  {nodetest.Put(ctx, device, nodetest.Nonce, nodetest.Segment(t, 1000, 9), 0), shardrpc.ErrForbidden},
		"a repair":  {nodetest.Put(ctx, w.StewardSession(), shardrpc.Nonce{}, w.Certified, 3), shardrpc.ErrForbidden},
		"a receipt": {receipt, shardrpc.ErrForbidden},
		"an append": {gateway.Append(ctx, gateway.Log(2), 0, []byte("more")), logs.ErrLeaving},
		"a close":   {gateway.Close(ctx, gateway.Log(1), closing), logs.ErrLeaving},
	} {
		if !errors.Is(c.got, c.want) {
			t.Errorf("%s: %v", name, c.got)
		}
	}
	if info, err := device.Info(ctx); err != nil || info.Free != 0 || !info.Eviction.Evicted || !info.Until.Equal(info.Eviction.End()) {
		t.Errorf("info is %+v: %v", info, err)
	}
	if len(w.Stores().Logs.Uncovered(w.Vault.ID())) != 1 {
		t.Error("a log has gone before the trash time")
	}
	w.pass(w.Of(w.Vault.ID()).Wait)
	must(t, filepath.WalkDir(w.Bench.Dir(), func(path string, _ os.DirEntry, err error) error {
		if text, _ := os.ReadFile(path); len(text) < 1<<16 && bytes.HasSuffix(text, []byte("record")) {
			t.Errorf("%s still has the log", path)
		}
		return err
	}))
	if left := w.Stores().Book.UsedByVault(w.Vault.ID()).Bytes; left != 0 {
		t.Errorf("%d bytes are left", left)
	}
}

// A shard that is only paused would not be repaired until the trash time is over.
func TestAuditsFindEvictedShardsMissing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.evict()
	if err := w.StewardSession().Prove(t.Context(), nodetest.Ref(w.Certified, 3), 0, io.Discard); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("the answer is %v", err)
	}
}

func TestWhatCancelsANotice(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		happen func(w *world)
		want   Stage
	}{
		"a backup here":      {func(w *world) { w.others = silent; w.write(w.Lane.Snapshot("new", 1), true) }, StageCancelled},
		"a backup elsewhere": {func(w *world) { w.write(w.Lane.Snapshot("new", 1), false) }, StageCancelled},
		"a write to a bucket": {func(w *world) {
			g := w.Gateway("gateway", ledger.Full)
			must(w.t, g.Append(w.t.Context(), g.Log(1), 0, []byte("record")))
		}, StageCancelled},
		"an unproved claim": {func(w *world) { w.others = boasting }, StageNotice},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			must(t, w.order(GiveNotice))
			w.pass(day)
			c.happen(w)
			w.pass(day)
			w.want(c.want, 2, 0)
			for _, notice := range w.heard {
				if w.others != silent && notice.Given() != (c.want == StageNotice) {
					t.Errorf("a member was last told %+v", notice)
				}
			}
			if len(w.heard) != 3 {
				t.Errorf("%d members were told", len(w.heard))
			}
		})
	}
}

func TestAClaimAtTheNoticeHidesNoLaterBackup(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.others = boasting
	must(t, w.order(GiveNotice))
	w.write(w.Lane.Snapshot("new", 1), true)
	if cancelled, err := w.NoteWrites(t.Context()); err != nil || !cancelled {
		t.Fatal(cancelled, err)
	}
}

func TestWhatBringsShardsBack(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		happen func(w *world)
		want   Stage
	}{
		"the operator": {func(w *world) { must(w.t, w.order(Cancel)); w.restart() }, StageWithdrawn},
		"a backup that silence has hidden": {func(w *world) {
			w.write(w.Lane.Snapshot("hidden", 1), false)
		}, StageCancelled},
		"a damaged record": {func(w *world) {
			must(w.t, os.WriteFile(w.file().Path, []byte("[{"), 0o600))
			if w.restart(); w.Damage() == nil {
				w.t.Error("the damage is not reported")
			}
		}, ""},
		"a flipped bit that leaves a record without its vault": {func(w *world) {
			text, err := os.ReadFile(w.file().Path)
			must(w.t, err)
			must(w.t, os.WriteFile(w.file().Path, bytes.Replace(text, []byte(`"vault"`), []byte(`"vaulu"`), 1), 0o600))
			if w.restart(); w.Damage() == nil || len(w.All()) > 0 {
				w.t.Errorf("the damage is %v, and the evictions are %+v", w.Damage(), w.All())
			}
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.evict()
			w.want(StageTrash, 0, 2)
			c.happen(w)
			w.pass(20 * day)
			w.want(c.want, 2, 0)
		})
	}
}

func TestALaterBackupLeavesAnEvictionStanding(t *testing.T) {
	t.Parallel()
	at := ledgertest.Start()
	r := Record{}.begin(StageTrash, LeastTrash, at)
	if got := r.afterWrite(at.Add(time.Second), at.Add(day)); got.Stage != StageTrash {
		t.Errorf("the stage is %q", got.Stage)
	}
}

func TestErasureKeepsToPromisesAndTheBudget(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Budget = 1
	must(t, w.order(GiveNotice))
	w.pass(ledger.Notice)
	_, err := nodetest.Receipt(t, w.Bench, w.Session(), shardrpc.Nonce{}, nodetest.Ref(w.Certified, 3))
	must(t, err)
	must(t, w.order(Confirm))
	w.pass(0)
	w.pass(7 * day)
	w.want(StageTrash, 1, 1)
	w.pass(3 * day)
	w.want(StageTrash, 0, 2)
	w.pass(w.Of(w.Vault.ID()).Wait)
	w.want(StageTrash, 0, 1)
	w.pass(2 * day)
	w.want(StageErased, 0, 0)
}

func TestFactsCountOnlyUnexpiredHolds(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	second, now := w.Lane.Snapshot("second", 1), w.Clock.Now()
	w.write(second, false)
	hold := func(target ledgertest.Step, d time.Duration, strict bool) {
		w.write(w.Lane.Hold(ledger.Hold{Targets: []ident.CID{target.Entry.CID()}, Until: ledger.Millis(now.Add(d)), Strict: strict}), false)
	}
	hold(w.Snapshot, day, true)
	hold(second, 90*day, true)
	hold(second, 300*day, false)
	w.pass(2 * day)
	f, err := w.Facts(t.Context(), w.Vault.ID())
	must(t, err)
	if f.Held != 1 || f.Strict != 1 || !f.HeldUntil.Equal(now.Add(300*day)) || f.LastBackup.IsZero() || f.Unread || f.Stored == 0 {
		t.Errorf("the facts are %+v", f)
	}
	w.others = silent
	if f, err = w.Facts(t.Context(), w.Vault.ID()); err != nil || len(f.Silent) != 3 {
		t.Errorf("without answers, the facts are %+v: %v", f, err)
	}
	if _, err := w.Facts(t.Context(), nodetest.VaultA); !errors.Is(err, ErrNoData) {
		t.Errorf("of a vault that is not here: %v", err)
	}
}

func TestHeardNoticesLastAndAreBounded(t *testing.T) {
	t.Parallel()
	dir, now := t.TempDir(), ledgertest.Start()
	must(t, os.Mkdir(filepath.Join(dir, "run"), 0o700))
	h := OpenHeard(dir)
	for i := range 2 * nodesOfOperator {
		h.Note(Report{Vault: nodetest.VaultA, Node: ident.PublicKey{byte(i)}, Notice: eviction.Notice{Ends: 1}, Heard: now})
	}
	h.Note(Report{Vault: nodetest.VaultA, Node: ident.PublicKey{1}})
	must(t, h.Save(now))
	if h = OpenHeard(dir); len(h.Of(nodetest.VaultA)) != nodesOfOperator-1 {
		t.Errorf("%d notices are kept", len(h.All()))
	}
	must(t, h.Save(now.Add(heardFor+day)))
	if left := OpenHeard(dir).All(); len(left) > 0 {
		t.Errorf("notices that were not repeated are kept: %v", left)
	}
}
