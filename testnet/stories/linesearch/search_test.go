//go:build slow

package linesearch

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/testnet/stories/streettest"
)

var (
	firstSeed = flag.Uint64("seed", 0, "the first seed; without it, the usual seeds are played")
	seeds     = flag.Uint64("seeds", 1, "how many seeds to play")
	without   = flag.String("without", "", "operations to leave out, such as check,drain; others may need them")
	keepLogs  = flag.String("logs", "", "a folder that gets the nodes' logs")
)

// envPlays makes this process play its story itself.
const envPlays = "HOLDFAST_SEARCH_PLAYS"

func TestMain(m *testing.M) {
	effort.InMemory()
	debug.SetGCPercent(300)
	os.Exit(m.Run())
}

// chosenSeeds are by default two cheap ones. The first has three shops and an outage, and the second a full segment and a node that hangs.
func chosenSeeds() (all []uint64) {
	if *firstSeed == 0 {
		return []uint64{6, 7}
	}
	for i := range *seeds {
		all = append(all, *firstSeed+i)
	}
	return all
}

func TestLines(t *testing.T) {
	if os.Getenv(envPlays) != "" {
		streettest.Play(t, *firstSeed, func(s *streettest.Street) { play(s, draw(*firstSeed)) })
		return
	}
	var all []ratio
	for _, seed := range chosenSeeds() {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Log(draw(seed))
			told := playApart(t, "-test.run=^TestLines$", fmt.Sprint("-seed=", seed))
			all = append(all, ratiosIn(told)...)
		})
	}
	t.Log(table(all))
}

// playApart runs a story in its own process, and returns what that has printed.
func playApart(t *testing.T, args ...string) string {
	player := exec.CommandContext(t.Context(), os.Args[0], append(args, "-test.v", "-without="+*without, "-logs="+*keepLogs)...)
	player.Env = append(os.Environ(), envPlays+"=1")
	told, err := player.CombinedOutput()
	t.Logf("%s", told)
	if ended := player.ProcessState; ended != nil {
		t.Logf("it took %v of CPU", ended.UserTime()+ended.SystemTime())
	}
	if err != nil {
		t.Errorf("to play it again: %s: %v", strings.Join(args, " "), err)
	}
	return string(told)
}

func play(s *streettest.Street, drawn story) {
	w := newWorld(s, drawn)
	defer w.close()
	for _, op := range operations() {
		if !slices.Contains(strings.Split(*without, ","), op.name) {
			w.perform(op)
		}
	}
	w.auditAll()
}

// ratio compares an operation's time or bytes with the least that is possible.
type ratio struct {
	name  string
	value float64
}

const ratioMark = "ratio of "

func (r ratio) String() string { return fmt.Sprintf("%s%s %.2f", ratioMark, r.name, r.value) }

func ratiosIn(told string) (all []ratio) {
	for _, rest := range strings.Split(told, ratioMark)[1:] {
		var r ratio
		if _, err := fmt.Sscan(rest, &r.name, &r.value); err == nil {
			all = append(all, r)
		}
	}
	return all
}

func table(all []ratio) string {
	var names []string
	values := map[string][]float64{}
	for _, r := range all {
		if values[r.name] == nil {
			names = append(names, r.name)
		}
		values[r.name] = append(values[r.name], r.value)
	}
	text := fmt.Sprintf("\n%-22s %5s %7s %7s", "", "runs", "median", "worst")
	for _, name := range names {
		v := slices.Sorted(slices.Values(values[name]))
		text += fmt.Sprintf("\n%-22s %5d %7.2f %7.2f", name, len(v), (v[(len(v)-1)/2]+v[len(v)/2])/2, v[len(v)-1])
	}
	return text
}
