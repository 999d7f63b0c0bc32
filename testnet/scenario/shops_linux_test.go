//go:build slow

package scenario

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/fan"
	"holdfast/node/nodehost"
	"holdfast/p2p/network/invitation"
	"holdfast/testnet"
	"holdfast/testnet/street"
)

// TestFiveShops types the manual's page, with the default configuration and so with production timers.
// The sixth shop is behind NAT, and replaces one that relays. So its shards arrive through relays, and
// at the end three of four nodes depend on the one relay that is left.
// It is not parallel: with production timers, a move that times out on a starved machine waits ten minutes.
func TestFiveShops(t *testing.T) {
	effort.Slow(t)
	setUp, saveKeys, replace, recovery, comeback := shopsParts(t)
	h := newHighStreet(t)

	h.typeAll(setUp)
	h.typeAll(saveKeys)
	h.awaitHolders("bakery", "books", "cafe", "florist", "grocer")
	late := h.invite("latecomer", "--expires", "1s") // it lasts to the next full minute

	h.typeAll(replace)
	h.awaitHolders("bakery", "books", "cafe", "grocer", "toys")
	if h.tills["florist"].run("node", "status").code == 0 {
		t.Fatal("the node that has left still runs")
	}
	h.refuseInvitations(late)

	h.tills["florist"].host.Unplug()
	h.tills["bakery"].host.Unplug()
	h.tills["bakery"].switchOff()
	must(t, os.RemoveAll(h.tills["bakery"].home()))
	lost := maps.Clone(h.tills)
	for _, name := range h.owners {
		h.tills[name] = newTill(t, name, h.street.Behind(street.RandomPorts))
		must(t, os.Rename(filepath.Join(lost[name].dir, kitOnPage), filepath.Join(h.tills[name].dir, kitOnPage)))
	}
	h.typeAll(recovery)
	for _, name := range h.owners {
		want := lost[name].files()
		got, err := filepath.Glob(filepath.Join(h.tills[name].dir, "restored", "*", want))
		if err != nil || len(got) != 1 {
			t.Fatalf("the restored folders of %s are %v: %v", name, got, err)
		}
		same, err := testnet.Compare(t.Context(), want, got[0])
		if err != nil || same.Files != treeFiles {
			t.Errorf("%s has %d of %d files back: %v", name, same.Files, treeFiles, err)
		}
	}
	for _, name := range []string{"books", "cafe", "grocer"} { // they have only rehearsed a recovery
		h.tills[name] = lost[name]
	}
	h.comeBack(lost["bakery"], comeback)
}

// comeBack gives the bakery's new machine the files and the stick of its lost one.
func (h *highStreet) comeBack(lost *till, page []prompt) {
	const keysOnPage = "node.keys"
	m := h.tills[lost.name]
	must(h.t, os.Rename(filepath.Join(lost.dir, keysOnPage), filepath.Join(m.dir, keysOnPage)))
	must(h.t, os.Rename(filepath.Dir(lost.files()), filepath.Dir(m.files())))
	for _, p := range page {
		shops := []string{p.shop}
		if p.shop == everyOwner {
			shops = h.owners
		}
		for _, shop := range shops {
			a := h.tills[shop].runUntil(func(a answer) bool { return a.code == 0 }, h.fill(shop, p)...)
			isRebuilt := strings.Contains(a.text(), "No vault has to replace it.") && strings.Contains(a.text(), "It runs as service")
			lacksNode := p.is("setup") && !isRebuilt
			if a.code != 0 || lacksNode {
				h.t.Fatalf("%v\n%s", a, h.logs())
			}
		}
	}
}

// highStreet is the shops, and what their people remember between two commands.
type highStreet struct {
	t       *testing.T
	street  *street.Street
	tills   map[string]*till
	owners  []string          // the shops that have a vault
	joined  []string          // the shops that run a node
	codes   map[string]string // the invitation of each shop
	leaving func() answer     // waits until node leave has ended
}

// newStreet skips the test on a machine where tills would not keep to their folders.
func newStreet(t *testing.T) *street.Street {
	if _, err := os.Stat("/run/systemd/system"); err == nil || nodehost.Installed() {
		t.Skip("the shops would install their services in this machine's systemd, or use its package's folder")
	}
	return street.New(t)
}

