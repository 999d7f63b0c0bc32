//go:build slow

package years

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/internal/bg"
	"holdfast/internal/dev/race"
	"holdfast/node/nodeconfig"
	"holdfast/testnet"
	"holdfast/vault/local"
)

// world is a closed network, one shop with its vault, the people around them, and their clock.
type world struct {
	story
	model
	people
	t      *testing.T
	ctx    context.Context //nolint:containedctx // every command of the run gets it
	rounds *bg.Rounds
	random *rand.Rand
	dir    string
	nodes  fleet
	net    *testnet.Network // the same nodes; nil if the people have made the network themselves
	routes *httptest.Server
	day    int
	ahead  atomic.Int64 // of the system's clock

	firstSeen map[int]time.Duration // the hour of the checks, on days on which an event began

	shop      string            // the folder of the shop's machine
	kit       string            // empty while it is lost
	vault     string            // its ID
	guardians map[string]string // the key file of each; empty while it is lost
	down      map[string]int    // until which day a node's operator cannot start it
	gateway   *gateway          // nil while none runs
	pair      *pair             // nil while the gateway's place is the shop's machine
	signer    string            // the ID of the access key for requests; empty for that of the shop
	typed     [][]string        // the arguments of the commands that have run
	made      int               // counts the names that fresh has given out
}

// fleet is what the shop and the checks know of a network's nodes.
type fleet interface {
	Names() []string
	Bootstrap() []string // in the order of the names
	NodeDir(name string) string
	Written() int64

	// admit makes an empty machine a participant.
	admit(machine string)
}

type testNodes struct{ *testnet.Network }

func (n testNodes) admit(machine string) {
	home := filepath.Join(machine, "home")
	check(os.CopyFS(home, os.DirFS(n.Home("node-1"))), os.Chmod(home, 0o700))
}

// firstDay is a Sunday. It lies in the past, so that no date of the run is refused as being ahead.
func firstDay() time.Time { return time.Date(2021, 1, 3, 0, 0, 0, 0, time.Local) }

const (
	nodes   = 4
	forever = 1 << 30 // a day
	day     = 24 * time.Hour

	fakeCrontab = `#!/bin/sh
if [ "$1" = -l ]; then cat "$HOLDFAST_HOME/table" 2>/dev/null; exit 0; fi
cat >"$HOLDFAST_HOME/table.new" && mv "$HOLDFAST_HOME/table.new" "$HOLDFAST_HOME/table"
`
)

// newWorld returns a world without nodes.
func newWorld(t *testing.T, s story) *world {
	race.Skip(t, race.Sequential)
	if runtime.GOOS != "linux" {
		t.Skip("its crontab is a shell script")
	}
	w := &world{story: s, t: t, rounds: &bg.Rounds{}, dir: t.TempDir(), guardians: map[string]string{}, down: map[string]int{}}
	w.ctx, w.random = bg.WithRounds(t.Context(), w.rounds), rand.New(rand.NewPCG(s.seed, 1))
	w.model, w.people, w.firstSeen = newModel(), newPeople(), map[int]time.Duration{}
	w.write(w.path("bin/crontab"), fakeCrontab)
	w.write(w.path("bin/systemctl"), "#!/bin/sh\n[ \"$3\" = cron.target ]\n")
	for name, value := range map[string]string{
		"PATH": w.path("bin") + ":" + os.Getenv("PATH"), "HOME": w.path("user"), "PWD": w.dir, cli.EnvHome: "", cli.EnvCache: "",
		"GOGC": "400", "GOMEMLIMIT": "off", // otherwise one command would set them for all
	} {
		t.Setenv(name, value)
	}
	t.Chdir(w.dir)
	w.routes = httptest.NewServer(http.HandlerFunc(w.receive))
	t.Cleanup(w.routes.Close)
	w.setClock(0)
	return w
}

