//go:build slow

package years

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/node"
	"holdfast/node/nodeconfig"
)

// This file holds the five years in which every first machine of a network is replaced.

// The checks of these years, besides exact and advice.
const (
	margins  = "both numbers are true"
	outlives = "the vault outlives its first machines"
	cheap    = "a replacement takes few steps"
)

// layout is a kind of network.
type layout struct {
	first     []string // the servers, which are named like their operators
	newcomers []string // who would join if asked; an administrator keeps his operators
	appoints  bool     // guardians
	savesKeys bool
	fates     []fate // one for each first server
}

func fiveShops() layout {
	return layout{
		first: []string{"bakery", "books", "cafe", "florist", "grocer"}, newcomers: []string{"toys", "tailor", "cobbler", "butcher", "barber", "optician"},
		appoints: true, fates: []fate{moves, moves, dies, retires, dies},
	}
}

func oneAdministrator() layout {
	return layout{first: []string{"s1", "s2", "s3", "s4"}, savesKeys: true, fates: []fate{moves, dies, retires, retires}}
}

// fate is what becomes of a machine.
type fate string

const (
	moves      fate = "moves"
	dies       fate = "dies"
	retires    fate = "retires"
	fillsUp    fate = "fills-up"
	officeDies fate = "office-dies" // the owner's machine, which makes the backups and runs the gateway

	// stranded is not drawn. The manual says that a change of the rules strands the backups before it, which the owner then deletes.
	stranded fate = "stranded"
)

// replacement is one fate of a story, and what it has cost the people.
type replacement struct {
	fate
	start, end int
	victim     string         // the name of the server; empty if it is to be drawn
	server     *server        // nil for the office
	machine    string         // that is to be replaced or relieved
	added      *server        // that has joined for it; may be nil
	acts       map[string]int // how often each hint was followed
	isMended   bool           // the machine is replaced, and the margin is whole
	effort     tally          // until the vault is whole again
	upkeep     tally          // what the program asks for besides, such as a new kit
}

func TestFiveYears(t *testing.T) {
	if *seed == 0 {
		t.Skip("takes minutes: -run TestFiveYears -seed N")
	}
	for name, l := range map[string]layout{"shops": fiveShops(), "administrator": oneAdministrator()} {
		t.Run(name, func(t *testing.T) {
			if *only != "" {
				playFates(t, l, *seed, strings.Split(*only, ",")...)
				return
			}
			const days = 5 * 365
			n := beginNetwork(t, l, *seed)
			first := n.machines()
			n.play(drawFates(l, *seed, days), days)
			left := slices.DeleteFunc(n.machines(), func(m string) bool { return !slices.Contains(first, m) })
			if len(left) > 0 {
				n.fail(outlives, "these first machines still run: %s", left)
			}
		})
	}
}

func TestAServerMovesAndOneDies(t *testing.T) {
	effort.Slow(t)
	playFates(t, oneAdministrator(), 1, "moves:s1", "dies")
}

// playFates plays each fate as soon as the one before is over. One may name its server, as in dies:s2.
func playFates(t *testing.T, l layout, seed uint64, fates ...string) {
	var plan []*replacement
	for _, f := range fates {
		what, victim, _ := strings.Cut(f, ":")
		plan = append(plan, &replacement{fate: fate(what), victim: victim, start: 2})
	}
	beginNetwork(t, l, seed).play(plan, 0)
}

// drawFates spreads the fates over the years. The last two strike servers that are new already.
func drawFates(l layout, seed uint64, days int) (plan []*replacement) {
	r := rand.New(rand.NewPCG(seed, uint64(len(l.first))))
	fates := slices.Concat(l.fates, []fate{fillsUp, officeDies})
	r.Shuffle(len(fates), func(i, j int) { fates[i], fates[j] = fates[j], fates[i] })
	fates = append(fates, dies, moves)
	span := days / len(fates)
	for i, f := range fates {
		plan = append(plan, &replacement{fate: f, start: i*span + 30 + r.IntN(span-longest-30)})
	}
	return plan
}

func beginNetwork(t *testing.T, l layout, seed uint64) *network {
	n := newNetwork(newWorld(t, story{seed: seed, guarded: l.appoints, schedule: "daily 03:30"}), l)
	n.begin()
	n.drillRarely()
	n.inbox.take()
	n.readCharter()
	return n
}

// drillRarely saves time: the data is read back after each replacement anyway.
func (n *network) drillRarely() {
	n.do(n.shop, "drill", "install", "--every", "180d", "--scheduler", "cron")
	n.runTimers("drill")
}

func (n *network) machines() []string {
	all := []string{n.shop}
	for _, s := range n.up() {
		all = append(all, s.machine)
	}
	return all
}

// play goes on for some days at least, and until all fates are over. A quiet quarter is one step.
func (n *network) play(plan []*replacement, days int) {
	const quarter = 91
	vault := n.vault
	for n.days = forever; n.day < n.days; n.day++ {
		if len(plan) == 0 && n.current == nil && n.day >= days {
			break
		}
		if len(plan) > 0 && n.current == nil && plan[0].start <= n.day {
			n.opens(plan[0])
			plan = plan[1:]
		}
		if n.busy[n.day] || n.day%quarter == 0 {
			n.try(harness, n.playDay)
		}
	}
	if n.current != nil {
		return // the story could not go on
	}
	if n.vault != vault {
		n.fail(outlives, "the data is in a new vault")
	}
	n.days = n.day // so that the checks read everything
	for _, way := range ways() {
		n.try(exact, func() { way(n.world) })
	}
	for _, r := range n.past {
		n.t.Logf("day %4d: %-11s %2d days, %s; afterwards %s", r.start, r.fate, r.end-r.start, r.effort, r.upkeep)
	}
}

