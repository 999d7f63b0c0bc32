package tablestore_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
)

// meteredLedger counts the bytes that are read from segments.
type meteredLedger struct {
	tablestore.Ledger
	bytes atomic.Int64
}

func (m *meteredLedger) ReadRow(ctx context.Context, segment ident.CID, row int, offset int64, dst []byte) error {
	m.bytes.Add(int64(len(dst)))
	return m.Ledger.ReadRow(ctx, segment, row, offset, dst)
}

// hasRanges reads one prefix, and then one among deferred rows. It returns the bytes that this has fetched.
func (m moment) hasRanges(t testing.TB, v *memvault.Vault, first, later string) int64 {
	t.Helper()
	l := &meteredLedger{Ledger: v.Client(9)}
	s, err := tablestore.SelectAt(t.Context(), l, m.at, t.TempDir(), table.Selection{
		Prefixes: [][]byte{[]byte(first)}, Deferred: []byte(later[:1]),
		Named: func(table.View) ([][]byte, error) { return [][]byte{[]byte(later)}, nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	got, err := readAll(t.Context(), s)
	want := maps.Clone(m.objects)
	outside := func(key string, _ []byte) bool {
		return !strings.HasPrefix(key, first) && !strings.HasPrefix(key, later)
	}
	maps.DeleteFunc(got, outside)
	maps.DeleteFunc(want, outside)
	if err != nil || !want.equal(got) {
		t.Fatalf("%q and %q have %d objects, and not the %d that were stored: %v", first, later, len(got), len(want), err)
	}
	return l.bytes.Load()
}

// churn puts and deletes random rows of few keys. A chunk of a run holds 16 of them.
func (o objects) churn(g *gateway, random *rand.Rand, changes int) {
	for range changes {
		key := fmt.Sprintf("%c%02d", "pq"[random.IntN(2)], random.IntN(100))
		if random.IntN(4) == 0 {
			o.remove(g, key)
			continue
		}
		o.put(g, key, 8)
		err := g.Update(g.t.Context(), func(tx table.Tx) error {
			row, _, err := tx.Get([]byte(key))
			row.Value = make([]byte, 64<<10)
			tx.Put(row)
			return err
		})
		if err != nil {
			g.t.Fatal(err)
		}
	}
}

func TestRangesHaveTheRowsOfTheWholeTable(t *testing.T) {
	effort.Slow(t)
	random := rand.New(rand.NewPCG(seeded.Seed(t), 62))
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.churn(g, random, 300)
		g.commit()
		steps := []func(){
			func() { g.commit() },
			func() { g.commit(); g.DropIndex(); g.commitLogs() },
			func() { g.commitLogs() },
			func() { g.kill(); g = start(t, v, 1, in(g.dir), smallParts); g.commit() },
			func() { g.kill(); g = start(t, v, 1); g.commit() },
		}
		for _, i := range random.Perm(3 * len(steps)) {
			o.churn(g, random, random.IntN(40))
			steps[i%len(steps)]()
			o.churn(g, random, random.IntN(10))
			m := o.now()
			m.isIn(t, v)
			m.hasRanges(t, v, fmt.Sprint("q", random.IntN(10)), fmt.Sprint("p", random.IntN(10)))
			m.hasRanges(t, v, fmt.Sprint("p", random.IntN(100)), "q")
		}
	})
}

func (g *gateway) commitLogs() {
	g.t.Helper()
	if err := g.CommitLogs(g.t.Context()); err != nil {
		g.t.Fatal(err)
	}
}

// The keys come in random order, and the first commit follows the load by itself.
func TestARangeCostsAFewChunksOfEachRun(t *testing.T) {
	effort.Slow(t)
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		costs := func(what string, chunks int64) {
			t.Helper()
			if got := o.now().hasRanges(t, v, "a\x01", "a\xc1"); got > chunks*1200<<10 {
				t.Errorf("%s, %d KiB were fetched, which is more than %d chunks", what, got>>10, chunks)
			}
		}
		o.grow(g, "a", 32<<20)
		if time.Sleep(6 * time.Second); g.RunCount() != 1 {
			t.Fatal("no commit has followed the load")
		}
		costs("from the base", 3)
		o.grow(g, "a", 12<<20)
		g.commit()
		costs("from two runs", 6)
		g.DropIndex()
		o.put(g, "b", 10)
		if g.commit(); g.RunCount() != 2 {
			t.Fatalf("the table has %d runs", g.RunCount())
		}
		costs("after an earlier release", 15)
	})
}

func TestASortedRunGoesOnAmidDeletionsAndKills(t *testing.T) {
	effort.Slow(t)
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.grow(g, "a", 12<<20)
		g.commit()
		o.grow(g, "b", 5<<20)
		keys := slices.Sorted(maps.Keys(o))
		parts := 0
		for ; g.RunCount() == 1 && parts < 10; parts++ {
			if parts%3 == 0 {
				g.kill()
				g = start(t, v, 1, in(g.dir), smallParts)
			}
			g.commit()
			o.remove(g, keys[len(keys)-1-parts])
		}
		if g.hasHadNoTrouble(); parts < 4 || g.RunCount() != 2 {
			t.Fatalf("%d commits have made %d runs", parts, g.RunCount())
		}
		o.areInVault(t, v)
		o.now().hasRanges(t, v, "b\x80", "b\xff")
	})
}

func TestAWriterThatCannotSortWritesABase(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.grow(g, "a", 256<<10)
		g.commit()
		if err := os.Mkdir(filepath.Join(g.dir, "table.db.run"), 0o700); err != nil {
			t.Fatal(err)
		}
		o.put(g, "b", 10)
		if g.commit(); g.RunCount() != 1 {
			t.Errorf("the table has %d runs", g.RunCount())
		}
		keepOnlyNewest(v)
		o.areInVault(t, v)
	})
}

func TestStillnessEndsWithAChangeOfItsRows(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.put(g, "a", 10)
		still, before := g.Stillness(), o.now().at
		o.put(g, "b", 10)
		g.commitLogs()
		now := o.now().at
		a, b := still.Since(now, [][]byte{[]byte("a")}), still.Since(now, [][]byte{[]byte("b")})
		if !a.Before(before) || !b.Equal(now) {
			t.Errorf("the unchanged row is still since %v, and the changed one since %v", a, b)
		}
	})
}
