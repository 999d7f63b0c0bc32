package tablestore_test

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/store/logs"
)

func standby(c *tablestore.Config) { c.Standby = true }

// within returns the gateway that writes, which it must do so soon.
func within(t *testing.T, limit time.Duration, all ...*gateway) *gateway {
	t.Helper()
	for began := time.Now(); time.Since(began) <= limit; time.Sleep(100 * time.Millisecond) {
		if i := slices.IndexFunc(all, (*gateway).writes); i >= 0 {
			return all[i]
		}
	}
	t.Fatalf("no gateway writes after %v: %+v", limit, all[0].Stats())
	return nil
}

// staysWith checks that no epoch begins for a while, and that the others stand by.
func staysWith(t *testing.T, v *memvault.Vault, writer *gateway, others ...*gateway) {
	t.Helper()
	before := len(v.Entries())
	if time.Sleep(40 * time.Second); len(v.Entries()) != before || !writer.writes() {
		t.Fatalf("the writer has changed again: %+v", writer.Stats())
	}
	for _, g := range others {
		if err := g.tryDelete("a"); !errors.Is(err, tablestore.ErrStandby) || !g.Defers() || !g.Stats().Standby {
			t.Fatalf("a standby answers %v: %+v", err, g.Stats())
		}
	}
}

func TestAStandbyTakesOverInTimeAndOnlyOnce(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		a, b, c, stored := start(t, v, 1, standby), start(t, v, 1, standby), start(t, v, 1, standby), objects{}
		stored.put(a, "a", 100)
		v.Nodes[0].Set(memvault.Lying)
		staysWith(t, v, a, b, c)
		a.stop()
		second := within(t, 2*time.Second, b, c)
		third := map[*gateway]*gateway{b: c, c: b}[second]
		a = start(t, v, 1, standby, in(a.dir))
		staysWith(t, v, second, a, third)
		stored.put(second, "b", 100)

		v.Nodes[0].Set(memvault.Down)
		second.client.CrashAfter(0)
		last := within(t, 15*time.Second, a, third)
		second.client.CrashAfter(-1)
		staysWith(t, v, last, second)
		stored.areIn(t, last)
		for _, g := range []*gateway{a, second, third} {
			if changes := g.Stats().Changes; len(changes) != 1 {
				t.Errorf("a clean stop and a crash are told as %v", changes)
			}
		}

		successor := start(t, v, 2, withWords(v))
		eventually(t, "the pair only reads", func() bool { return !last.Defers() && !second.Defers() && !last.writes() })
		successor.kill()
		time.Sleep(time.Minute)
		if err := last.tryDelete("a"); !errors.Is(err, table.ErrReadOnly) || second.writes() {
			t.Errorf("after a takeover with the words: %v", err)
		}
	})
}

// halfSighted reaches only two holders once it is told to.
type halfSighted struct {
	*memvault.Client
	vault *memvault.Vault
	from  time.Time
}

type hiddenHolder struct {
	logs.Holder
	from time.Time
}

func (c halfSighted) Logs(node ident.PublicKey) logs.Holder {
	if node == c.vault.Nodes[0].Node || node == c.vault.Nodes[1].Node {
		return hiddenHolder{c.Client.Logs(node), c.from}
	}
	return c.Client.Logs(node)
}

func (h hiddenHolder) List(ctx context.Context, q logs.Query) (logs.Listing, error) {
	if time.Now().After(h.from) {
		return logs.Listing{}, memvault.ErrDown
	}
	return h.Holder.List(ctx, q)
}

func TestAWriterThatTooFewHoldersHearIsReplaced(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		a := start(t, v, 1, standby, func(c *tablestore.Config) { c.Ledger = halfSighted{v.Client(1), v, time.Now().Add(time.Second)} })
		b := start(t, v, 1, standby)
		within(t, 25*time.Second, b)
		if time.Sleep(time.Minute); !b.writes() || b.Stats().Epochs != 1 || !a.Defers() {
			t.Errorf("the gateway that is half cut off disturbs the writer: %+v", b.Stats())
		}
	})
}

// The other writer's commits do not keep the logs of an upload that it never knew.
func TestAnUploadDoesNotOutliveAnotherWriter(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		a, b := start(t, v, 1, standby), start(t, v, 1, standby)
		u := a.NewUpload()
		defer u.Close()
		if err := u.Add(table.Lasting(t.Context(), time.Now().Add(time.Minute)), noise(100)); err != nil {
			t.Fatal(err)
		}
		synctest.Wait() // a holder that has never heard the writer would make the standby wait for a whole lease more
		a.client.CrashAfter(0)
		within(t, 15*time.Second, b)
		a.client.CrashAfter(-1)
		staysWith(t, v, b, a)
		b.stop()
		if err := within(t, 2*time.Second, a).name("late", u); !errors.Is(err, table.ErrUnavailable) {
			t.Errorf("the upload has ended with %v", err)
		}
	})
}