func newHighStreet(t *testing.T) *highStreet {
	s := newStreet(t)
	h := &highStreet{t: t, street: s, tills: map[string]*till{}, codes: map[string]string{}}
	for _, name := range []string{"bakery", "books", "florist"} {
		h.tills[name] = newTill(t, name, s.Public())
	}
	h.tills["cafe"] = newTill(t, "cafe", s.Behind(street.KeepsPorts))
	h.tills["grocer"] = newTill(t, "grocer", s.Behind(street.RandomPorts))
	h.tills["toys"] = newTill(t, "toys", s.Behind(street.KeepsPorts))
	return h
}

// typeAll types commands in their order. All owners type theirs at the same time.
func (h *highStreet) typeAll(page []prompt) {
	for _, p := range page {
		shops := []string{p.shop}
		if p.shop == everyOwner {
			shops = h.owners
		}
		h.before(p)
		if p.is("node", "leave") {
			h.leave(p)
			continue
		}
		answers := fan.Map(shops, len(shops), func(shop string) answer { return h.enter(shop, p) })
		for _, a := range answers {
			if a.code != 0 || !isDone(p, a) {
				h.t.Fatalf("%v\n%s", a, h.logs())
			}
		}
		h.after(p, answers[0])
	}
}

// fill adds what a person supplies to a command.
func (h *highStreet) fill(shop string, p prompt) []string {
	var args []string
	for _, arg := range p.args {
		if arg == "FINGERPRINT" {
			arg = h.fingerprintOf(p.args[2])
		}
		args = append(args, h.tills[shop].own(strings.ReplaceAll(arg, "CODE", h.codes[shop])))
	}
	if p.is("setup") || p.is("network", "admit") {
		args = append(args, "--yes")
	}
	if p.is("setup") {
		for _, name := range h.joined {
			args = append(args, "--operator", name)
		}
	}
	return args
}

// fingerprintOf returns what a shop reads to the others.
func (h *highStreet) fingerprintOf(shop string) string {
	pattern := regexp.MustCompile(`\w{4}(-\w{4}){4}`)
	return pattern.FindString(h.tills[shop].runUntil(func(a answer) bool { return pattern.MatchString(a.text()) }, "network", "status").text())
}

// enter types a command. As the page says, it is repeated while it fails for want of an answer from other shops.
func (h *highStreet) enter(shop string, p prompt) answer {
	return h.tills[shop].runUntil(func(a answer) bool {
		const belowTarget, noNetwork, outOfReach = 4, 20, 21
		if a.code == 0 {
			return isDone(p, a)
		}
		return !slices.Contains([]int{belowTarget, noNetwork, outOfReach}, a.code)
	}, h.fill(shop, p)...)
}

// isDone reports whether an answer shows what the page has a person wait for.
func isDone(p prompt, a answer) bool {
	if p.is("network", "status") {
		return strings.Contains(a.out, "all 5 operators can be reached") && strings.Count(a.out, " by relay ") >= 2
	}
	return true
}

func (h *highStreet) before(p prompt) {
	switch {
	case p.is("setup"):
		_, err := NewTree(h.tills[p.shop].files(), newSeed(h.t)+uint64(len(h.owners)))
		must(h.t, err)
	case p.is("node", "service", "remove"):
		if a := h.leaving(); a.code != 0 || !strings.Contains(a.out, "safe to switch off") {
			h.t.Fatalf("%v\n%s", a, h.logs())
		}
	}
}

func (h *highStreet) after(p prompt, a answer) {
	switch {
	case p.is("network", "create"), p.is("network", "join"):
		h.joined = append(h.joined, p.shop)
	case p.is("network", "invite"):
		h.codes[p.args[2]] = codeIn(a)
	case p.is("setup"):
		h.owners = append(h.owners, p.shop)
		h.tills[p.shop].putKitAway()
	}
}

func codeIn(a answer) string { return regexp.MustCompile(`(?m)^hfinv\S+`).FindString(a.out) }

// leave starts a command that goes on while the owners act.
func (h *highStreet) leave(p prompt) {
	m, ended := h.tills[p.shop], make(chan answer, 1)
	go func() { ended <- m.runUntil(func(answer) bool { return true }, p.args...) }()
	h.leaving = sync.OnceValue(func() answer { return <-ended })
	h.t.Cleanup(func() { h.leaving() })
}

