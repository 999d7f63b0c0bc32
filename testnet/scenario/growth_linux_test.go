//go:build slow

package scenario

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/testnet"
)

// A network grows from four unequal nodes to ten at two sites, under backups and S3 writes. Nodes are killed and
// fill up meanwhile, and all their times are the defaults. The same story without faults gives the bytes to expect.
func TestNetworkGrows(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	var calm int64
	t.Run("calm", func(t *testing.T) {
		g := newGrowth(t)
		g.grow(func(int) { g.store() })
		calm = g.storedBytes()
	})
	t.Run("faults", func(t *testing.T) {
		g := newGrowth(t)
		g.grow(g.storeDuringFault)
		stored := g.storedBytes()
		t.Logf("%d bytes are stored, and %d without faults", stored, calm)
		if stored > calm+calm/10 || stored < calm-calm/10 {
			t.Error("they differ by more than a tenth")
		}
		g.fillRoom()
		v := g.verdict()
		if v.Operators != 2 || len(v.Losses.Zones) != 2 || len(v.Losses.Exposed) > 0 {
			t.Errorf("after repair, the verdict is %+v", v)
		}
		g.loseWhatIsAllowed(v)
		for id, files := range g.snapshots {
			g.wantRestored(g.Machine, files, id+":"+g.source)
		}
	})
}

// growth is the state of that story. Its data and sizes come from plan, and its faults from random.
type growth struct {
	*killStory
	plan   *rand.Rand
	offers map[string]int // in MiB, by node
	down   string         // the node that is killed now

	source    string
	files     map[string][]byte            // in source
	snapshots map[string]map[string][]byte // the acknowledged ones, by ID
	newest    string
	objects   map[string][]byte // the acknowledged ones
}

func newGrowth(t *testing.T) *growth {
	g := &growth{
		killStory: newKillStoryIn(t, newWorld(t, Config{Network: testnet.Config{Nodes: 4, Zones: 2}, Code: "2/4"})),
		plan:      rand.New(rand.NewPCG(newSeed(t), 41)), offers: map[string]int{}, source: t.TempDir(),
		files: map[string][]byte{}, snapshots: map[string]map[string][]byte{}, objects: map[string][]byte{},
	}
	for _, name := range g.Net.Names() {
		g.drawOffer(name)
	}
	g.openBucket()
	return g
}

func (g *growth) run(args ...string) Report {
	g.t.Helper()
	r, err := g.Machine.Run(g.t.Context(), args...)
	wantCode(g.t, r, err, 0)
	return r
}

func (g *growth) drawOffer(node string) {
	g.offers[node] = 64 + g.plan.IntN(64)
	g.resize(node, g.offers[node])
}

func (g *growth) resize(node string, mib int) {
	g.run("node", "volume", "resize", "main", "--size", fmt.Sprint(mib, "MiB"), "--dir", g.Net.NodeDir(node))
}

// grow has five rounds of writes. Two nodes join before each of the last three, under the first operators' keys.
func (g *growth) grow(write func(round int)) {
	for round, joining := range []int{0, 0, 2, 2, 2} {
		for range joining {
			name, err := g.Net.Add(g.t.Context(), g.Net.OperatorOf(g.Net.Names()[g.plan.IntN(4)]))
			must(g.t, err)
			g.drawOffer(name)
		}
		write(round)
		g.backUp() // nothing has changed, so nothing may be stored again
		r := g.run("repair")
		g.t.Logf("round %d: repair took %v; %d shards take %d bytes", round, r.Took.Round(time.Second), r.Shards, g.shardBytes())
	}
}

// storeDuringFault kills a node in the even rounds, and fills one in the others.
func (g *growth) storeDuringFault(round int) {
	names := g.Net.Names()
	node := names[g.random.IntN(len(names))]
	g.t.Logf("round %d: the fault is at %s of %s", round, node, g.Net.OperatorOf(node))
	if round%2 == 1 {
		breakNode(g.t, g.Net, testnet.Fill, node)
		g.store()
		g.resize(node, g.offers[node])
		return
	}
	breakNode(g.t, g.Net, testnet.Kill, node)
	g.down = node
	g.store()
	if round == 0 {
		g.loseWhatIsAllowed(g.verdict())
	}
	g.down = ""
	must(g.t, g.Net.Restart(g.t.Context(), node))
}

// store adds some objects, and backs up a new file.
func (g *growth) store() {
	content := func(least int) []byte { return noise(least+g.plan.IntN(least), byte(len(g.objects)+len(g.files))) }
	for range 4 {
		key, body := fmt.Sprint(len(g.objects)), content(100<<10)
		g.await("a write", func() bool { return g.send(http.MethodPut, "/"+key, body, nil).status == http.StatusOK })
		g.objects[key] = body
	}
	name := fmt.Sprint(len(g.files))
	g.files[name] = content(2 << 20)
	must(g.t, os.WriteFile(filepath.Join(g.source, name), g.files[name], 0o600))
	g.backUp()
}

