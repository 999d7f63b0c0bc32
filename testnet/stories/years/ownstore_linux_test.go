//go:build slow

package years

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/root"
	"holdfast/internal/bg"
	"holdfast/internal/dev/effort"
	"holdfast/internal/system/diskspace"
	"holdfast/node"
	"holdfast/node/ownstore"
)

// TestAYearOnOwnDisks: one person's two small disks fill up, hang, die and return, and friends take over. The first kit
// then restores every backup that was not deleted, without the machine and its disks.
func TestAYearOnOwnDisks(t *testing.T) {
	effort.Slow(t)
	h := newHousehold(t)
	h.plugIn("a", "a")
	h.plugIn("b", "b")
	h.do("laptop", "setup", h.path("shop"), "--store", h.path("a"), "--store", h.path("b"), "--kit", h.kit, "--yes", "--no-schedule", "--no-notify")
	h.switchOn()
	events := map[int]func(){
		2: h.junkFillsTheDisks, 3: h.diskHangs, 4: h.diskDies, 5: h.oldDiskReturns, 8: h.deleteBeforeFriendsCome, 9: h.firstFriendTakesASeat, 10: h.secondFriendTakesASeat,
	}
	for month := 1; month <= 12; month++ {
		h.backUp()
		if event := events[month]; event != nil {
			event()
		}
		h.switchOff()
		h.ahead.Add(int64(31 * day))
		h.switchOn()
	}
	h.awaitWhole()
	h.stopStore()
	h.unplug("a")
	h.unplug("b")
	h.do("heir", "recover", "--phrase-file", h.kit)
	h.compare("heir")
}

const diskSize = 256 << 20

// household is a laptop with its store, the friends' nodes, and their clock. All run in this process.
type household struct {
	t      *testing.T
	dir    string
	kit    string
	ahead  atomic.Int64 // of the system's clock
	rounds *bg.Rounds

	stopStore func()
	friends   map[string]func()            // what stops the node of each
	files     map[string]string            // of the shop now
	backups   map[string]map[string]string // by ID, without those that were deleted
}

func newHousehold(t *testing.T) *household {
	if os.Geteuid() != 0 {
		t.Skip("needs root, to mount")
	}
	h := &household{t: t, dir: t.TempDir(), rounds: &bg.Rounds{}, stopStore: func() {}}
	h.friends, h.files, h.backups = map[string]func(){}, map[string]string{}, map[string]map[string]string{}
	h.kit = h.path("kit.txt")
	h.ahead.Store(int64(-6 * 31 * day)) // network join dates a certificate by the system's clock, so friends must come after today
	for name, value := range map[string]string{"HOME": h.path("user"), cli.EnvHome: "", cli.EnvCache: "", "GOGC": "400", "GOMEMLIMIT": "off"} {
		t.Setenv(name, value)
	}
	t.Cleanup(func() {
		h.switchOff()
		for _, at := range []string{"a", "b", "drawer/a", "drawer/b", "drawer/c"} {
			_ = exec.Command("umount", "--lazy", h.path(at), h.path(at)).Run() // it may be unplugged, and may have a cover
		}
	})
	h.store("orders", 1<<10)
	return h
}

func (h *household) now() time.Time { return time.Now().Add(time.Duration(h.ahead.Load())) }

func (h *household) path(name ...string) string { return filepath.Join(h.dir, filepath.Join(name...)) }

func (h *household) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

// plugIn mounts a disk, which is new unless its name has been used. Each is a tmpfs that stays mounted, since images
// in one folder would count as one disk. An empty one covers it there, or the store would find it.
func (h *household) plugIn(disk, at string) {
	const script = `set -e
		if test -e "$1"; then umount "$1"; else mkdir -p "$1"; mount --make-private -t tmpfs -o size="$3" tmpfs "$1"; fi
		mkdir -p "$2"
		mount --bind "$1" "$2"
		mount -t tmpfs cover "$1"`
	if out, err := exec.Command("sh", "-c", script, "sh", h.path("drawer", disk), h.path(at), fmt.Sprint(diskSize)).CombinedOutput(); err != nil {
		h.t.Skipf("cannot mount a file system: %v: %s", err, out)
	}
}

// unplug does not wait for the seats.
func (h *household) unplug(at string) { h.must(exec.Command("umount", "--lazy", h.path(at)).Run()) }

