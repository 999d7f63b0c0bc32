//go:build slow

package claimsearch

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/root"
	"holdfast/internal/dev/effort"
)

var (
	firstSeed = flag.Uint64("seed", usualSeed, "the first seed")
	seeds     = flag.Uint64("seeds", 1, "how many seeds to play")
)

const (
	usualSeed     = 74 // three disks, of which one fills, and a friend whose space fills and whose disk is wiped
	faultsPerSeed = 3

	envDir   = "HOLDFAST_SEARCH_DIR"   // makes this process play one seed in that folder
	envAhead = "HOLDFAST_SEARCH_AHEAD" // makes this process the program, with a clock that is so far ahead
)

func TestMain(m *testing.M) {
	effort.Patient()
	debug.SetGCPercent(400)
	if ahead, err := time.ParseDuration(os.Getenv(envAhead)); err == nil {
		ctx, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM) //nolint:govet // the process ends with it
		a := cli.Stdio()
		a.Now = func() time.Time { return time.Now().Add(ahead) }
		os.Exit(root.Execute(ctx, os.Args[1:], a))
	}
	os.Exit(m.Run())
}

// TestClaims plays each seed in a process with its own mounts and its own loopback. So no mount outlives it, and
// no other test takes the port of a node that is switched off.
func TestClaims(t *testing.T) {
	if dir := os.Getenv(envDir); dir != "" {
		play(t, dir, draw(*firstSeed))
		return
	}
	if err := apart(t, "-test.run=^$").Run(); err != nil {
		t.Skipf("needs root, for namespaces and mounts: %v", err)
	}
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			player := apart(t, "-test.run=^TestClaims$", "-test.v", fmt.Sprint("-seed=", seed))
			player.Env = append(os.Environ(), envDir+"="+t.TempDir())
			story, err := player.CombinedOutput()
			t.Logf("%s\n%s", draw(seed), story)
			if err != nil {
				t.Fatalf("to play it again: -run TestClaims -seed %d: %v", seed, err)
			}
		})
	}
}

func itself(ctx context.Context, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, "/proc/self/exe", args...)
	c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return c
}

func apart(t *testing.T, args ...string) *exec.Cmd {
	c := itself(t.Context(), args...)
	c.SysProcAttr.Unshareflags = syscall.CLONE_NEWNS | syscall.CLONE_NEWNET
	return c
}

func raiseLoopback() error {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	request, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	request.SetUint16(unix.IFF_UP)
	return unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, request)
}

// story is what a seed decides beforehand. It also decides what each fault hits, but not keys or timing.
type story struct {
	seed           uint64
	disks, friends int
	copies         []copyKind
	episodes       []episode
	keepsFilms     bool // the owner buys a disk rather than delete other files, if a hint leaves the choice
}

type episode struct {
	fault
	ignored bool // the next fault comes before the owner reads a hint
}

func draw(seed uint64) story {
	r := rand.New(rand.NewPCG(seed, 0))
	friends := []int{0, 1, 0, 0, 2, 0, 0, 3, 0} // the layouts take turns, so that twenty seeds are spread over them
	s := story{seed: seed, disks: 1 + int(seed%4), friends: friends[seed%9], keepsFilms: r.IntN(2) == 0}
	for range pick(r, []int{0, 1, 1, 1, 2}) {
		s.copies = append(s.copies, pick(r, copyKinds()))
	}
	hasKeeper := seed%5 > 2
	if hasKeeper {
		s.copies = append([]copyKind{{"at-friend", newKeeperCopy}}, s.copies[min(1, len(s.copies)):]...)
	}
	for len(s.episodes) < faultsPerSeed {
		if f := pick(r, faults()); !f.needsCopy || len(s.copies) > 0 {
			s.episodes = append(s.episodes, episode{f, r.IntN(3) == 0 && len(s.episodes) < faultsPerSeed-1})
		}
	}
	if all := faultsOfKeeper(); hasKeeper { // they take turns too, so that twenty seeds have them all
		s.episodes[1].fault = all[int(seed/5*2+seed%5)%len(all)]
	}
	s.drawInterruption(r)
	return s
}

func (s story) String() string {
	var copies, episodes []string
	for _, c := range s.copies {
		copies = append(copies, c.name)
	}
	if f, has := s.rollback(); has {
		episodes = append(episodes, f.name, "hints")
	}
	for _, e := range s.episodes {
		if episodes = append(episodes, e.name); !e.ignored {
			episodes = append(episodes, "hints")
		}
	}
	if s.hasFire() {
		episodes = append(episodes, "second-loss")
	}
	return fmt.Sprintf("seed %d: disks %d, friends %d, copies %v: %s", s.seed, s.disks, s.friends, copies, strings.Join(episodes, ", "))
}

func play(t *testing.T, dir string, s story) {
	w := newWorld(t, dir, s)
	w.begin()
	if !w.survivesRollback() {
		return
	}
	for _, e := range s.episodes {
		w.logf("== %s", e.name)
		w.heard = nil
		e.strike(w)
		readable := w.examine()
		if !e.ignored && !w.followHints(readable) {
			return
		}
	}
	if w.rotUnseen() {
		w.burnTwice()
	}
}

func TestTwentySeedsDrawEveryKind(t *testing.T) {
	var all string
	for seed := range uint64(20) {
		all += draw(seed+1).String() + "\n"
	}
	t.Log(all)
	names := []string{"second-loss"}
	for _, f := range slices.Concat(faults(), faultsOfKeeper(), rollbacks()) {
		names = append(names, f.name)
	}
	for _, c := range copyKinds() {
		names = append(names, c.name)
	}
	for _, name := range names {
		if !strings.Contains(all, name) {
			t.Errorf("no seed draws %s", name)
		}
	}
}

func pick[T any](r *rand.Rand, from []T) T { return from[r.IntN(len(from))] }

// those returns the elements that pass a test.
func those[T any](all []T, pass func(T) bool) (some []T) {
	for _, v := range all {
		if pass(v) {
			some = append(some, v)
		}
	}
	return some
}
