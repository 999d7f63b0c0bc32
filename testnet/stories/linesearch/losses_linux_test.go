//go:build slow

package linesearch

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/virtualnet"
	"holdfast/recovery/paper"
	"holdfast/testnet/stories/streettest"
)

// usualBadWeek is the seed that is played without -seed. Both lost shops return, and the room that is kept for others stops a survivor.
const usualBadWeek = 5

// TestTwoLosses destroys two of five shops on half-full nodes. The people then do only what is printed.
func TestTwoLosses(t *testing.T) {
	if os.Getenv(envPlays) != "" {
		t.Chdir(t.TempDir()) // a job changes the folder
		terminal := streettest.OpenTerminal(t)
		streettest.Play(t, *firstSeed, func(s *streettest.Street) { playBadWeek(s, terminal, drawBadWeek(*firstSeed)) })
		return
	}
	chosen := []uint64{usualBadWeek}
	if *firstSeed != 0 {
		chosen = chosenSeeds()
	}
	for _, seed := range chosen {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Log(drawBadWeek(seed))
			playApart(t, "-test.run=^TestTwoLosses$", fmt.Sprint("-seed=", seed))
		})
	}
}

// town is a bad week while it is played.
type town struct {
	*streettest.Street
	terminal *streettest.Terminal
	noise    *rand.ChaCha8
	people   []*person
	auditor  *shop // an empty machine on a fast line

	commands, questions int // that were needed to resume, without those that a kill has made needless
}

// person owns a shop, and operates its node.
type person struct {
	*town
	fate
	name    string
	machine *shop // nil while the shop has none
	folder  string
	stick   string // the file with the node's saved keys; empty if there is none

	oldKit, newKit string // the printed copies; the new one is empty until a command has shown it
	needsOldKit    bool   // by what the commands have said
	saved          []contents
	resumed        time.Time // when the first backup after the losses was acknowledged
}

func shopLine() virtualnet.Line {
	return virtualnet.Line{Up: 10 * virtualnet.Mbit, Down: 50 * virtualnet.Mbit, Delay: 10 * time.Millisecond}
}

func playBadWeek(s *streettest.Street, terminal *streettest.Terminal, week badWeek) {
	t := &town{Street: s, terminal: terminal, noise: rand.NewChaCha8([32]byte{byte(week.seed)})}
	t.fill(week)
	for _, p := range t.people {
		if p.dies {
			p.machine.PowerOff()
			p.machine = nil
			t.Must(os.RemoveAll(p.folder))
		}
	}
	time.Sleep(5 * time.Minute)
	for _, i := range week.order {
		t.people[i].resume()
	}
	for _, p := range t.people {
		if p.machine != nil {
			p.nextNight()
		}
		p.audit()
	}
	t.Logf("%d shops have resumed with %d commands and %d questions", len(t.operators()), t.commands, t.questions)
}

// fill founds the network, and makes the backups of the past. The lines have no limits meanwhile, since waiting costs CPU time.
func (t *town) fill(week badWeek) {
	machines := t.Found("70MB", slices.Repeat([]virtualnet.Line{{}}, fiveShops)...)
	t.auditor = t.Add(virtualnet.Line{})
	for i, m := range machines {
		m.Shrink(nodeSize)
		t.people = append(t.people, &person{
			town: t, fate: week.fates[i], name: m.Name, machine: m, needsOldKit: true,
			folder: filepath.Join(t.Dir, "srv", m.Name, "shop"), oldKit: filepath.Join(t.Dir, m.Name+"-old-kit.txt"),
		})
	}
	time.Sleep(time.Minute)
	for _, p := range t.people {
		p.write("photos", p.photos)
		p.write("orders", p.orders)
		p.machine.Run("setup", p.folder, "--yes", "--no-schedule", "--no-dumps", "--kit", p.machine.Path("kit.txt"))
		p.printKit(p.machine.Path("kit.txt"), p.oldKit)
		p.saved = append(p.saved, p.contentsOf(p.folder))
		for range p.nights - 1 {
			time.Sleep(time.Second)
			p.write("orders", p.orders)
			p.machine.Run("run")
			p.saved = append(p.saved, p.contentsOf(p.folder))
		}
	}
	for _, m := range machines {
		m.Machine.SetLine(shopLine())
		if used := m.NodeStatus().Used; used < nodeSize*45/100 || used > nodeSize*60/100 {
			t.Fatalf("the node of %s is not half full: it holds %d of %d bytes", m.Name, used, nodeSize)
		}
	}
}

// operators returns the people who have a node that runs.
func (t *town) operators() []*person {
	return slices.DeleteFunc(slices.Clone(t.people), func(p *person) bool { return p.machine == nil || !p.machine.HasNode() })
}

func (p *person) write(name string, size int) {
	data := make([]byte, size)
	_, err := p.noise.Read(data)
	p.Must(err)
	p.Must(os.MkdirAll(p.folder, 0o700))
	p.Must(os.WriteFile(filepath.Join(p.folder, name), data, 0o600))
}

// printKit keeps a copy, and removes the kit's files as vault paper --printed does.
func (p *person) printKit(file, copied string) {
	kit, err := os.ReadFile(file)
	p.Must(err)
	p.Must(errors.Join(os.WriteFile(copied, kit, 0o600), os.Remove(file), os.Remove(paper.PagePath(file))))
}
