package tablestore_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
)

// smallParts lets each commit append one chunk of a run.
func smallParts(c *tablestore.Config) { c.CommitAfter = 128 << 10 }

// limitOpen lets the nodes take so many bytes of open logs, before coding.
func limitOpen(v *memvault.Vault, most int64) {
	for _, n := range v.Nodes {
		n.LimitOpen(most / int64(twoOfFour.K))
	}
}

// grow adds rows of 4 KiB that cannot be compressed, 64 in each transaction.
func (o objects) grow(g *gateway, prefix string, size int) {
	g.t.Helper()
	for ; size > 0; size -= 64 * table.MaxKey {
		err := g.Update(g.t.Context(), func(tx table.Tx) error {
			for range 64 {
				key := append([]byte(prefix), noise(table.MaxKey-len(prefix))...)
				tx.Put(table.Row{Key: key})
				o[string(key)] = nil
			}
			return nil
		})
		if err != nil {
			g.t.Fatalf("%v (%+v)", err, g.Stats())
		}
	}
}

// removeSome deletes every nth row with a prefix, 64 in each transaction.
func (o objects) removeSome(g *gateway, prefix string, nth int) {
	g.t.Helper()
	var keys []string
	for i, key := range slices.Sorted(maps.Keys(o)) {
		if strings.HasPrefix(key, prefix) && i%nth == 0 {
			keys = append(keys, key)
		}
	}
	for some := range slices.Chunk(keys, 64) {
		err := g.Update(g.t.Context(), func(tx table.Tx) error {
			for _, key := range some {
				tx.Delete([]byte(key))
				delete(o, key)
			}
			return nil
		})
		if err == nil {
			err = g.Pace(g.t.Context())
		}
		if err != nil {
			g.t.Fatal(err)
		}
	}
}

// largeTable returns a gateway whose first base is twice what the nodes take of open logs, and has not been begun.
func largeTable(t *testing.T, v *memvault.Vault) (*gateway, objects) {
	g, o := start(t, v, 1), objects{}
	o.grow(g, "a", 6<<20)
	g.kill()
	g = start(t, v, 1, in(g.dir), smallParts)
	limitOpen(v, 3<<20)
	return g, o
}

func (g *gateway) hasHadNoTrouble() {
	g.t.Helper()
	if st := g.Stats(); st.CommitFailures > 0 || st.Epochs > 1 {
		g.t.Errorf("%+v", st)
	}
}

func TestATableLargerThanTheOpenLogsIsCommitted(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := largeTable(t, v)
		g.commit()
		for i := 0; g.RunIsPartial(); i++ { // the other commits come by themselves
			o.put(g, fmt.Sprint("0 behind the run ", i), 100)
			o.put(g, fmt.Sprint("z ahead of it ", i), 100)
			o.removeSome(g, "a", 300)
			if time.Sleep(time.Second); i == 20 {
				t.Fatalf("the run is not finished: %+v", g.Stats())
			}
		}
		time.Sleep(2 * time.Second)
		commits := len(v.Entries())
		time.Sleep(time.Minute)
		keepOnlyNewest(v)
		o.areInVault(t, v)
		g.hasHadNoTrouble()
		if _, size := stored(t, v); g.RunCount() != 2 || len(v.Entries()) > commits || size > 8<<20 {
			t.Errorf("the table has %d runs in %d bytes, and %d more commits", g.RunCount(), size, len(v.Entries())-commits)
		}
	})
}

func TestALongRunGoesOnAfterEachKill(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := largeTable(t, v)
		for i := 0; g.RunCount() == 0; i++ {
			if i == 8 {
				t.Fatal("each start begins the run anew")
			}
			g.commit()
			o.put(g, fmt.Sprint(i), 100)
			g.kill()
			keepOnlyNewest(v)
			g = start(t, v, 1, in(g.dir), smallParts)
		}
		o.areInVault(t, v)
	})
}

