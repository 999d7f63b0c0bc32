//go:build slow

package scenario

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/leaktest"
	"holdfast/internal/dev/race"
	"holdfast/internal/dev/shipped"
	"holdfast/testnet"
)

// The flags of longer runs: go test -tags slow ./testnet/scenario -long, or one figure alone.
var (
	long  = flag.Bool("long", false, "everything at full size: repairs among 8 nodes, 200 killed clients, a file of 5 GiB, a soak of 10 minutes, nodes held and networks split for a minute")
	kills = flag.Int("kills", 0, "how often TestClientKilled kills its client; 0: 4, with -tags slow 8, with -long 200")
	seed  = flag.Uint64("seed", 0, "of what is random; 0: 1, or with -long another one each time")
)

// program is the shipped program, built once.
var program string

func TestMain(m *testing.M) {
	effort.Patient()
	if race.Enabled {
		return // the work is done by other processes, which are built without the race detector
	}
	flag.Parse()
	if *long {
		os.Setenv("HOLDFAST_TESTS", "all")
	} else {
		effort.Crowd()
		effort.InMemory()
	}
	os.Exit(shipped.With(func(path string) int { program = path; return leaktest.Run(m) }))
}

// newSeed is the same in every short run, and another one each time with -long. It is logged, so that
// a run can be repeated with -seed.
func newSeed(t *testing.T) uint64 {
	t.Helper()
	s := *seed
	switch {
	case s != 0:
	case *long:
		s = rand.Uint64()
	default:
		s = 1
	}
	t.Logf("-seed %d", s)
	return s
}

// newWorld makes a world that lives as long as the test. Tests with real processes
// are left out of a short run.
func newWorld(t *testing.T, c Config) *World {
	t.Helper()
	if testing.Short() {
		t.Skip("starts processes")
	}
	if c.Dir == "" {
		c.Dir = t.TempDir()
	}
	c.Network.Program = cmp.Or(c.Network.Program, program)
	c.Network.Attached = true
	w, err := NewWorld(t.Context(), c)
	apart(t, err)
	must(t, err)
	t.Cleanup(func() { must(t, w.Close()) })
	return w
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wait waits for a condition.
func wait(t testing.TB, what string, ok func() bool) {
	t.Helper()
	p, tick := newPatience(), time.NewTicker(50*time.Millisecond)
	defer tick.Stop()
	for !ok() {
		if !p.lasts() {
			t.Fatalf("%s: not after %v", what, stall)
		}
		<-tick.C
	}
}

// complete backs up the tree until nothing is missing: where a machine is too busy for
// an answer in time, repair or the same command completes it.
func (w *World) complete(t testing.TB) Report {
	t.Helper()
	for p := newPatience(); ; {
		r, err := w.Backup(context.Background(), nil)
		must(t, err)
		switch {
		case r.Code == 0 && r.Complete:
			return r
		case !r.Was(0, 4, 20) || !p.lasts(int64(r.Durability.MinShards), int64(r.Acked)):
			t.Fatalf("a complete backup: %v", r)
		}
		t.Logf("once more: %v", r)
		w.Machine.awaitRepair(t, r)
	}
}

// awaitRepair gives the members time to complete a backup whose margin is safe. The same command would not.
func (m Machine) awaitRepair(t testing.TB, backup Report) {
	t.Helper()
	if backup.Code == 0 && backup.Durability.Missing > 0 {
		_, err := m.Run(context.Background(), "repair", "--timeout", "30s")
		must(t, err)
	}
}

// breakNode harms a node.
func breakNode(t testing.TB, n *testnet.Network, how testnet.Harm, name string) {
	t.Helper()
	_, err := n.Break(context.Background(), how, name)
	must(t, err)
}

func heal(t testing.TB, n *testnet.Network, name string) {
	t.Helper()
	_, err := n.Heal(context.Background(), name)
	must(t, err)
}

// wantCode checks how a run has ended.
func wantCode(t testing.TB, r Report, err error, code int) {
	t.Helper()
	must(t, err)
	if r.Code != code {
		t.Fatalf("%v; want exit %d", r, code)
	}
}

// apart skips a test for which this system, or this user, makes no network namespaces.
func apart(t testing.TB, err error) {
	t.Helper()
	if !errors.Is(err, testnet.ErrNamespace) {
		return
	}
	t.Skip(err)
}