func (n *network) opens(r *replacement) {
	r.start, r.acts = n.day, map[string]int{}
	n.current, n.open, n.busy[n.day] = r, []*episode{{start: n.day}}, true
}

func (n *network) playDay() {
	if n.current != nil && n.trueMargin() != n.wholeMargin() {
		n.auditUntil(firstDay().AddDate(0, 0, n.day))
	}
	n.beginMonth()
	n.setClock(time.Hour)
	if r := n.current; r != nil && r.start == n.day {
		n.strike(r)
	}
	n.work()
	n.call(gatewayRounds())
	n.commit()
	n.setClock(3*time.Hour + 30*time.Minute + time.Duration(n.day)*5*time.Second) // a full day has passed since yesterday's
	n.call(nodeRounds())
	n.runTimers("drill")
	n.runJob(n.runTimers("run"))
	n.call([]string{"catch up", "audit holders", "raise alarms", "send alerts"})
	n.watch()
	n.checkMargin()
	n.hear()
	n.acted = false
	if n.runErrands(); n.acted {
		n.commit()
		n.call(nodeRounds())
		n.checkMargin()
		n.hear()
	}
	n.endReplacement()
}

// auditUntil lets the time pass in steps, because an auditor counts a longer gap as its own downtime.
func (n *network) auditUntil(end time.Time) {
	const step = 6 * time.Hour
	for n.now().Add(step).Before(end) {
		n.ahead.Add(int64(step))
		n.call([]string{"announce vaults", "audit holders", "repair"})
	}
}

// strike begins a replacement.
func (n *network) strike(r *replacement) {
	n.busy[n.day+1] = true
	if r.fate == officeDies {
		r.machine = n.shop
		n.note("the office's machine dies")
		n.counting(&r.effort, n.replaceOffice)
		n.drillRarely()
		return
	}
	s := n.server(cmp.Or(r.victim, n.victim().name))
	r.server, r.machine = s, s.machine
	n.note("%s %s", s.name, r.fate)
	switch r.fate {
	case dies:
		n.scrap(s)
		s.gone = s.saved == ""
	case fillsUp:
		n.fill(s)
		if len(n.newcomers) > 0 && len(n.up()) > len(n.first) { // the vault does without one shop if it has a spare one
			n.fill(pick(n.random, slices.DeleteFunc(n.voters(), func(other *server) bool { return other == s })))
		}
	case moves:
		n.counting(&r.effort, func() { n.moveNode(s) })
	case retires:
		n.counting(&r.effort, func() { n.leave(s) })
	default:
		panic(fmt.Errorf("no fate has the name %q", r.fate))
	}
}

// fill leaves a node room for a thirtieth more than it has.
func (n *network) fill(s *server) {
	used := must(node.Ask(n.ctx, s.dir())).Used
	n.stopNode(s)
	check(nodeconfig.SetCapacity(s.dir(), used+used/30))
	n.startNode(s)
}

// victim draws a server that is still on its first machine, or else any member.
func (n *network) victim() *server {
	first := slices.DeleteFunc(n.up(), func(s *server) bool {
		return !slices.Contains(n.first, s.name) || slices.ContainsFunc(n.past, func(r *replacement) bool { return r.server == s && r.fate != fillsUp })
	})
	if len(first) > 0 {
		return pick(n.random, first)
	}
	return pick(n.random, n.voters())
}

// replaceOffice follows "Come back after a lost machine" of the manual.
func (n *network) replaceOffice() {
	n.recoverShop("--phrase-file", n.kit)
	n.resume()
}

// endReplacement ends it once the machine is replaced, the margin is whole, and no status asks for anything.
func (n *network) endReplacement() {
	r := n.current
	if r == nil {
		return
	}
	left := n.leftOf(r)
	switch {
	case left == "":
		n.note("it is over")
		r.end, n.open, n.current, n.past = n.day, nil, nil, append(n.past, r)
		n.checkEffort(r)
		n.try(exact, func() { pick(n.random, ways())(n.world) })
	case n.day > r.start+longest:
		panic(fmt.Errorf("after %d days: %s", longest, left))
	default:
		n.trace("left: %s", left)
		if len(n.errands) == 0 {
			n.busy[n.day+n.patience()] = true
		}
	}
}

// patience returns after how many days the story goes on if no person has anything to do.
func (n *network) patience() int {
	if n.trueMargin() == n.wholeMargin() {
		return 7
	}
	return late
}

func (n *network) leftOf(r *replacement) string {
	_, err := os.Stat(r.machine)
	switch {
	case len(n.errands) > 0:
		return "still to do: " + n.errands[0].what
	case n.day == r.start:
		return "the nodes have yet to see it"
	case err == nil && r.fate != fillsUp:
		return "the old machine is still there"
	case n.trueMargin() != n.wholeMargin():
		return fmt.Sprintf("the margin is %v", n.trueMargin())
	}
	r.isMended = r.fate != fillsUp
	var left []string
	for _, p := range n.everyone() {
		for _, h := range n.look(p) {
			a := n.actFor(p, h)
			if h.Urgent || a != nil {
				left = append(left, p.String()+" reads "+h.String())
			}
			if !h.Urgent && a.isAction() { // a note sends no alarm
				n.willLook(p)
			}
		}
	}
	return strings.Join(left, "\n")
}
