package tablestore_test

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
)

// history checks the invariants of docs/spec/buckets.md. Each transaction appends its own name to a list in the table,
// stores an object of that name, and deletes the object of the third transaction before it.
type history struct {
	t     *testing.T
	mu    sync.Mutex
	names int
	known []string // the longest list that was acknowledged, or shown by a fresh view
}

func contentOf(name string) []byte { return bytes.Repeat([]byte(name+"."), 40) }

func listIn(v table.View) ([]string, error) {
	row, _, err := v.Get([]byte("list"))
	var list []string
	for _, name := range bytes.Fields(row.Value) {
		list = append(list, string(name))
	}
	return list, err
}

// learn takes in a list that must never be contradicted, and that has all that was known when it was asked for.
func (h *history) learn(list []string, atLeast int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if n := min(len(list), len(h.known)); len(list) < atLeast || !slices.Equal(list[:n], h.known[:n]) {
		h.t.Errorf("the table has %v after %v", list, h.known)
	} else if len(list) > n {
		h.known = list
	}
}

func (h *history) next() (name string, known int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.names++
	return "n" + strconv.Itoa(h.names), len(h.known)
}

func (h *history) write(g *gateway) error {
	name, known := h.next()
	u := g.NewUpload()
	defer u.Close()
	if err := u.Add(h.t.Context(), contentOf(name)); err != nil {
		return err
	}
	var list []string
	err := g.Update(h.t.Context(), func(tx table.Tx) (err error) {
		if list, err = listIn(tx); len(list) >= 3 {
			tx.Delete([]byte(list[len(list)-3]))
		}
		list = append(list, name)
		text := fmt.Sprint(list)
		tx.Put(table.Row{Key: []byte("list"), Value: []byte(text[1 : len(text)-1])})
		tx.Put(table.Row{Key: []byte(name), Chunks: tx.Chunks(u)})
		return err
	})
	if err == nil {
		h.learn(list, known+1)
	}
	return err
}

// look reads the list if the gateway says that it is fresh.
func (h *history) look(g *gateway) (list []string) {
	_, known := h.next()
	fresh := !g.State().Stale
	err := g.View(h.t.Context(), func(v table.View) (err error) { list, err = listIn(v); return err })
	if err == nil && fresh && !g.State().Stale {
		h.learn(list, known)
	}
	return list
}

// verify waits until the gateway writes, and compares all rows with the list, there and on a new machine.
func (h *history) verify(g *gateway, v *memvault.Vault) {
	h.t.Helper()
	eventually(h.t, "the gateway writes", func() bool { return h.write(g) == nil })
	list, want := h.look(g), objects{"list": nil}
	for _, name := range list[max(0, len(list)-3):] {
		want[name] = contentOf(name)
	}
	want.areIn(h.t, g)
	want.areInVault(h.t, v)
}

func TestACrashAtEveryStep(t *testing.T) {
	memvault.Bubble(t, func(t *testing.T) {
		for step, crashed := 1, true; crashed && !t.Failed(); step += effort.Pick(7, 1) {
			v, h, dir := memvault.New(twoOfFour, 4), &history{t: t}, t.TempDir()
			first := start(t, v, 1, in(dir))
			if err := h.write(first); err != nil {
				t.Fatal(err)
			}
			first.kill()
			client := v.Client(1)
			client.CrashAfter(step)
			if g, err := tryStart(t, client, in(dir)); err == nil {
				_ = h.write(g)
				_, _ = g.Commit(t.Context())
				g.kill()
			}
			crashed = len(v.Entries()) < 4
			v.Nodes[step%4].Set([]memvault.Mode{memvault.Down, memvault.Lying, memvault.Up}[step%3])
			if step%2 == 0 {
				dir = t.TempDir()
			}
			g := start(t, v, 1, in(dir))
			h.verify(g, v)
			g.kill()
		}
	})
}

// run is one random history. One node is faulty throughout, in changing ways.
type run struct {
	*history
	random   *rand.Rand
	vault    *memvault.Vault
	faulty   *memvault.Node
	device   byte
	distance time.Duration // the least round trip to the nodes; with one, appends overlap
	writer   *gateway
	replaced []*gateway // they live on, and may be cut off
}