func (w *world) startTestnet() {
	w.net = must(testnet.InProcess(w.ctx, testnet.Config{
		Dir: w.path("net"), Nodes: nodes, Capacity: 1 << 30, Closed: true, Log: nodeLog(w), Clock: func(string) func() time.Time { return w.now },
		Node: func(_ string, c *nodeconfig.Config) { c.Notify.Webhook = w.routes.URL + "/" + operator },
	}))
	w.nodes = testNodes{w.net}
	w.t.Cleanup(func() { w.stopGateway(); check(w.net.Down(context.Background())) })
	for _, name := range w.net.Names() {
		w.ends["certificate "+name] = 365
	}
}

func (w *world) now() time.Time { return time.Now().Add(time.Duration(w.ahead.Load())) }

// setClock moves all clocks on to a time of the present day. They never go back.
func (w *world) setClock(hour time.Duration) {
	if to := firstDay().AddDate(0, 0, w.day).Add(hour); w.ahead.Load() == 0 || to.After(w.now()) {
		w.ahead.Store(int64(time.Until(to)))
		if w.gateway != nil { // it would have looked and committed meanwhile
			w.call([]string{"follow the charter", "look for sudden losses", "commit the buckets", "check the gateway"})
		}
	}
}

func (w *world) path(name ...string) string { return filepath.Join(w.dir, filepath.Join(name...)) }

// fresh returns a path that has not been used.
func (w *world) fresh(name string) string {
	w.made++
	return w.path(fmt.Sprint(name, "-", w.made))
}

func (w *world) write(path, content string) {
	check(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o700), os.Chtimes(path, w.now(), w.now()))
}

// result is what a person sees of a command.
type result struct {
	code      int
	out, said string
	reported  clitest.Reported
}

func (r result) String() string {
	return fmt.Sprintf("exit code %d: %s", r.code, strings.Join(strings.Fields(r.out+r.said), " "))
}

func (w *world) app(machine string) *cli.App {
	check(os.Setenv(cli.EnvHome, filepath.Join(machine, "home")), os.Setenv(cli.EnvCache, filepath.Join(machine, "cache")), os.Chdir(w.dir))
	return &cli.App{In: strings.NewReader(""), Now: w.now, Wait: cli.Span(time.Minute)}
}

// run runs a command on a machine. One that outlasts commandLimit is interrupted.
func (w *world) run(machine string, args ...string) result {
	const commandLimit = 3 * time.Minute
	ctx, cancel := context.WithTimeout(w.ctx, commandLimit)
	defer cancel()
	var out, said bytes.Buffer
	defer w.app(w.writer()) // a running gateway reads its folders from the environment too
	w.typed = append(w.typed, args)
	a, cost := w.app(machine), w.measure()
	a.Out, a.Err = clitest.Locked(&out), clitest.Locked(&said)
	code := root.Execute(ctx, args, a)
	r := result{code, out.String(), said.String(), clitest.ReportedBy(a)}
	w.trace("%s$ %s [%s]: %.1500s", filepath.Base(machine), strings.Join(args, " "), cost(), r)
	return r
}

// do runs a command that has to succeed.
func (w *world) do(machine string, args ...string) result {
	r := w.run(machine, args...)
	if r.code != 0 {
		panic(fmt.Errorf("holdfast %s: %s", strings.Join(args, " "), r))
	}
	return r
}

// newMachine returns an empty machine that has joined the network.
func (w *world) newMachine(name string) string {
	machine := w.fresh(name)
	w.nodes.admit(machine)
	return machine
}

// setUp runs setup on the shop's machine. The job runs on workdays only, so that the time between them is one step,
// and a drill in four weeks is enough.
func (w *world) setUp(flags ...string) result {
	defer w.run(w.shop, "drill", "install", "--every", "28d", "--scheduler", "cron")
	schedule := cmp.Or(w.schedule, "sun 03:30")
	if w.unread {
		schedule = "monthly 1 03:30"
	}
	return w.do(w.shop, append([]string{
		"setup", w.path("shop"), "--yes", "--json", "--scheduler", "cron", "--schedule", schedule, "--webhook", w.routes.URL + "/" + owner,
	}, flags...)...)
}