// loseLastWrite leaves one readable row of an acknowledged record, and a second at node 1, which is down.
func loseLastWrite(v *memvault.Vault, writer *gateway) objects {
	o := objects{}
	v.Nodes[3].Set(memvault.Down)
	o.put(writer, "a", 100)
	time.Sleep(3 * time.Second)
	writer.kill()
	v.Nodes[3].Set(memvault.Up)
	v.Nodes[0].Wipe()
	v.Nodes[1].Set(memvault.Down)
	return o
}

func TestAStandbyWaitsForADurableRecord(t *testing.T) {
	for _, returns := range []bool{true, false} {
		inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
			a, b := start(t, v, 1, standby), start(t, v, 1, standby)
			o := loseLastWrite(v, a)
			for range 2 { // also after its own restart
				if time.Sleep(time.Minute); b.writes() || !errors.As(b.Stats().Trouble, new(*tablestore.UnheardError)) {
					t.Fatalf("the standby has not waited: %+v", b.Stats())
				}
				b.kill()
				b = start(t, v, 1, standby, in(b.dir))
			}
			if returns {
				v.Nodes[1].Set(memvault.Up)
				o.areIn(t, within(t, time.Minute, b))
				return
			}
			b.kill()
			b = start(t, v, 1, standby, in(b.dir), func(c *tablestore.Config) { c.Without = []ident.PublicKey{v.Nodes[1].Operator} })
			if st := within(t, time.Minute, b).Stats(); st.Losses != 1 {
				t.Errorf("the loss is not told: %+v", st)
			}
		})
	}
}

func TestAStandbyGivesUpARecordThatWasNeverDurable(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		a, b, stored := start(t, v, 1, standby), start(t, v, 1, standby), objects{}
		stored.put(a, "durable", 100)
		time.Sleep(time.Second)
		v.Nodes[2].Set(memvault.Leaving)
		v.Nodes[3].Set(memvault.Leaving)
		outcome := make(chan error, 1)
		go func() { outcome <- a.tryPut("on two rows", noise(100)) }()
		time.Sleep(2 * time.Second)
		if seen, err := readAll(t.Context(), b); err != nil || len(seen) != 2 {
			t.Fatalf("the standby has followed %d objects: %v", len(seen), err)
		}
		a.kill()
		v.Nodes[0].Set(memvault.Down)
		v.Nodes[2].Set(memvault.Up)
		v.Nodes[3].Set(memvault.Up)
		if <-outcome == nil {
			t.Fatal("a record on two rows was acknowledged")
		}
		stored.areIn(t, within(t, 15*time.Second, b))
		a = start(t, v, 1, standby, in(a.dir))
		if time.Sleep(10 * time.Second); a.Stats().Losses+b.Stats().Losses != 0 {
			t.Errorf("a loss is told: %+v, %+v", a.Stats(), b.Stats())
		}
	})
}

func TestAFormerWriterTellsOfWhatAStandbyHasCutOff(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		a := start(t, v, 1, standby)
		loseLastWrite(v, a)
		b := within(t, time.Minute, start(t, v, 1, standby))
		for range 20 { // the former writer is then far behind
			objects{}.put(b, "b", 100)
			b.commit()
		}
		b.kill()
		within(t, time.Minute, start(t, v, 1, standby))
		a = start(t, v, 1, standby, in(a.dir))
		if time.Sleep(10 * time.Second); a.Stats().Losses != 1 {
			t.Errorf("the loss is not told once: %+v", a.Stats())
		}
	})
}

func TestAFencedWriterTellsOfASuccessorThatPosesAsIt(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		a, thief := start(t, v, 1, standby), start(t, v, 1, standby)
		pose := sync.OnceFunc(func() { thief.PoseAs(a.Store) })
		thief.client.Intercept(func(method string, _ bool) error {
			if method == "Sync" { // in the goroutine that restarts
				pose()
			}
			return nil
		})
		eventually(t, "the change is told", func() bool { return len(a.Stats().Changes) > 0 })
	})
}

func TestAWriterWithAFullDiskHandsOver(t *testing.T) {
	effort.Slow(t)
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		a, b := start(t, v, 1, standby), start(t, v, 1, standby)
		a.FillDisk()
		var err error
		for i := byte(1); i < 40 && err == nil; i++ {
			err = a.Update(t.Context(), func(tx table.Tx) error {
				tx.Put(table.Row{Key: []byte{i}, Value: make([]byte, table.MaxValue)})
				return nil
			})
		}
		if within(t, 20*time.Second, b); !errors.Is(err, tablestore.ErrUnsaved) || !a.Defers() || a.Stats().Epochs != 1 {
			t.Errorf("%v: %+v", err, a.Stats())
		}
	})
}

func TestAStandbyLearnsThatTheWritersKeysHaveChanged(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		a, b := start(t, v, 1, standby), start(t, v, 1, standby)
		b.SetKeys([32]byte{1})
		for _, sum := range []byte{1, 2} {
			a.SetKeys([32]byte{sum})
			if time.Sleep(65 * time.Second); b.Stats().OtherKeys != (sum != 1) {
				t.Errorf("with the keys %d: %+v", sum, b.Stats())
			}
		}
	})
}