// awaitHolders waits until the shards of every vault are with exactly these operators, by their own word.
// Another backup and a repair give its shards to a holder that was too slow for the first.
func (h *highStreet) awaitHolders(want ...string) {
	for _, name := range h.owners {
		var last answer
		for p := newPatience(); ; pause(h.t.Context()) {
			if last = h.tills[name].run("status", "--json"); slices.Equal(holdersIn(last), want) {
				break
			}
			if !p.lasts() {
				h.t.Fatalf("the shards of %s are with %v, not with %v: %v\n%s", name, holdersIn(last), want, last, h.logs())
			}
			h.t.Log(last, h.tills[name].run("run", "shop"), h.tills[name].run("repair", "--timeout", "30s"))
		}
	}
}

// holdersIn returns the sorted operators that hold all the shards that they should, and at least one.
func holdersIn(a answer) (names []string) {
	for line := range strings.Lines(a.out) {
		var status struct {
			Holders []struct {
				Operator        string
				Shards, Missing int
				Answered        bool
			}
		}
		if json.Unmarshal([]byte(line), &status) != nil {
			continue // a warning
		}
		for _, o := range status.Holders {
			if o.Answered && o.Shards > 0 && o.Missing == 0 {
				names = append(names, o.Operator)
			}
		}
	}
	slices.Sort(names)
	return names
}

func (h *highStreet) invite(args ...string) invitation.Network {
	a := h.tills["books"].run(append([]string{"network", "invite"}, args...)...)
	e, err := invitation.Open([]byte(codeIn(a)))
	if err != nil {
		h.t.Fatalf("%v: %v", err, a)
	}
	inv, err := e.Network()
	must(h.t, err)
	return inv
}

// refuseInvitations tries bad invitations, each on a machine whose home must stay as it was.
func (h *highStreet) refuseInvitations(late invitation.Network) {
	line := func(inv invitation.Network) string {
		text, err := inv.Line()
		must(h.t, err)
		return text
	}
	host := h.street.Public()
	h.refuse(host, nil, h.codes["toys"], 13, "the invitation has been used")

	wait(h.t, "the invitation expires", func() bool { return time.Now().After(late.Expires) })
	h.refuse(host, nil, line(late), 13, "the invitation has expired")
	good := h.invite("kiosk") // now the inviter forgets the expired one
	h.refuse(host, nil, line(late), 13, "the invitation has expired")

	mistyped := []byte(line(good))
	if mistyped[40] = 'a'; string(mistyped) == line(good) {
		mistyped[40] = 'b'
	}
	h.refuse(host, nil, string(mistyped), 64, "the invitation is mistyped")

	another := strings.Fields("network create low-street --name cobbler --offer 500MB --no-service")
	h.refuse(host, another, line(good), 65, "already belongs to another network")
	good.Secret[0]++
	h.refuse(host, nil, line(good), 13, "does not know this invitation")
}

// refuse tries an invitation on a new machine, after the command first if that is not nil.
// A join whose inviter has not answered in time may keep its keys, so the next try gets another machine.
func (h *highStreet) refuse(host *street.Host, first []string, code string, exit int, reason string) {
	for p := newPatience(); ; {
		m := newTill(h.t, "stranger", host)
		if first != nil {
			if a := m.run(first...); a.code != 0 {
				h.t.Fatal(a)
			}
		}
		before := m.contents()
		a := m.run("network", "join", code, "--offer", "500MB")
		h.t.Log(a)
		if a.code == 20 && p.lasts() {
			continue
		}
		if a.code != exit || !strings.Contains(a.text(), reason) || !strings.Contains(a.out, "\nhint: ") {
			h.t.Errorf("want exit %d, %q and a hint: %v", exit, reason, a)
		}
		if after := m.contents(); !maps.Equal(before, after) {
			h.t.Errorf("%s: the home had %v, and has %v", reason, slices.Sorted(maps.Keys(before)), slices.Sorted(maps.Keys(after)))
		}
		return
	}
}

// logs returns the end of each node's log.
func (h *highStreet) logs() string {
	var all strings.Builder
	for _, name := range h.joined {
		files, _ := filepath.Glob(filepath.Join(h.tills[name].home(), ".config/holdfast/services/*/*.log"))
		for _, file := range files {
			log, _ := os.ReadFile(file) // an empty one says as much
			all.WriteString("the log of " + name + " ends:\n" + string(log[max(0, len(log)-4000):]))
		}
	}
	return all.String()
}
