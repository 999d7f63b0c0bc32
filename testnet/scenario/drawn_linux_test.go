//go:build slow

package scenario

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/dev/effort"
	"holdfast/internal/fan"
	"holdfast/node/nodeconfig"
	"holdfast/p2p"
	"holdfast/testnet/street"
)

var (
	networks = flag.Int("networks", 4, "how many networks TestDrawnNetworks draws")
	earlier  = flag.String("earlier", "", "a program of an earlier release, for the tests of upgrades and for every other node of TestDrawnNetworks")
)

// foundAgain is the time within which every machine must reach every node.
const foundAgain = 5 * time.Minute

// change is what happens to a node of a drawn network.
type change string

const (
	reboots   change = "restarts"
	moves     change = "moves"
	flips     change = "opens or closes its port"
	relocates change = "is switched off, and comes back elsewhere"
)

// plan is a small network. Its first node is open, and every machine shares an address family with that one.
type plan struct {
	nodes   []plot
	clients [4]p2p.Families // of the owner, two guardians, and the machine that recovers
	who     int
	change  change
}

type plot struct {
	families p2p.Families
	open     bool
	nat      bool // it is behind a router, and not only a firewall
	earlier  bool
}

func drawPlan(r *rand.Rand) (p plan) {
	both := p2p.IPv4 | p2p.IPv6
	first := []p2p.Families{both, both, both, p2p.IPv4, p2p.IPv6}[r.IntN(5)]
	changes := []change{reboots, moves, moves, flips}
	if *earlier != "" { // it knows nothing of families, and needs an hour to see a port close
		first, changes = p2p.IPv4, changes[:1]
	}
	families := func() p2p.Families {
		if f := p2p.Families(1 + r.IntN(3)); f&first != 0 {
			return f
		}
		return first
	}
	p.nodes = []plot{{families: first, open: true}}
	for range 3 {
		n := plot{families: families(), open: r.IntN(2) == 0}
		n.nat = !n.open && n.families == p2p.IPv4 && r.IntN(2) == 0
		p.nodes = append(p.nodes, n)
	}
	for i := range p.clients {
		p.clients[i] = families()
	}
	for i := r.IntN(2); i < len(p.nodes) && *earlier != ""; i += 2 {
		p.nodes[i].earlier = true
	}
	p.who, p.change = r.IntN(2)*r.IntN(len(p.nodes)), changes[r.IntN(len(changes))]
	if p.change == flips && (p.nodes[p.who].nat || p.who == 0 && !p.hasSecondEntrance()) {
		p.change = moves
	}
	return p
}

// hasSecondEntrance reports whether all machines can dial another node than the first.
func (p plan) hasSecondEntrance() bool {
	first := p.nodes[0].families
	return slices.ContainsFunc(p.nodes[1:], func(n plot) bool { return n.open && n.families&first == first })
}

// TestDrawnNetworks draws who is open, relayed, IPv4 or IPv6, and who moves or restarts. Its nodes have production timers.
func TestDrawnNetworks(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	seed := newSeed(t)
	for i := range uint64(*networks) {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			drawPlan(rand.New(rand.NewPCG(seed, i))).run(t)
		})
	}
}

// The only open node comes back at another address. Its line, pasted once on each machine, mends everything.
func TestOnlyOpenNodeMoves(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	closed := plot{families: p2p.IPv4, nat: true}
	plan{
		nodes:   []plot{{families: p2p.IPv4 | p2p.IPv6, open: true}, closed, closed, {families: p2p.IPv6}},
		clients: [4]p2p.Families{p2p.IPv4, p2p.IPv4, p2p.IPv6, p2p.IPv4}, change: relocates,
	}.run(t)
}

// drawn is a plan that runs.
type drawn struct {
	plan
	t         *testing.T
	shops     []*till
	running   []*exec.Cmd
	owner     *till
	guardians []*till
	empty     *till
	line      []string // the flag with the line of a first node that has moved
}

