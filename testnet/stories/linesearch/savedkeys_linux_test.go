//go:build slow

package linesearch

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/virtualnet"
	"holdfast/node/nodeconfig"
	"holdfast/testnet/stories/streettest"
)

var (
	saveHint  = regexp.MustCompile(`(?m)^note: .*holdfast (node save-keys FILE)`)
	admitHint = regexp.MustCompile(`holdfast (network admit \S+ --fingerprint \S+)`)
)

// TestOneDeath destroys one of five shops, which has saved its node's keys. The people then do only what is printed.
// The seed chooses the shop.
func TestOneDeath(t *testing.T) {
	if os.Getenv(envPlays) == "" {
		playApart(t, "-test.run=^TestOneDeath$", fmt.Sprint("-seed=", *firstSeed))
		return
	}
	t.Chdir(t.TempDir()) // a job changes the folder
	terminal := streettest.OpenTerminal(t)
	streettest.Play(t, *firstSeed, func(s *streettest.Street) {
		w := &town{Street: s, terminal: terminal, noise: rand.NewChaCha8([32]byte{})}
		w.foundWithSavedKeys()
		w.playOneDeath(w.people[*firstSeed%fiveShops])
	})
}

func (t *town) foundWithSavedKeys() {
	machines := t.Found("70MB", slices.Repeat([]virtualnet.Line{shopLine()}, fiveShops)...)
	t.auditor = t.Add(virtualnet.Line{})
	time.Sleep(time.Minute)
	for _, m := range machines {
		p := &person{
			town: t, name: m.Name, machine: m, needsOldKit: true, stick: filepath.Join(t.Dir, m.Name+"-stick"),
			folder: filepath.Join(t.Dir, "srv", m.Name, "shop"), oldKit: filepath.Join(t.Dir, m.Name+"-kit.txt"),
		}
		t.people = append(t.people, p)
		p.must(p.look(filledIn(strings.Fields(p.find(saveHint, p.look("node", "status").Out)), "FILE", p.stick)...))
		p.write("orders", 50_000)
		m.Run("setup", p.folder, "--yes", "--no-schedule", "--no-dumps", "--kit", m.Path("kit.txt"))
		p.printKit(m.Path("kit.txt"), p.oldKit)
		p.saved = append(p.saved, p.contentsOf(p.folder))
	}
}

func (t *town) playOneDeath(victim *person) {
	victim.machine.PowerOff()
	t.Must(os.RemoveAll(victim.folder))
	time.Sleep(5 * time.Minute)

	setUp := victim.comeBackAsItself()
	admit := strings.Fields(victim.find(admitHint, setUp))
	own := t.commands
	others := slices.DeleteFunc(slices.Clone(t.people), func(p *person) bool { return p == victim })
	for _, p := range others {
		p.must(p.count(admit...))
	}
	t.Await("the rebuilt node's votes", time.Minute, time.Hour, victim.votesEverywhere)
	t.Logf("%s has typed %d commands, and the others %d, with %d questions", victim.name, own, t.commands-own, t.questions)
	if own > 2 {
		t.Errorf("%s needs more than two commands", victim.name)
	}

	// Without one of the others, every backup needs the rebuilt node's vote.
	others[0].machine.StopNode()
	for _, p := range t.people {
		p.write("orders", 50_000)
		p.must(p.look("backup", p.folder))
		p.saved = append(p.saved, p.contentsOf(p.folder))
	}
	for _, p := range t.people {
		p.audit()
	}
}

func (p *person) votesEverywhere() bool {
	votes := 0
	for _, v := range p.machine.NodeStatus().Vaults {
		if v.Member && v.Voters == nil {
			votes++
		}
	}
	return votes == fiveShops
}

// comeBackAsItself returns the screen of setup. The test stands in for the service manager.
func (p *person) comeBackAsItself() string {
	steps := stepLine.FindAllStringSubmatch(p.recoverFiles(), -1)
	if len(steps) != 1 {
		p.Fatalf("recover has named %d commands", len(steps))
	}
	screen := p.must(p.count(append(strings.Fields(steps[0][1]), "--no-schedule", "--no-dumps")...)).Out
	// The street's nodes listen on one address each, where the default is all of them.
	c, err := nodeconfig.ReadConfig(p.machine.NodeDir())
	p.Must(err)
	c.Listen = []string{fmt.Sprintf("/ip4/%s/tcp/4710", p.machine.Machine.Addr())}
	p.Must(nodeconfig.WriteConfig(p.machine.NodeDir(), c))
	p.machine.StartNode()
	time.Sleep(time.Minute)
	return screen
}