// trio is one random history of a writer and two standbys. One node is faulty throughout, in changing ways.
type trio struct {
	run
	all []*gateway
}

func TestRandomHistoriesWithStandbys(t *testing.T) {
	seed := seeded.Seed(t)
	memvault.Bubble(t, func(t *testing.T) {
		for i := range uint64(effort.Pick(1, 6)) {
			r := &trio{run: run{history: &history{t: t}, random: rand.New(rand.NewPCG(seed, i)), device: 1, vault: memvault.New(twoOfFour, 4)}}
			r.faulty, r.distance = r.vault.Nodes[r.random.IntN(4)], time.Duration(i%2)*farTrip
			r.all = []*gateway{r.start(standby), r.start(standby), r.start(standby)}
			var done []string
			for range 25 {
				done = append(done, r.step())
				r.useAll(r.random.IntN(6))
			}
			for _, g := range r.all {
				g.client.Intercept(nil)
				g.client.CrashAfter(-1)
			}
			t.Logf("history %d: %v", i, done)
			time.Sleep(time.Minute)
			r.verify(within(t, time.Minute, r.all...), r.vault)
			for _, g := range r.all {
				g.kill()
			}
		}
	})
}

// useAll writes and reads at every gateway, in rounds of some seconds. Every read that succeeds must be up to date.
func (r *trio) useAll(rounds int) {
	var wg sync.WaitGroup
	defer wg.Wait()
	for range rounds {
		for _, g := range r.all {
			wg.Go(func() { _ = r.write(g) })
		}
		for range 12 {
			time.Sleep(250 * time.Millisecond)
			for _, g := range r.all {
				var list []string
				_, known := r.next()
				if g.ViewForClient(r.t.Context(), func(v table.View) (err error) { list, err = listIn(v); return err }) == nil {
					r.learn(list, known)
				}
			}
		}
	}
}

// step mostly harms the writer.
func (r *trio) step() string {
	i := slices.IndexFunc(r.all, (*gateway).writes)
	if i < 0 || r.random.IntN(4) == 0 {
		i = r.random.IntN(len(r.all))
	}
	g, thaw := r.all[i], time.Now().Add(time.Duration(r.random.IntN(20_000))*time.Millisecond)
	steps := map[string]func(){
		"kill":        func() { g.kill(); r.all[i] = r.start(standby, in(g.dir)) },
		"new machine": func() { g.kill(); r.all[i] = r.start(standby) },
		"stop":        func() { g.ended = true; _ = g.Close(r.t.Context()); r.all[i] = r.start(standby, in(g.dir)) },
		"freeze":      func() { g.client.Intercept(func(string, bool) error { time.Sleep(time.Until(thaw)); return nil }) },
		"cut off":     func() { g.client.CrashAfter(r.random.IntN(40)) },
		"lose calls":  func() { g.client.Intercept(r.flaky("Append", "Commit", "Fence", "List")) },
		"commit":      func() { _, _ = g.Commit(r.t.Context()) },
		"fault":       func() { r.faulty.Set(memvault.Mode(r.random.IntN(4))) },
		"reconnect": func() {
			for _, g := range r.all {
				g.client.CrashAfter(-1)
			}
		},
	}
	name := slices.Sorted(maps.Keys(steps))[r.random.IntN(len(steps))]
	steps[name]()
	return name
}

// cutOff cannot list the first node's logs while it is told so.
type cutOff struct {
	*memvault.Client
	vault *memvault.Vault
	cut   *atomic.Bool
}

type cutHolder struct {
	logs.Holder
	cut *atomic.Bool
}

func (c cutOff) Logs(node ident.PublicKey) logs.Holder {
	if node == c.vault.Nodes[0].Node {
		return cutHolder{c.Client.Logs(node), c.cut}
	}
	return c.Client.Logs(node)
}

func (h cutHolder) List(ctx context.Context, q logs.Query) (logs.Listing, error) {
	if h.cut.Load() {
		return logs.Listing{}, memvault.ErrDown
	}
	return h.Holder.List(ctx, q)
}

func TestAWriterWithoutAQuorumGivesWayOnlyToAStandbyWithOne(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		var cutA, cutB atomic.Bool
		a := start(t, v, 1, standby, func(c *tablestore.Config) { c.Ledger = cutOff{v.Client(1), v, &cutA} })
		b := start(t, v, 1, standby, func(c *tablestore.Config) { c.Ledger = cutOff{v.Client(1), v, &cutB} })
		v.Nodes[3].Set(memvault.Down)
		stored := objects{}
		stored.put(a, "a", 100)
		commits := len(v.Entries())
		cutA.Store(true)
		cutB.Store(true)
		time.Sleep(2 * time.Minute)
		cutA.Store(false)
		cutB.Store(false)
		within(t, 5*time.Second, a)
		if staysWith(t, v, a, b); len(v.Entries()) != commits {
			t.Fatal("an epoch has begun although neither had a quorum")
		}
		cutA.Store(true)
		stored.put(within(t, 30*time.Second, b), "b", 100)
		cutA.Store(false)
		staysWith(t, v, b, a)
		stored.areIn(t, b)
	})
}