func TestRandomHistories(t *testing.T) {
	seed := seeded.Seed(t)
	memvault.Bubble(t, func(t *testing.T) {
		for i := range uint64(effort.Pick(3, 12)) {
			r := &run{history: &history{t: t}, random: rand.New(rand.NewPCG(seed, i)), device: 1}
			r.vault = memvault.New(twoOfFour, 4+r.random.IntN(2))
			r.faulty, r.distance = r.vault.Nodes[r.random.IntN(4)], time.Duration(i%2)*farTrip
			r.writer = r.start()
			var done []string
			for range 30 {
				done = append(done, r.step())
				for _, g := range append(r.replaced, r.writer) {
					r.look(g)
				}
			}
			r.writer.client.Intercept(nil)
			if r.writer.client.Crashed() {
				r.restart(r.writer.dir)
			}
			r.writer.client.CrashAfter(-1)
			if t.Logf("history %d: %v", i, done); t.Failed() {
				return
			}
			r.verify(r.writer, r.vault)
			for _, g := range append(r.replaced, r.writer) {
				g.kill()
			}
		}
	})
}

func (r *run) step() string {
	steps := map[string]func(){
		"write":      r.writeEverywhere,
		"write more": r.writeEverywhere,
		"commit": func() {
			var wg sync.WaitGroup
			wg.Go(func() { _, _ = r.writer.Commit(r.t.Context()) })
			r.writeEverywhere()
			wg.Wait()
		},
		"wait":        func() { time.Sleep(time.Duration(r.random.IntN(70)) * time.Second) },
		"fault":       func() { r.faulty.Set(memvault.Mode(r.random.IntN(6))) },
		"wipe":        r.faulty.Wipe,
		"cut off":     func() { r.writer.client.CrashAfter(r.random.IntN(40)) },
		"lose calls":  func() { r.writer.client.Intercept(r.flaky("Append", "Commit")) },
		"restart":     func() { r.restart(r.writer.dir) },
		"new machine": func() { r.restart("") },
		"take over":   r.takeOver,
		"reconnect": func() {
			for _, g := range append(r.replaced, r.writer) {
				g.client.CrashAfter(-1)
			}
		},
		"release": func() {
			if r.writer.writes() {
				if c, err := r.writer.Commit(r.t.Context()); err == nil {
					r.vault.Release(func(e memvault.Entry) bool { return e.Lane != c.Lane || e.Height < c.Height })
				}
			}
		},
	}
	name := slices.Sorted(maps.Keys(steps))[r.random.IntN(len(steps))]
	steps[name]()
	return name
}

// flaky delays calls, and loses some calls of these methods or their answers: half of those of Commit.
func (r *run) flaky(lossy ...string) func(string, bool) error {
	var mu sync.Mutex
	random := rand.New(rand.NewPCG(r.random.Uint64(), 0))
	return func(method string, _ bool) error {
		mu.Lock()
		delay, luck := random.IntN(30), random.IntN(20)
		mu.Unlock()
		time.Sleep(r.distance/2 + time.Duration(delay)*time.Millisecond)
		if slices.Contains(lossy, method) && (method == "Commit" && luck < 6 || luck < 2) {
			return memvault.ErrDown
		}
		return nil
	}
}

func (r *run) writeEverywhere() {
	var wg sync.WaitGroup
	for _, g := range append(r.replaced, r.writer, r.writer, r.writer) {
		wg.Go(func() { _ = r.write(g) })
		time.Sleep(r.distance / 3)
	}
	wg.Wait()
}

// start starts a process of the present device. At a distance its calls take varying times, and so overtake each other.
func (r *run) start(options ...option) *gateway {
	client := r.vault.Client(r.device)
	if r.distance > 0 {
		client.Intercept(r.flaky())
	}
	g, err := tryStart(r.t, client, options...)
	if err != nil {
		r.t.Fatal(err)
	}
	return g
}

func (r *run) restart(dir string) {
	r.writer.kill()
	r.writer = r.start(in(dir))
	eventually(r.t, "the gateway writes", r.writer.writes)
}

// takeOver replaces the writer while it writes and commits.
func (r *run) takeOver() {
	old := r.writer
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() {
		for range 3 {
			_ = r.write(old)
		}
		_, _ = old.Commit(r.t.Context())
	})
	r.device++
	g := r.start(withWords(r.vault))
	eventually(r.t, "the successor writes", g.writes)
	if len(r.replaced) > 0 {
		r.replaced[0].kill()
	}
	r.writer, r.replaced = g, []*gateway{old}
}