func (p plan) run(t *testing.T) {
	t.Logf("%+v", p)
	d := p.build(t)
	d.join()
	d.awaitReach("after the start")
	d.awaitRelays()
	for _, g := range d.guardians {
		d.inviteGuardian(g)
	}
	must(t, os.WriteFile(filepath.Join(d.owner.dir, "orders"), []byte("two loaves"), 0o600))
	d.until(d.owner, "on 4 operators", "vault create shop --guardian Anna --guardian Ben --threshold 2 --kit kit.txt --yes")
	d.until(d.owner, "", "backup orders")
	for _, g := range d.guardians {
		d.until(g, "", "guardian requests")
	}
	d.apply()
	d.awaitReach("after the change")
	d.until(d.owner, "", "backup orders")
	d.recoverWithGuardians()
}

func (p plan) build(t *testing.T) *drawn {
	d, s := &drawn{plan: p, t: t, running: make([]*exec.Cmd, len(p.nodes))}, newStreet(t)
	public := func(f p2p.Families) *street.Host { return s.PublicWith(f&p2p.IPv4 != 0, f&p2p.IPv6 != 0) }
	for i, n := range p.nodes {
		var host *street.Host
		if n.nat {
			host = s.Behind(street.RandomPorts)
		} else {
			host = public(n.families)
			host.Firewall(nodeconfig.DefaultPort, !n.open)
		}
		d.shops = append(d.shops, newTill(t, fmt.Sprint("shop", i), host))
	}
	d.owner, d.empty = newTill(t, "owner", public(p.clients[0])), newTill(t, "empty", public(p.clients[3]))
	d.guardians = []*till{newTill(t, "Anna", public(p.clients[1])), newTill(t, "Ben", public(p.clients[2]))}
	return d
}

// until repeats a command until it succeeds with some output, and returns the output's last group.
func (d *drawn) until(m *till, pattern, command string, more ...string) string {
	d.t.Helper()
	want := regexp.MustCompile(pattern)
	done := func(a answer) bool {
		return want.MatchString(a.out) && (a.code == 0 || a.code == waitsForOthers && pattern != "")
	}
	a := m.runUntil(done, append(strings.Fields(command), more...)...)
	if !done(a) {
		d.t.Fatalf("%v\n%s", a, d.logs())
	}
	groups := want.FindStringSubmatch(a.out)
	return groups[len(groups)-1]
}

func (d *drawn) join() {
	const offer = " --offer 500MB --router off --no-service"
	d.until(d.shops[0], "node hostname NAME", "network create test-street --name shop0"+offer)
	d.start(0)
	for i, m := range d.shops[1:] {
		d.until(m, "", "network join"+offer, d.until(d.shops[0], invitationLine, "network invite "+m.name))
		d.start(i + 1)
	}
	d.until(d.owner, "", "network join", d.until(d.shops[0], invitationLine, "network invite owner --merchant"))
}

