//go:build slow

package crowd

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/shipped"
	"holdfast/node"
	"holdfast/testnet"
)

var (
	program  = flag.String("crowd-program", "", "the holdfast program that the nodes run; by default it is built")
	patience = flag.Duration("crowd-patience", 30*time.Minute, "how long a benchmark waits for one condition")
)

func TestMain(m *testing.M) {
	flag.Parse()
	effort.Patient()
	check(os.Unsetenv("GOGC"), os.Unsetenv("GOMEMLIMIT")) // the nodes choose their own
	if *program != "" || flag.Lookup("test.bench").Value.String() == "" {
		os.Exit(m.Run())
	}
	os.Exit(shipped.With(func(path string) int { *program = path; return m.Run() }))
}

// askEvery is how often the nodes are asked for their status, as a monitor would.
const askEvery = 15 * time.Second

// until waits for a condition, which returns what is still missing.
func until(b *testing.B, what string, missing func() error) {
	b.Helper()
	tick := time.NewTicker(askEvery)
	defer tick.Stop()
	for began := time.Now(); ; <-tick.C {
		err := missing()
		if err == nil {
			return
		}
		progress("%s: %v", what, err)
		if time.Since(began) > *patience {
			b.Fatalf("%s: not within %v: %v", what, *patience, err)
		}
	}
}

// retry is for steps of the set-up, in which a busy machine can make a node miss its time.
func retry(f func() error) (err error) {
	for range 10 {
		if err = f(); err == nil {
			break
		}
		progress("the set-up tries again: %v", err)
	}
	return err
}

// progress prints with -v. A benchmark's own log appears only at its end.
func progress(format string, args ...any) {
	if testing.Verbose() {
		fmt.Fprintf(os.Stderr, "%s %.600s\n", time.Now().Format(time.TimeOnly), fmt.Sprintf(format, args...))
	}
}

// usage is what the running nodes of a network have used so far.
type usage struct {
	cpu  time.Duration // the mean
	peak int64         // the largest resident size that any has had, in bytes
}

func usageOf(n *testnet.Network, names []string) (u usage) {
	for _, name := range names {
		proc := "/proc/" + strconv.Itoa(node.PID(n.NodeDir(name)))
		stat := must(os.ReadFile(proc + "/stat"))
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		ticks := must(strconv.Atoi(fields[11])) + must(strconv.Atoi(fields[12])) // in user and kernel mode
		u.cpu += time.Duration(ticks) * 10 * time.Millisecond / time.Duration(len(names))
		_, rest, _ := strings.Cut(string(must(os.ReadFile(proc+"/status"))), "VmHWM:")
		u.peak = max(u.peak, must(strconv.ParseInt(strings.Fields(rest)[0], 10, 64))<<10)
	}
	return u
}

const logName = "node.log"

var complaint = regexp.MustCompile(`(?m)^.*\b(WARN|ERROR)\b.*$`)

// complaints returns the warnings and errors in a node's log.
func complaints(n *testnet.Network, name string) []string {
	return complaint.FindAllString(string(must(os.ReadFile(filepath.Join(n.NodeDir(name), logName)))), -1)
}

// whole returns an error until the nodes have n shards for each segment, and no member among them misses one.
// A count of shards from before the loss would also hold those of interrupted backups, which are not repaired.
func whole(b *testing.B, net *testnet.Network, names []string, n int) error {
	var shards, segments, lacking int64
	for _, name := range names {
		s, err := node.Ask(b.Context(), net.NodeDir(name))
		if err != nil || s.Reason != "" {
			return fmt.Errorf("%s: %s", name, cmp.Or(s.Reason, fmt.Sprint(err)))
		}
		var all, below int64
		for _, v := range s.Vaults {
			if v.Custody != nil {
				all, below = all+v.Custody.Segments, below+v.Custody.Below
			}
		}
		shards, segments, lacking = shards+s.Shards, max(segments, all), max(lacking, below)
	}
	if want := segments * int64(n); shards < want || lacking > 0 {
		return fmt.Errorf("the nodes have %d of %d shards, and a member finds %d segments that lack one", shards, want, lacking)
	}
	return nil
}

func stopWith(b *testing.B, n *testnet.Network) {
	b.Cleanup(func() { check(n.Down(context.Background())) })
}

// writeNoise writes a file of random bytes.
func writeNoise(path string, size int) {
	p := make([]byte, size)
	rand.Read(p)
	check(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, p, 0o600))
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func run(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, out)
	}
	return nil
}

func check(errs ...error) {
	if err := errors.Join(errs...); err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