// begin makes the vault, and its first data.
func (w *world) begin() {
	w.shop, w.kit = w.newMachine("shop"), w.fresh("kit")
	flags := []string{"--kit", w.kit, "--no-guardians"}
	if w.guarded {
		flags = append(flags[:2], w.appoint()...)
	}
	flags = append(flags, "--absent-after", "0") // the stories are about what the owner has to do when machines go
	if *noLongPast {
		flags = append(flags, "--long-past=false")
	}
	w.fillFolder()
	w.vault = find(`"vault":"(baf\w+)"`, w.setUp(flags...).out)
	w.noteBackup()
	w.confirmGuardians()
	w.startGateway()
	w.awaitLoops("keep the buckets' past") // its first round would hold the buckets while they are half filled
	w.fillBuckets()
	w.beginMonth()
	w.inbox.take() // test messages, and the news of the new vault
}

// runTimers runs the commands of the shop's timers that begin with a verb, and returns the last result.
func (w *world) runTimers(verb string) (last result) {
	for _, script := range must(filepath.Glob(filepath.Join(w.shop, "home", "*.sh"))) {
		line := find(`(?m)^exec \S+ (.*) -qq$`, string(must(os.ReadFile(script))))
		if line = regexp.MustCompile(`'|--wait-for-network[= ]\S+`).ReplaceAllString(line, ""); strings.HasPrefix(line, verb) {
			last = w.run(w.shop, strings.Fields(line)...)
		}
	}
	return last
}

// commit lets two hours pass, in which the gateway commits its writes.
func (w *world) commit() {
	w.call([]string{"look for sudden losses"})
	w.ahead.Add(int64(2 * time.Hour))
	w.written[w.day] += 0 // the day has commits, even without writes
	w.call([]string{"look for sudden losses", "commit the buckets", "check the gateway", "send the gateway's alarms"})
}

// call runs one round of each loop that has one of the names.
func (w *world) call(names []string) {
	ctx, cancel := context.WithTimeout(w.ctx, 3*time.Minute)
	defer cancel()
	for _, name := range names {
		cost := w.measure()
		called, err := w.callOnceStarted(ctx, name)
		if called == 0 && w.day == 0 {
			w.fail(harness, "no loop has the name %q", name)
		}
		if c := cost(); err != nil || called == 0 || c.isNotable() {
			w.trace("round %q of %d loops [%s]: %v", name, called, c, err)
		}
	}
}

// callOnceStarted waits for a loop of that name on the first day. A node answers before all its loops have started.
func (w *world) callOnceStarted(ctx context.Context, name string) (called int, err error) {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		if called, err = w.rounds.Call(ctx, name); called > 0 || w.day > 0 {
			return called, err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return 0, ctx.Err()
		}
	}
}

func gatewayRounds() []string {
	return []string{
		"apply lifecycle rules", "collect IPFS blocks", "keep the buckets' past", "look for locks without holds",
	}
}

func nodeRounds() []string {
	return []string{
		"watch volume", "reload policy files", "publish a departure", "exchange the list of participants", "note the operators of charters",
		"catch up", "learn of revocations", "announce vaults", "cover logs", "hand logs over", "reconcile shard records with the disk",
		"audit holders", "probe suspect holders", "audit after events", "repair", "follow releases", "remove moved shards",
		"remove provisional shards", "tidy up", "follow the drain", "drain in part", "watch clock", "raise alarms", "send alerts",
	}
}

// running returns the nodes that run.
func (w *world) running() []string {
	return slices.DeleteFunc(w.nodes.Names(), func(name string) bool { _, down := w.down[name]; return down })
}

func (w *world) anyNode() string { return pick(w.random, w.running()) }

func (w *world) stopNode(name string, until int) {
	must(w.net.Break(w.ctx, testnet.Kill, name))
	w.down[name] = until
}

func (w *world) startNode(name string) {
	delete(w.down, name)
	must(w.net.Heal(w.ctx, name))
}

func pick[T any](r *rand.Rand, from []T) T { return from[r.IntN(len(from))] }

// find returns what the first group of a pattern matches.
func find(pattern, text string) string {
	m := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if m == nil {
		panic(fmt.Errorf("no %s in: %s", pattern, text))
	}
	return m[1]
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

func homeOf(machine string) local.Home { return local.Home{Dir: filepath.Join(machine, "home")} }