func (g *growth) backUp() {
	g.newest = g.run("backup", g.source, "--retry-lock", "2m").Snapshot
	g.snapshots[g.newest] = maps.Clone(g.files)
}

// storedBytes stops the gateway, whose last commit turns the logs into shards, and measures all shards after a repair.
func (g *growth) storedBytes() int64 {
	writer := g.gateway.Load()
	must(g.t, writer.cmd.Process.Signal(os.Interrupt))
	<-writer.ended
	g.run("repair")
	return g.shardBytes()
}

func (g *growth) shardBytes() (total int64) {
	for _, name := range g.Net.Names() {
		must(g.t, filepath.Walk(filepath.Join(volumeOf(g.Net, name), "shards"), func(_ string, info fs.FileInfo, err error) error {
			if err == nil && info.Mode().IsRegular() {
				total += info.Size()
			}
			return err
		}))
	}
	return total
}

// growthVerdict is what status promises.
type growthVerdict struct {
	Operators int                               `json:"operators_may_be_lost"`
	Losses    struct{ Zones, Exposed []string } `json:"zone_losses"`
	Room      struct{ Bytes int64 }             `json:"room"`
}

func (g *growth) verdict() (v growthVerdict) {
	var out bytes.Buffer
	r, err := g.Machine.Do(g.t.Context(), Call{Args: []string{"status", "--json"}, Stdout: &out})
	wantCode(g.t, r, err, 0)
	must(g.t, json.NewDecoder(&out).Decode(&v))
	g.t.Logf("status says %+v", v)
	return v
}

// fillRoom stores nine tenths of the stated room, with all shards.
func (g *growth) fillRoom() {
	room := g.verdict().Room.Bytes
	if room < 8<<20 {
		g.t.Fatalf("only %d bytes of room are stated", room)
	}
	data := io.LimitReader(rand.NewChaCha8([32]byte{31: 1}), room*9/10)
	r, err := g.Machine.Do(g.t.Context(), Call{Args: []string{"backup", "--stdin"}, Stdin: data})
	wantCode(g.t, r, err, 0)
	g.run("repair")
}

// loseWhatIsAllowed takes away each zone that a verdict allows, and then as many operators as it allows.
func (g *growth) loseWhatIsAllowed(v growthVerdict) {
	for _, zone := range v.Losses.Zones {
		if !slices.Contains(v.Losses.Exposed, zone) {
			g.survive(func(n testnet.NodeState) bool { return n.Zone == zone })
		}
	}
	var operators []string
	for _, i := range g.random.Perm(4)[:v.Operators] {
		operators = append(operators, g.Net.OperatorOf(g.Net.Names()[i]))
	}
	g.survive(func(n testnet.NodeState) bool { return slices.Contains(operators, n.Operator) })
}

// survive kills some nodes, and has an empty machine restore all files and objects with the kit.
func (g *growth) survive(lost func(testnet.NodeState) bool) {
	var killed []string
	for _, n := range g.Net.Status(g.t.Context()) {
		if lost(n) && n.Name != g.down {
			breakNode(g.t, g.Net, testnet.Kill, n.Name)
			killed = append(killed, n.Name)
		}
	}
	g.t.Logf("recovery without %v", killed)
	empty := Machine{Program: g.Machine.Program, Dir: g.t.TempDir()}
	r, err := empty.Run(g.t.Context(), "recover", "--phrase-file", g.Kit)
	wantCode(g.t, r, err, 0)
	g.wantRestored(empty, g.files, g.newest+":"+g.source)
	g.wantRestored(empty, g.objects, "--bucket", "shop")
	for _, name := range killed {
		must(g.t, g.Net.Restart(g.t.Context(), name))
	}
}

// wantRestored judges by the bytes alone. Without half of the nodes, a restore cannot rule out newer writes, and says so.
func (g *growth) wantRestored(m Machine, want map[string][]byte, what ...string) {
	g.t.Helper()
	target := g.t.TempDir()
	r, err := m.Run(g.t.Context(), append([]string{"restore", "--target", target}, what...)...)
	must(g.t, err)
	for name, content := range want {
		if got, err := os.ReadFile(filepath.Join(target, name)); !bytes.Equal(got, content) {
			g.t.Fatalf("%s of %v has not come back (%v); %v", name, what, err, r)
		}
	}
	must(g.t, os.RemoveAll(target))
}