func (d *drawn) start(i int) {
	m, binary := d.shops[i], program
	if d.nodes[i].earlier {
		binary = *earlier
	}
	log, err := os.OpenFile(filepath.Join(m.dir, "node.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	must(d.t, err)
	defer log.Close()
	c := m.command(d.t.Context(), binary, "node", "run", "--exit-with-stdin")
	_, err = c.StdinPipe()
	c.Stderr, d.running[i] = log, c
	must(d.t, cmp.Or(err, m.host.Start(c)))
	d.t.Cleanup(func() { _ = c.Wait() })
}

func (d *drawn) stop(i int) {
	must(d.t, d.running[i].Process.Kill())
	_ = d.running[i].Wait()
}

func (d *drawn) logs() (all string) {
	for _, m := range d.shops {
		log, _ := os.ReadFile(filepath.Join(m.dir, "node.log"))
		all += fmt.Sprintf("%v\n%s\n", m.run("node", "status"), log[max(len(log)-3000, 0):])
	}
	return all
}

// awaitReach checks the first rule: every machine reaches every node.
func (d *drawn) awaitReach(when string) {
	d.t.Helper()
	began, want := time.Now(), fmt.Sprintf("all %d operators can be reached", len(d.shops))
	for _, a := range fan.Map(append(slices.Clone(d.shops), d.owner), 1, func(m *till) answer {
		a := m.run("network", "status")
		for ; !strings.Contains(a.text(), want) && time.Since(began) < foundAgain; a = m.run("network", "status") {
			bg.Sleep(d.t.Context(), 3*breath)
		}
		return a
	}) {
		if !strings.Contains(a.text(), want) {
			d.t.Fatalf("%v %s: %v\n%s", foundAgain, when, a, d.logs())
		}
	}
	d.t.Logf("%s, all machines reach all nodes within %v", when, time.Since(began).Round(time.Second))
}

// awaitRelays waits until each closed node has a relay. Until then it offers no space, and a new vault leaves it out.
func (d *drawn) awaitRelays() {
	d.t.Helper()
	for i, n := range d.nodes {
		if !n.open {
			d.until(d.shops[i], "other nodes connect through", "node status")
		}
	}
}

func (d *drawn) inviteGuardian(g *till) {
	line := d.until(d.owner, invitationLine, "guardian invite "+g.name)
	words := d.until(g, `(?m)^((?:[a-z]+ ){9}[a-z]+)$`, "guardian accept", line)
	d.until(d.owner, "", "guardian verify "+g.name+" --words", words)
}

func (d *drawn) apply() {
	m := d.shops[d.who]
	switch d.change {
	case reboots:
		d.stop(d.who)
		d.start(d.who)
	case flips:
		m.host.Firewall(nodeconfig.DefaultPort, d.nodes[d.who].open)
	case moves:
		m.host.Move()
	case relocates:
		d.until(m, "only node with an open port", "node status")
		d.until(d.owner, "only shop0 has an open port", "network status")
		d.stop(d.who)
		m.host.Move()
		d.start(d.who)
	}
	if d.who > 0 || d.hasSecondEntrance() || d.change == reboots {
		return
	}
	moved := fmt.Sprintf(`(?s)(hfinv1\w+)\n.*(?:%s|::%d)/tcp`, m.host.Outside, m.host.Outside.As4()[3])
	d.line = []string{"--bootstrap", d.until(m, moved, "node address")}
	for _, other := range slices.Concat(d.shops[1:], d.guardians, []*till{d.owner}) {
		d.until(other, "found shop0", "network mend", d.line[1])
	}
}

func (d *drawn) recoverWithGuardians() {
	args := d.line
	for _, g := range d.guardians {
		args = append(args, "--guardian", d.until(g, invitationLine, "guardian assist"))
	}
	for _, g := range d.guardians {
		d.until(g, "sent: ", "guardian assist --words", d.until(d.empty, g.name+` by telephone: (.*)\n`, "recover", args...))
	}
	d.until(d.empty, "", "recover --target back", args...)
	d.wantOrders("back")
	must(d.t, copyFile(filepath.Join(d.owner.dir, "kit.txt"), filepath.Join(d.empty.dir, "kit.txt"), 0o600))
	must(d.t, cmp.Or(os.RemoveAll(d.empty.home()), os.Mkdir(d.empty.home(), 0o700)))
	d.until(d.empty, "", "recover --phrase-file kit.txt --target again", d.line...)
	d.wantOrders("again")
}

func (d *drawn) wantOrders(target string) {
	found, _ := filepath.Glob(filepath.Join(d.empty.dir, target, "*", d.owner.dir, "orders"))
	if len(found) != 1 {
		d.t.Fatalf("%s has %v", target, found)
	}
	if got, err := os.ReadFile(found[0]); string(got) != "two loaves" {
		d.t.Errorf("%s has %q: %v", target, got, err)
	}
}