// All that is written beside a run has to be replayed by a reader until the run is whole.
func TestUploadsDoNotStarveALongRun(t *testing.T) {
	effort.Slow(t)
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g := start(t, v, 1)
		objects{}.grow(g, "a", 6<<20)
		g.client.Intercept(func(method string, done bool) error {
			if method == "Append" && done {
				time.Sleep(100 * time.Millisecond)
			}
			return nil
		})
		var uploaders sync.WaitGroup
		var sent atomic.Int64
		ctx, stop := context.WithCancel(t.Context())
		chunk := noise(table.ChunkSize)
		for range 32 {
			uploaders.Go(func() {
				u := g.NewUpload()
				defer u.Close()
				for sent.Load() < 200 && u.Add(ctx, chunk) == nil {
					sent.Add(1)
				}
			})
		}
		g.commit()
		stop()
		uploaders.Wait()
		entries := v.Entries()
		if logs := len(entries[len(entries)-1].Closed); g.RunCount() != 1 || logs > 4 {
			t.Errorf("a run of 6 MiB is spread over %d logs of 32 MiB", logs)
		}
	})
}

// longRuns is a random history in which most commits have a part of a run.
type longRuns struct {
	t      *testing.T
	random *rand.Rand
	vault  *memvault.Vault
	device byte
	g      *gateway
	o      objects
	past   []moment
}

// Each commit is a whole state by itself, and each past time equals the model, whatever happens between the parts of a run.
func TestRandomHistoriesWithLongRuns(t *testing.T) {
	effort.Slow(t)
	seed := seeded.Seed(t)
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		r, within := &longRuns{t: t, random: rand.New(rand.NewPCG(seed, 53)), vault: v, device: 1}, 0
		r.g, r.o = largeTable(t, v)
		r.past = []moment{r.o.now()}
		for range 3 {
			for _, i := range r.random.Perm(len(r.steps())) {
				if r.g.commit(); r.g.RunIsPartial() {
					within++
				}
				r.steps()[i]()
				r.past = append(r.past, r.o.now())
			}
		}
		if within < 10 {
			t.Errorf("only %d steps were within a run", within)
		}
		r.o.areIn(t, r.g)
		for _, m := range r.past {
			forgetBefore(t, v, m.at)
			m.isIn(t, v)
			m.isFoundBy(r.g, fmt.Sprint("a", r.random.IntN(6)))
		}
	})
}

func (r *longRuns) steps() []func() {
	before := func() moment { return r.past[r.random.IntN(len(r.past))] }
	return []func(){
		r.writeBesideACommit,
		r.crashInACommit,
		func() { r.o.removeSome(r.g, "a", 3) },
		func() { r.g.compact() },
		func() { r.o.rewind(r.g, "a", before()) },
		func() { r.rewindBesideACommit(before()) },
		func() { r.restart() },
		func() { r.device++; r.restart(withWords(r.vault)) },
		func() { m := before(); r.restart(withWords(r.vault), asOf(m)); r.o = maps.Clone(m.objects) },
		func() {
			r.past = r.past[len(r.past)/2:]
			forgetBefore(r.t, r.vault, r.past[0].at)
			standsAlone(r.t, r.vault, r.vault.Entries()[len(r.vault.Entries())-1])
		},
	}
}

func (r *longRuns) restart(options ...option) {
	r.g.kill()
	r.g = start(r.t, r.vault, r.device, append(options, smallParts)...)
}

func (r *longRuns) writeBesideACommit() {
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { _, _ = r.g.Commit(r.t.Context()) })
	for range 4 {
		r.o.put(r.g, fmt.Sprint("a", r.random.IntN(6)), 90_000)
	}
	r.o.grow(r.g, "a", 512<<10)
}

func (r *longRuns) rewindBesideACommit(to moment) {
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { _, _ = r.g.Commit(r.t.Context()) })
	r.o.rewind(r.g, fmt.Sprint("a", r.random.IntN(6)), to)
}

func (r *longRuns) crashInACommit() {
	r.g.client.CrashAfter(1 + r.random.IntN(40))
	_, _ = r.g.Commit(r.t.Context())
	r.restart(in(r.g.dir))
}

