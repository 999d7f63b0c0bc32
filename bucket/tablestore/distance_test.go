package tablestore_test

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
)

const farTrip = 50 * time.Millisecond

// startBehind starts a gateway whose calls all pass a hook.
func startBehind(t *testing.T, v *memvault.Vault, hook func(method string, done bool) error) *gateway {
	t.Helper()
	client := v.Client(1)
	client.Intercept(hook)
	g, err := tryStart(t, client)
	if err != nil {
		t.Fatal(err)
	}
	eventually(t, "the gateway writes", g.writes)
	return g
}

// putFor lets clients put small objects for a time, each one after another. It calls acknowledged for each, one call at a time.
func putFor(g *gateway, clients int, d time.Duration, acknowledged func(key string, content []byte)) {
	var mu sync.Mutex
	var wg sync.WaitGroup
	end := time.Now().Add(d)
	for c := range clients {
		wg.Go(func() {
			time.Sleep(time.Duration(c) * time.Millisecond)
			for i := 0; time.Now().Before(end); i++ {
				key := fmt.Sprint(c, "/", i)
				content := contentOf(key)
				if g.tryPut(key, content) != nil {
					return
				}
				mu.Lock()
				acknowledged(key, content)
				mu.Unlock()
				time.Sleep(time.Millisecond) // for the client's next request
			}
		})
	}
	wg.Wait()
}

func TestSmallRecordsOverlapOnlyAtADistance(t *testing.T) {
	for name, c := range map[string]struct {
		trip, flush                     time.Duration
		clients, leastPuts, mostRecords int // in a second
	}{
		"two distant clients":     {farTrip, 0, 2, 38, 42},
		"many distant clients":    {farTrip, 0, 16, 290, 212},
		"distant and slow disks":  {farTrip, 25 * time.Millisecond, 16, 150, 45},
		"nearby, with slow disks": {time.Millisecond, 19 * time.Millisecond, 16, 380, 53},
	} {
		t.Run(name, func(t *testing.T) {
			inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
				g := startBehind(t, v, func(method string, done bool) error {
					if time.Sleep(c.trip / 2); method == "Append" && done {
						time.Sleep(c.flush)
					}
					return nil
				})
				puts, before := 0, g.Stats().Records
				putFor(g, c.clients, time.Second, func(string, []byte) { puts++ })
				if records := int(g.Stats().Records - before); puts < c.leastPuts || records > c.mostRecords {
					t.Errorf("%d puts in %d records, want at least %d in at most %d", puts, records, c.leastPuts, c.mostRecords)
				}
			})
		})
	}
}

// TestAppendsThatOvertakeOrFail ends each history with a crash at an acknowledgement, while later records are on their way.
func TestAppendsThatOvertakeOrFail(t *testing.T) {
	seed := seeded.Seed(t)
	memvault.Bubble(t, func(t *testing.T) {
		gaps := 0
		for i := range uint64(8) {
			r := &run{random: rand.New(rand.NewPCG(seed, i)), distance: farTrip}
			v, acked, last := memvault.New(twoOfFour, 4), objects{}, 10+r.random.IntN(50)
			g := startBehind(t, v, r.flaky("Append"))
			putFor(g, 8, time.Minute, func(key string, content []byte) {
				if acked[key] = content; len(acked) == last {
					g.client.CrashAfter(0)
					v.Nodes[i%4].Wipe()
				}
			})
			g.kill()
			g = start(t, v, 1)
			eventually(t, "the gateway writes", g.writes)
			got, err := readAll(t.Context(), g)
			if err != nil || len(acked) < last {
				t.Fatalf("history %d: %d of %d puts were acknowledged: %v", i, len(acked), last, err)
			}
			for key, content := range acked {
				if string(got[key]) != string(content) {
					t.Errorf("history %d: %s was acknowledged, and is lost", i, key)
				}
			}
			g.kill()
			gaps += v.Calls(memvault.AppendBehindGap)
		}
		if gaps == 0 {
			t.Error("no append has overtaken another")
		}
	})
}

func TestAnOvertakenAppendCostsNoHolder(t *testing.T) {
	seed := seeded.Seed(t)
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		r := &run{random: rand.New(rand.NewPCG(seed, 0)), distance: farTrip}
		g, acked := startBehind(t, v, r.flaky("Append")), objects{}
		putFor(g, 8, 3*time.Second, func(key string, content []byte) { acked[key] = content })
		commits := g.Stats().Commits
		eventually(t, "every holder has every record", func() bool { return len(g.Stats().Behind) == 0 })
		if gaps := v.Calls(memvault.AppendBehindGap); gaps == 0 || g.Stats().Commits != commits {
			t.Errorf("%d appends were behind a gap, and the holders needed %d commits to catch up", gaps, g.Stats().Commits-commits)
		}
		acked.areInVault(t, v)
	})
}

func TestASmallWritePassesWaitingUploads(t *testing.T) {
	effort.Slow(t)
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, want := start(t, v, 1), objects{"large": noise(22 << 20), "small": noise(10_000)}
		for _, n := range v.Nodes {
			n.Set(memvault.Hung)
		}
		var wg sync.WaitGroup
		var added atomic.Bool
		wg.Go(func() { _ = g.tryPut("large", want["large"]) }) // areIn finds what has failed
		synctest.Wait()
		wg.Go(func() {
			u := g.NewUpload()
			defer u.Close()
			_ = u.Add(t.Context(), want["small"])
			_ = g.Update(t.Context(), func(tx table.Tx) error {
				tx.Put(table.Row{Key: []byte("small"), Chunks: tx.Chunks(u)})
				added.Store(true)
				return nil
			})
		})
		if synctest.Wait(); !added.Load() {
			t.Error("the small write waits for room in the next record, beside the upload")
		}
		for _, n := range v.Nodes {
			n.Set(memvault.Up)
		}
		wg.Wait()
		want.areIn(t, g)
		want.areInVault(t, v)
	})
}
