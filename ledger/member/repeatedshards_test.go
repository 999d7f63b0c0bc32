package member_test

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// unheld finds the shards that have no holder.
func unheld(s custody.Segment, _ ident.PublicKey, _ time.Time) (rows []int) {
	for row, h := range s.Held {
		if h == custody.Nowhere {
			rows = append(rows, row)
		}
	}
	return rows
}

// rowOf lists one shard of each segment of a snapshot, in the order of a receipt.
func rowOf(s ledgertest.Step, row int) (shards []ledger.ReceiptShard) {
	for _, seg := range must(must(ledger.ParseSnapshotBody(s.Body)).ParseSegments()) {
		shards = append(shards, ledger.ReceiptShard{Segment: seg.CID, Index: int64(row), Shard: seg.Descriptor.Shards[row]})
	}
	return shards
}

// Honest holders sign again for any device or member. If each receipt leaves out one more shard,
// all of them stay, each as the newest for that one.
func TestOverlappingReceiptsFillNoDisk(t *testing.T) {
	race.Skip(t, "many rounds by one goroutine")
	t.Parallel()
	const segments, disk = 256, 3 << 20
	for name, offer := range map[string]func(w *world, l ledger.Placement) error{
		"device": func(w *world, l ledger.Placement) error {
			return w.stores[0].AddPlacement(w.id(), l.Receipt, l.Cert, unheld)
		},
		"member": func(w *world, l ledger.Placement) error {
			return w.stores[0].AdoptPlacement(w.id(), l, w.vault.Members[1].Operator.Public(), unheld)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 5)
			lane := w.device("laptop")
			many := withThree(lane, segments)
			w.run(lane, many)
			mustNot(t, w.stores[0].Close())
			cfg := config(w.dirs[0], w.vault, 0)
			files := filepath.Join(cfg.Dir, w.id().Hex())
			cfg.Reserve, cfg.Free = 1<<16, func() int64 { return max(disk-filesIn(files), 0) }
			w.stores[0] = open(t, cfg)
			at := time.Duration(0)
			place := func(m int, shards []ledger.ReceiptShard) error {
				at += time.Millisecond
				return offer(w, ledger.Placement{V: 1, Receipt: w.moved(m, at, shards...), Cert: w.vault.Members[m].Certificate})
			}
			rows := map[int][]ledger.ReceiptShard{3: rowOf(many, 3), 4: rowOf(many, 4)}
			mustNot(t, errors.Join(place(3, rows[3]), place(4, rows[4])))
			for i := 1; i < segments; i++ {
				for m := 3; m <= 4; m++ {
					_ = place(m, rows[m][i:]) // refused or not
				}
			}
			next := withThree(lane, segments)
			if _, err := w.propose(0, next); err != nil {
				t.Fatalf("no backup after %d bytes of receipts: %v", filesIn(files), err)
			}
			w.run(lane, next)
			mustNot(t, place(3, rowOf(next, 3)))
		})
	}
}

// A steward's receipt may repeat all its shards. One that repeats more counts only on the word of
// f+1 members, even if it has a new shard too.
func TestMostShardsThatAReceiptRepeats(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 5)
	lane := w.device("laptop")
	step := withThree(lane, ledger.MaxRepeated+2)
	w.run(lane, step)
	store, cert, all := w.stores[0], w.vault.Members[3].Certificate, rowOf(step, 3)
	counts := func(receipt ident.Signed) bool { return must(store.Counts(w.id(), receipt.CID())) }
	for i, c := range []struct {
		shards int
		counts bool
		err    error
	}{
		{ledger.MaxRepeated + 1, true, nil},
		{ledger.MaxRepeated, true, nil},
		{ledger.MaxRepeated + 1, false, nil},
		{ledger.MaxRepeated + 2, false, member.ErrKept},
	} {
		receipt := w.moved(3, time.Duration(i)*time.Millisecond, all[:c.shards]...)
		if err := store.AddPlacement(w.id(), receipt, cert, unheld); !errors.Is(err, c.err) || counts(receipt) != c.counts {
			t.Errorf("receipt %d for %d shards: counts: %v, error: %v", i, c.shards, counts(receipt), err)
		}
	}
	told := w.moved(3, time.Second, all...)
	if err := tell(store, w.vault, told, cert); err != nil || !counts(told) {
		t.Errorf("a receipt that other members count does not count here: %v", err)
	}
}