// inBackground runs something under the household's rounds, and returns what ends it.
func (h *household) inBackground(run func(ctx context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(bg.WithRounds(context.Background(), h.rounds))
	var running sync.WaitGroup
	running.Go(func() {
		if err := run(ctx); err != nil && ctx.Err() == nil {
			h.t.Error(err)
		}
	})
	return func() { cancel(); running.Wait() }
}

func (h *household) switchOn() {
	store := ownstore.Store{Home: h.path("laptop", "home"), Now: h.now}
	h.stopStore = h.inBackground(store.Serve)
	h.await("the store's service", store.Runs)
	for name := range h.friends {
		h.startFriend(name)
	}
}

func (h *household) startFriend(name string) {
	dir := h.path(name, "node")
	h.friends[name] = h.inBackground(func(ctx context.Context) error {
		n, err := node.Open(ctx, dir, node.Options{Now: h.now})
		if err != nil {
			return err
		}
		return n.Run(ctx)
	})
	h.await(name+"'s node", func() bool { return node.Ready(h.t.Context(), dir) == nil })
}

func (h *household) switchOff() {
	h.stopStore()
	for _, stop := range h.friends {
		stop()
	}
}

// await gives up after minutes, which only a fault takes.
func (h *household) await(what string, holds func() bool) {
	h.t.Helper()
	limit := time.After(4 * time.Minute)
	for !holds() {
		select {
		case <-limit:
			h.t.Fatalf("waited in vain for %s", what)
		case <-time.After(time.Second / 2):
		}
	}
}

func (h *household) run(machine string, args ...string) result {
	h.must(os.Setenv(cli.EnvHome, h.path(machine, "home")))
	h.must(os.Setenv(cli.EnvCache, h.path(machine, "cache")))
	var out, said bytes.Buffer
	a := &cli.App{In: strings.NewReader(""), Out: clitest.Locked(&out), Err: clitest.Locked(&said), Now: h.now, Wait: cli.Span(time.Minute)}
	code := root.Execute(h.t.Context(), args, a)
	r := result{code: code, out: out.String(), said: said.String()}
	h.t.Logf("%s %s$ %s: %.700s", h.now().Format(time.DateOnly), machine, strings.Join(args, " "), r)
	return r
}

// expect runs a command that must end in some way, and say something.
func (h *household) expect(end exit.Kind, text, machine string, args ...string) result {
	h.t.Helper()
	r := h.run(machine, args...)
	if r.code != end.Code || !strings.Contains(r.String(), text) {
		h.t.Fatalf("holdfast %s: wanted exit code %d and %q, and got %s", strings.Join(args, " "), end.Code, text, r)
	}
	return r
}

func (h *household) do(machine string, args ...string) result {
	h.t.Helper()
	return h.expect(exit.Done, "", machine, args...)
}

// withKit completes a command of the owner.
func (h *household) withKit(args ...string) []string {
	return append(args, "--phrase-file", h.kit, "--yes")
}

// store gives the shop a file of noise.
func (h *household) store(name string, size int) {
	content := make([]byte, size)
	rand.Read(content)
	h.files[name] = string(content)
	h.must(os.MkdirAll(h.path("shop"), 0o700))
	h.must(os.WriteFile(h.path("shop", name), content, 0o600))
}

func (h *household) remove(name string) {
	delete(h.files, name)
	h.must(os.Remove(h.path("shop", name)))
}

// backUp adds a file, and saves the shop. While data is rebuilt or moves, the margin may be thin.
func (h *household) backUp() (id string) {
	h.t.Helper()
	h.store(fmt.Sprint("invoice-", h.now().UnixMilli()), 200<<10)
	if r := h.run("laptop", "backup", h.path("shop")); r.code != 0 && r.code != exit.Below.Code {
		h.t.Fatalf("the backup fails with %s", r)
	}
	lines := strings.Split(strings.TrimSpace(h.do("laptop", "snapshots").out), "\n")
	id = strings.Fields(lines[len(lines)-1])[0]
	h.backups[id] = map[string]string{}
	for name, content := range h.files {
		h.backups[id][name] = content
	}
	return id
}

func (h *household) deleteNow(id string) {
	h.expect(exit.Done, "turn this store into a network, that must then wait until", "laptop", h.withKit("forget", id, "--now")...)
	delete(h.backups, id)
}

func (h *household) needFree(least int64) {
	h.t.Helper()
	for _, at := range []string{"a", "b"} {
		if free := diskspace.Free(h.path(at)); free < least {
			h.t.Fatalf("disk %s has only %d MiB free", at, free>>20)
		}
	}
}

// junkFillsTheDisks has one file of junk saved, and the next not fit. Both are gone the same day.
func (h *household) junkFillsTheDisks() {
	before := min(diskspace.Free(h.path("a")), diskspace.Free(h.path("b")))
	h.store("film", 60<<20)
	saved := h.backUp()
	h.store("series", 120<<20)
	h.expect(exit.Full, "holdfast store free", "laptop", "backup", h.path("shop"))
	h.remove("film")
	h.remove("series")
	h.deleteNow(saved)
	h.do("laptop", h.withKit("store", "free")...)
	h.needFree(before - 16<<20)
	h.backUp()
}

// diskDies comes within the retention of a deletion, which the remade seats must take all the same.
func (h *household) diskDies() {
	h.store("mistake", 1<<20)
	saved := h.backUp()
	h.remove("mistake")
	h.deleteNow(saved)
	h.unplug("b")
	h.plugIn("c", "b")
	h.expect(exit.Done, "same kit", "laptop", h.withKit("store", "replace", h.path("b"), h.path("b"))...)
	h.backUp()
	h.awaitWhole()
	h.stopStore()
	h.unplug("a")
	h.do("visitor", "recover", "--phrase-file", h.kit, "--store", h.path("b"))
	h.compare("visitor")
	h.plugIn("a", "a")
}

func (h *household) oldDiskReturns() {
	h.switchOff()
	h.unplug("b")
	h.plugIn("b", "b")
	before := h.listing("b")
	h.switchOn()
	h.expect(exit.Network, "was replaced", "laptop", "backup", h.path("shop"))
	if h.switchOff(); h.listing("b") != before {
		h.t.Fatal("the old disk was written to")
	}
	h.unplug("b")
	h.plugIn("c", "b")
	h.switchOn()
	h.backUp()
}

func (h *household) listing(at string) string {
	out, err := exec.Command("find", h.path(at), "-printf", "%p %s %T@\n").Output()
	h.must(err)
	return string(out)
}

// lastingAddress is free now. A friend keeps it over restarts, since the kit names it.
func (h *household) lastingAddress() string {
	l, err := new(net.ListenConfig).Listen(h.t.Context(), "tcp", "127.0.0.1:0")
	h.must(err)
	defer l.Close()
	return fmt.Sprint("/ip4/127.0.0.1/tcp/", l.Addr().(*net.TCPAddr).Port)
}

func (h *household) invite(friend string) {
	invitation := h.do("laptop", "network", "invite", friend, "--listen", "127.0.0.1").out
	h.do(friend, "network", "join", strings.TrimSpace(invitation), "--dir", h.path(friend, "node"), "--offer", "1GB",
		"--listen", h.lastingAddress(), "--router", "off", "--no-service")
	h.startFriend(friend)
}

// handOver returns the end of the change by which a friend takes a seat.
func (h *household) handOver(friend string, end exit.Kind, text string) {
	h.await(friend+" to be offered a seat", func() bool {
		return strings.Contains(h.run("laptop", "vault", "change", "--follow-network", "--dry-run").out, "can be handed over: "+friend)
	})
	h.expect(end, text, "laptop", h.withKit("vault", "change", "--follow-network")...)
}

func (h *household) deleteBeforeFriendsCome() {
	h.deleteNow(h.backUp())
	h.invite("anna")
	h.handOver("anna", exit.Forbidden, "others can take seats only after")
}

// firstFriendTakesASeat also asks for the guardians whom a second seat needs.
func (h *household) firstFriendTakesASeat() {
	h.handOver("anna", exit.Done, "has the new addresses")
	h.awaitWhole()
	h.expect(exit.Forbidden, "cannot be skipped", "laptop", h.withKit("forget", "latest", "--now")...)
	for _, name := range []string{"Cleo", "Dora"} {
		h.do(name, "guardian", "init", "--key", h.path(name+".key"), "--name", name)
	}
	h.expect(exit.Forbidden, "pending", "laptop", h.appointment()...)
}

func (h *household) appointment() []string {
	return h.withKit("vault", "change", "--guardian", h.path("Cleo.key.pub"), "--guardian", h.path("Dora.key.pub"))
}

func (h *household) secondFriendTakesASeat() {
	h.do("laptop", h.appointment()...)
	h.invite("ben")
	h.handOver("ben", exit.Done, "has the new addresses")
	h.awaitWhole()
}

// awaitWhole runs the nodes' rounds until every shard is with a member.
func (h *household) awaitWhole() {
	h.await("the data to be whole", func() bool {
		for _, name := range []string{"catch up", "audit holders", "audit after events", "repair"} {
			_, _ = h.rounds.Call(h.t.Context(), name) // the status judges
		}
		r := h.run("laptop", "status", "--verbose")
		return strings.Contains(r.out, "shards are there") && strings.Contains(r.out, "all ") && !strings.Contains(r.String(), "moving")
	})
}

// compare holds that a machine lists exactly the backups that were not deleted, and restores each of them.
func (h *household) compare(machine string) {
	listed := 0
	for line := range strings.Lines(h.do(machine, "snapshots", "--json").out) {
		var snap struct {
			ID string `json:"short_id"`
		}
		if h.must(json.Unmarshal([]byte(line), &snap)); snap.ID != "" {
			listed++
		}
	}
	if listed != len(h.backups)+1 { // and that of setup
		h.t.Errorf("%s lists %d snapshots, and not %d", machine, listed, len(h.backups)+1)
	}
	for id, files := range h.backups {
		target := h.path(machine, id)
		h.do(machine, "restore", id+":"+h.path("shop"), "--target", target)
		if found, _ := os.ReadDir(target); len(found) != len(files) {
			h.t.Errorf("snapshot %s has %d files, and not %d", id, len(found), len(files))
		}
		for name, content := range files {
			if got, _ := os.ReadFile(filepath.Join(target, name)); string(got) != content {
				h.t.Errorf("%s of snapshot %s differs", name, id)
			}
		}
	}
}
