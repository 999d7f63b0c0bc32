//go:build slow

package claimsearch

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/internal/bg"
	"holdfast/node"
	"holdfast/node/ownstore"
)

// world is a laptop with its store, friends' nodes, off-site copies, and their clock.
type world struct {
	story
	t      *testing.T
	dir    string
	random *rand.Rand
	ahead  atomic.Int64 // of the system's clock
	rounds *bg.Rounds

	holders []*disk // of the store and of friends
	offsite []*offsite
	kits    []string // the oldest first
	stops   []func() // of the nodes that run
	made    int      // counts the names that fresh has given out

	written []*item  // acknowledged or not
	owed    []*item  // acknowledged, and not given up by the owner
	heard   []result // since the last fault
	isOver  bool     // the story cannot go on
}

// item is a file of one backup, or an object. No two have the same name or content.
type item struct {
	name, content string
	isObject      bool
	acknowledged  time.Time
}

func (i *item) String() string { return i.name }

const (
	site   = "site" // the folder with all that a recovery must do without
	laptop = site + "/laptop"

	itemSize = 120 << 10
	// patience ends a wait that only a fault makes endless.
	patience = 5 * time.Minute
)

func newWorld(t *testing.T, dir string, s story) *world {
	w := &world{story: s, t: t, dir: dir, random: rand.New(rand.NewPCG(s.seed, 1)), rounds: &bg.Rounds{Beat: 3 * time.Second}}
	w.must(raiseLoopback())
	w.mountEmpty(dir, 0)
	for name, value := range map[string]string{"HOME": w.path(laptop), cli.EnvHome: "", cli.EnvCache: "", "GOGC": "400", "GOMEMLIMIT": "off"} {
		t.Setenv(name, value)
	}
	t.Cleanup(w.switchOff)
	return w
}

func (w *world) now() time.Time { return time.Now().Add(time.Duration(w.ahead.Load())) }

func (w *world) path(name ...string) string { return filepath.Join(w.dir, filepath.Join(name...)) }

// fresh returns a name that has not been used, and is not the start of another.
func (w *world) fresh(kind string) string {
	w.made++
	return fmt.Sprintf("%s-%03d", kind, w.made)
}

func (w *world) must(errs ...error) {
	w.t.Helper()
	if err := errors.Join(errs...); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) logf(format string, args ...any) {
	fmt.Println(strings.ReplaceAll(fmt.Sprintf(format, args...), w.dir, ""))
}

// found reports a false claim or a bad hint.
func (w *world) found(format string, args ...any) {
	w.logf("FOUND in seed %d: %s", w.seed, fmt.Sprintf(format, args...))
	w.t.Fail()
}

// result is what a person or a script sees of a command.
type result struct {
	args      []string
	code      int
	out, said string
	reported  clitest.Reported
}

// text joins the lines, since sentences may be folded.
func (r result) text() string { return strings.Join(strings.Fields(r.out+" "+r.said), " ") }

func (r result) String() string {
	return fmt.Sprintf("holdfast %s: exit code %d: %s", strings.Join(r.args, " "), r.code, r.text())
}

// messages returns the JSON messages of one type.
func messages[T any](w *world, r result, kind string) (all []T) {
	for line := range strings.Lines(r.out + r.said) {
		if strings.Contains(line, `"message_type":"`+kind+`"`) {
			var m T
			w.must(json.Unmarshal([]byte(line), &m))
			all = append(all, m)
		}
	}
	return all
}

func (w *world) environment(machine string) {
	w.must(os.Setenv(cli.EnvHome, w.path(machine, "home")), os.Setenv(cli.EnvCache, w.path(machine, "cache")))
}

func (w *world) runOn(machine string, args ...string) result {
	ctx, cancel := context.WithTimeout(w.t.Context(), patience)
	defer cancel()
	w.environment(machine)
	var out, said bytes.Buffer
	a := &cli.App{In: strings.NewReader(""), Out: clitest.Locked(&out), Err: clitest.Locked(&said), Now: w.now, Wait: cli.Span(time.Minute)}
	began, used := time.Now(), cpuTime()
	code := root.Execute(ctx, args, a)
	r := result{args, code, out.String(), said.String(), clitest.ReportedBy(a)}
	shown := 1500
	if machine != laptop && r.code == 0 {
		shown = 0
	}
	w.logf("%s$ %s [%.1f s, %.2f s of CPU]: exit code %d: %.*s", filepath.Base(machine), strings.Join(args, " "),
		time.Since(began).Seconds(), (cpuTime() - used).Seconds(), r.code, shown, r.text())
	return r
}

func cpuTime() time.Duration {
	var use syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &use) // it is only logged
	return time.Duration(use.Utime.Nano() + use.Stime.Nano())
}

// run runs a command of the owner.
func (w *world) run(args ...string) result {
	r := w.runOn(laptop, args...)
	w.heard = append(w.heard, r)
	w.putKitAway()
	return r
}

func (w *world) succeed(r result) result {
	w.t.Helper()
	if r.code != 0 {
		w.t.Fatal(r)
	}
	return r
}

func (w *world) kit() string { return w.kits[len(w.kits)-1] }

// putKitAway takes a new kit off the laptop, as its owner is told to.
func (w *world) putKitAway() {
	dir := w.path(laptop, "home", "kit")
	if found, _ := filepath.Glob(filepath.Join(dir, "*.txt")); len(found) > 0 {
		w.kits = append(w.kits, w.path(w.fresh("kit")))
		w.must(os.Rename(found[0], w.kit()))
		pages, _ := filepath.Glob(filepath.Join(dir, "*.html"))
		for _, page := range pages {
			w.must(os.Remove(page))
		}
	}
}