func TestLongWorkOutlastsFailingCommits(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1, smallParts), objects{}
		for _, outage := range []time.Duration{time.Minute, time.Hour} {
			began := time.Now()
			g.client.Intercept(func(method string, _ bool) error {
				if method == "Commit" && time.Since(began) < outage {
					return memvault.ErrDown
				}
				return nil
			})
			o.grow(g, "a", 512<<10)
			if err := g.Pace(t.Context()); (err == nil) != (outage == time.Minute) || time.Since(began) > 5*time.Minute {
				t.Errorf("in an outage of %v, Pace returned %v after %v", outage, err, time.Since(began))
			}
		}
	})
}

// No time passes within these calls, so the commits that come by the clock do not help them.
func TestRewindsCommitOnTheirWay(t *testing.T) {
	effort.Slow(t)
	for _, takeover := range []bool{false, true} {
		inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
			g, o := start(t, v, 1), objects{}
			o.grow(g, "a", 5<<20)
			full := o.now()
			o.removeSome(g, "a", 1)
			g.stop()
			if limitOpen(v, 3<<20); takeover {
				g = start(t, v, 2, withWords(v), asOf(full), smallParts)
			} else {
				g = start(t, v, 1, in(g.dir), smallParts)
				o.rewind(g, "a", full)
			}
			full.areIn(t, g)
			g.hasHadNoTrouble()
		})
	}
}

// committedBytes returns the size of all logs that were ever committed.
func committedBytes(v *memvault.Vault) (size uint64) {
	for _, e := range v.Entries() {
		for _, c := range e.Closed {
			d, _ := erasure.ParseDescriptor(c.Descriptor) // Commit has parsed it
			size += d.Size
		}
	}
	return size
}

func TestCopiesOfContentCommitOnTheirWay(t *testing.T) {
	effort.Slow(t)
	for name, work := range map[string]func(*gateway){
		"compaction": func(g *gateway) { g.compact() },
		"hold": func(g *gateway) {
			var rows []table.Row
			for row := range tablestore.Paged(g.t.Context(), g).Scan(nil) {
				rows = append(rows, row)
			}
			if _, err := g.Keep(g.t.Context(), [][]table.Row{rows}); err != nil {
				g.t.Fatal(err)
			}
		},
		"takeover": nil,
	} {
		t.Run(name, func(t *testing.T) {
			inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
				g, o := start(t, v, 1), objects{}
				for i := range 20 {
					o.put(g, fmt.Sprint(i), 2<<20)
					o.put(g, "replaced", 3<<20)
				}
				then := o.now()
				g.stop()
				before := committedBytes(v)
				if limitOpen(v, 36<<20); work == nil {
					g = start(t, v, 2, withWords(v), asOf(then), smallParts)
				} else {
					g = start(t, v, 1, in(g.dir), smallParts)
					work(g)
				}
				g.commit()
				o.areInVault(t, v)
				g.hasHadNoTrouble()
				if copied := committedBytes(v) - before; copied <= 36<<20 {
					t.Errorf("only %d bytes were copied", copied)
				}
			})
		})
	}
}

func TestThePastOfSomePrefixes(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.grow(g, "b/", 1)
		for round := range 4 { // a base, later runs, and an open log
			g.commit()
			for _, prefix := range []string{"a/", "ab", "c/"} {
				o.put(g, fmt.Sprint(prefix, round), 100)
			}
		}
		then := o.now()
		s, err := g.At(t.Context(), then.at, table.Selection{Prefixes: [][]byte{[]byte("a/"), []byte("c/")}})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		maps.DeleteFunc(then.objects, func(key string, _ []byte) bool { return key[0] == 'b' || key[1] == 'b' })
		then.areIn(t, s)
		want := maps.Clone(o)
		o.remove(g, "a/1")
		for prefix, allowed := range map[string]bool{"a/": true, "a/1": true, "a": false, "b/": false, "": false} {
			if err := g.Rewind(t.Context(), s, []byte(prefix), func() error { return nil }); (err == nil) != allowed {
				t.Errorf("the rewind of %q returned %v", prefix, err)
			}
		}
		want.areIn(t, g)
	})
}