func (w *world) await(what string, holds func() bool) {
	w.t.Helper()
	for limit, pause := time.Now().Add(patience), 10*time.Millisecond; !holds(); pause = min(2*pause, time.Second) {
		if time.Now().After(limit) {
			w.t.Fatalf("waited in vain for %s", what)
		}
		time.Sleep(pause)
	}
}

func (w *world) inBackground(run func(context.Context) error) {
	ctx, cancel := context.WithCancel(bg.WithRounds(context.Background(), w.rounds))
	var running sync.WaitGroup
	running.Go(func() {
		if err := run(ctx); err != nil && ctx.Err() == nil {
			w.t.Error(err)
		}
	})
	w.stops = append(w.stops, func() { cancel(); running.Wait() })
}

func (w *world) startNode(dir string) {
	w.inBackground(func(ctx context.Context) error {
		n, err := node.Open(ctx, dir, node.Options{Now: w.now})
		if err != nil {
			return err
		}
		return n.Run(ctx)
	})
	w.await("the node in "+dir, func() bool { return node.Ready(w.t.Context(), dir) == nil })
}

func (w *world) storeOf(machine string) ownstore.Store {
	return ownstore.Store{Home: w.path(machine, "home"), Now: w.now}
}

// serve runs a machine's store as its service does, if it has one.
func (w *world) serve(machine string) {
	store := w.storeOf(machine)
	if _, err := store.Layout(); err == nil {
		w.inBackground(store.Serve)
		w.await("the store's service", store.Runs)
	}
}

// switchOn starts the friends' nodes and the store's service, unless they run.
func (w *world) switchOn() {
	if len(w.stops) > 0 && w.storeOf(laptop).Runs() {
		return
	}
	w.switchOff()
	for _, d := range w.holders {
		if d.isFriend && d.state == present {
			w.startNode(filepath.Join(d.at, "node"))
		}
	}
	w.serve(laptop)
}

func (w *world) switchOff() {
	var stopping sync.WaitGroup
	for _, stop := range w.stops {
		stopping.Go(stop)
	}
	stopping.Wait()
	w.stops = nil
}

// passHours moves the clock on, and has the nodes do what they would have done meanwhile.
func (w *world) passHours() {
	w.ahead.Add(int64(3 * time.Hour))
	for _, name := range []string{
		"catch up", "scrub volumes", "report lost shards", "audit holders", "probe suspect holders", "audit after events",
		"check shards reported unreadable", "repair damaged shards", "repair",
	} {
		_, _ = w.rounds.Call(w.t.Context(), name) // the status judges
	}
}

func (w *world) newItem(kind string) *item {
	noise := make([]byte, itemSize)
	for i := range noise {
		noise[i] = byte(w.random.Uint32())
	}
	it := &item{name: w.fresh(kind), content: string(noise)}
	w.written = append(w.written, it)
	return it
}

func (w *world) acknowledge(it *item) {
	it.acknowledged = w.now()
	w.owed = append(w.owed, it)
}

func (w *world) shop() string { return w.path(laptop, "shop") }

// newInvoice replaces the shop's only file, so that each snapshot has data that no other has.
func (w *world) newInvoice() *item {
	it := w.newItem("invoice")
	w.must(os.RemoveAll(w.shop()), os.MkdirAll(w.shop(), 0o700), os.WriteFile(filepath.Join(w.shop(), it.name), []byte(it.content), 0o600))
	return it
}

func (w *world) backUp() (*item, result) {
	const savedBelowTarget = 4
	it := w.newInvoice()
	r := w.run("backup", w.shop())
	if r.code == 0 || r.code == savedBelowTarget {
		w.acknowledge(it)
	}
	return it, r
}

// begin makes the store, its friends and its copies, with two backups.
func (w *world) begin() {
	first := w.newInvoice()
	args := []string{"setup", w.shop(), "--yes", "--no-schedule", "--no-notify"}
	for range w.disks {
		args = append(args, "--store", w.newStoreDisk().at)
	}
	made := w.succeed(w.run(args...))
	w.acknowledge(first)
	w.switchOn()
	w.followSuggestions(made)
	w.seatFriends()
	_, saved := w.backUp()
	w.succeed(saved)
	for _, kind := range w.copies {
		w.followSuggestions(w.succeed(w.addCopy(kind.make(w))))
	}
}

// seatFriends hands one friend a seat. More need a new vault, or guardians and weeks.
func (w *world) seatFriends() {
	if w.friends == 0 {
		return
	}
	for i, name := range []string{"anna", "boris", "cleo"}[:w.friends] {
		d := w.newDisk(w.path(site, "friends", name))
		d.isFriend = true
		w.holders = append(w.holders, d)
		invitation := strings.TrimSpace(w.succeed(w.run("network", "invite", name, "--listen", "127.0.0.1")).out)
		w.succeed(w.runOn(filepath.Join(site, name), "network", "join", invitation, "--dir", filepath.Join(d.at, "node"), "--offer", "100MB",
			"--listen", fmt.Sprint("/ip4/127.0.0.1/tcp/", 4801+i), "--router", "off", "--no-service"))
		w.startNode(filepath.Join(d.at, "node"))
	}
	w.await("the friends to be known", func() bool {
		text := w.run("vault", "move", "--dry-run").text()
		return !slices.ContainsFunc(w.holders, func(d *disk) bool { return d.isFriend && !strings.Contains(text, d.name()) })
	})
	if w.friends > 1 {
		w.succeed(w.run("vault", "move", "--yes"))
		w.kits = []string{w.kit()} // the old vault is no way of recovery
		return
	}
	w.succeed(w.run("vault", "change", "--follow-network", "--yes", "--phrase-file", w.kit()))
	w.await("the friend to have its shards", func() bool {
		w.passHours()
		return strings.Contains(w.run("status").text(), "no longer needs")
	})
}
