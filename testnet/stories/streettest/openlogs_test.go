//go:build slow

package streettest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/internal/dev/alone"
	"holdfast/placement/margin"
)

// envSeeds names other seeds for TestConfirmedWritesHeal, such as "7 8 9".
const envSeeds = "HOLDFAST_HEAL_SEEDS"

const (
	pastGrace  = 150 * time.Second // a little more than openShop's repair_after, and the vault's absent-after
	timeToHeal = 15 * time.Minute  // at most
)

// A gateway confirms writes and dies. Its seats then die, leave or restart in turn, until few or none are left.
func TestConfirmedWritesHeal(t *testing.T) {
	seeds := strings.Fields(os.Getenv(envSeeds))
	if len(seeds) == 0 {
		seeds = []string{"1"}
	}
	for _, text := range seeds {
		seed, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(text, func(t *testing.T) {
			alone.Run(t, func() { Play(t, seed, func(s *Street) { newBucketStory(s, seed).search() }) })
		})
	}
}

// bucketStory is a vault on four founders, with its owner's gateway.
type bucketStory struct {
	*Street
	random   *rand.Rand
	running  []*Shop // the nodes, the oldest first
	founders []*Shop
	owner    *Shop
	kit      string
	objects  map[string][]byte // that were confirmed
}

func newBucketStory(s *Street, seed uint64) *bucketStory {
	b := &bucketStory{Street: s, random: rand.New(rand.NewPCG(seed, 139)), objects: map[string][]byte{}}
	b.running = []*Shop{openShop(s, nil)}
	for range 3 {
		b.running = append(b.running, openShop(s, b.running[0]))
	}
	b.founders = slices.Clone(b.running)
	b.owner = s.Add(b.running[0].Line)
	b.owner.Run("network", "join", strings.TrimSpace(b.running[0].Run("network", "invite", "owner", "--merchant", "--quota", "1GB").Out))
	b.kit = b.owner.Path("kit.txt")
	b.owner.Run("vault", "create", "shop", "--kit", b.kit, "--yes", "--absent-after", "2min")
	return b
}

func (b *bucketStory) admit(count int) {
	var newcomers []*Shop
	for range count {
		newcomers = append(newcomers, openShop(b.Street, b.running[0]))
	}
	b.running = append(b.running, newcomers...)
	admitAll(b.Street, b.running, newcomers)
	b.heal()
}

// heal waits until the newcomers that vote miss no member and no shard.
func (b *bucketStory) heal() {
	pass(pastGrace)
	b.Await("whole margins", 20*time.Second, timeToHeal, func() (isWhole bool) {
		for _, shop := range b.running {
			v, votes := shop.NodeStatus().Weakest()
			if !votes || slices.Contains(b.founders, shop) {
				continue
			}
			if v.Level != margin.Whole {
				return false
			}
			isWhole = true
		}
		return isWhole
	})
	pass(30 * time.Second) // a new member's copies follow within a tenth of the grace
}

func (b *bucketStory) put(g *Gateway) {
	path, content := fmt.Sprint("/photos/", len(b.objects)), clitest.Noise(1+b.random.IntN(200<<10))
	b.Await("a confirmed write", 2*time.Second, 2*time.Minute, func() bool {
		status, _, _ := g.Try(http.MethodPut, path, content) // an error has the status 0
		return status == http.StatusOK
	})
	b.objects[path] = content
}

func (b *bucketStory) serve() *Gateway {
	g := b.owner.Serve()
	g.Do(http.MethodPut, "/photos", nil)
	b.put(g)
	return g
}

func (b *bucketStory) lose(shop *Shop) {
	shop.PowerOff()
	b.running = slices.DeleteFunc(b.running, func(other *Shop) bool { return other == shop })
}

// leave returns when the node has given all its shards and logs away.
func (b *bucketStory) leave(shop *Shop) {
	shop.Run("node", "leave", "--no-wait")
	b.Await("the drain of "+shop.Name, 10*time.Second, timeToHeal, func() bool {
		d := shop.NodeStatus().Drain
		return d != nil && len(d.Vaults) == 1 && d.Vaults[0].Empty
	})
	b.Log(shop.Run("node", "leave", "--no-wait").Out)
}

// wantObjects also wants a new write: the gateway must not wait for a seat that is gone.
func (b *bucketStory) wantObjects(g *Gateway) {
	b.put(g)
	for path, want := range b.objects {
		if got := g.Do(http.MethodGet, path, nil); !bytes.Equal(got, want) {
			b.Errorf("%s differs", path)
		}
	}
	g.Stop()
}

func (b *bucketStory) search() {
	founders := slices.Clone(b.running)
	b.random.Shuffle(len(founders), func(i, j int) { founders[i], founders[j] = founders[j], founders[i] })
	g := b.serve()
	if b.random.IntN(2) == 0 {
		b.Log("some writes are in a commit")
		g.Stop()
		g = b.owner.Serve()
	}
	for range 1 + b.random.IntN(4) {
		b.put(g)
	}
	switch b.random.IntN(3) {
	case 0:
		b.Log(founders[0].Name, "dies with the gateway")
		b.lose(founders[0])
		founders = founders[1:]
		g.Kill()
	case 1:
		b.Log(founders[0].Name, "misses the last write")
		founders[0].PowerOff()
		b.put(g)
		g.Kill()
		founders[0].PowerOn()
	default:
		g.Kill()
	}
	b.admit(4)
	for _, founder := range founders[b.random.IntN(2):] {
		if b.random.IntN(3) == 0 {
			restarted := b.running[b.random.IntN(len(b.running))]
			b.Log(restarted.Name, "restarts")
			restarted.PowerOff()
			restarted.PowerOn()
			pass(20 * time.Second)
		}
		if b.random.IntN(3) == 0 {
			b.Log(founder.Name, "leaves")
			b.leave(founder)
		}
		b.Log(founder.Name, "is off for good")
		b.lose(founder)
		b.heal()
	}
	address := regexp.MustCompile(`hfinv1[a-z0-9]+`).FindString(b.running[len(b.running)-1].Run("node", "address").Out)
	if b.random.IntN(2) == 0 {
		b.Log(b.running[0].Name, "is down during the start")
		b.lose(b.running[0])
	}
	heir := b.Add(b.owner.Line)
	heir.Run("vault", "join", "--phrase-file", b.kit, "--rights", "gateway", "--bootstrap", address)
	b.wantObjects(heir.Serve("--take-over", "--phrase-file", b.kit))
}

// The nodes have stopped waiting for a gateway that was only cut off.
func TestAGatewayReturnsAfterItsLogsWereHandedOver(t *testing.T) {
	alone.Run(t, func() {
		Play(t, 1, func(s *Street) {
			b := newBucketStory(s, 1)
			g := b.serve()
			b.owner.Machine.SetCut(true)
			s.Await("the copies", time.Minute, timeToHeal, func() bool { return b.running[0].NodeStatus().Logs.Files > 4 })
			b.owner.Machine.SetCut(false)
			b.wantObjects(g)
		})
	})
}

// Three seats hand nothing over, as nodes of 1.7.0 would not. Two of them die, and every shard is repaired.
func TestMarginsCountALogThatHasNotHealed(t *testing.T) {
	alone.Run(t, func() {
		Play(t, 1, func(s *Street) {
			b := newBucketStory(s, 1)
			founders := b.founders
			for _, shop := range founders[1:] {
				shop.StopNode()
				path := shop.Path("node", "node.toml")
				text, err := os.ReadFile(path)
				s.Must(err)
				s.Must(os.WriteFile(path, bytes.Replace(text, []byte("repair_after = '2m'"), []byte("repair_after = '10h'"), 1), 0o600))
				shop.StartNode()
			}
			b.serve().Kill()
			b.admit(4)
			for _, shop := range founders[2:] {
				b.lose(shop)
				b.heal()
			}
			if v, _ := founders[0].NodeStatus().Weakest(); v.Level != margin.Critical || v.DataGoneAfter != 1 {
				s.Errorf("with two rows left: %+v", v.Report)
			}
			b.wantObjects(b.owner.Serve("--without", founders[2].Name, "--without", founders[3].Name))
			s.Await("the alarm to end", 20*time.Second, timeToHeal, func() bool {
				v, _ := founders[0].NodeStatus().Weakest()
				return v.Level == margin.Whole
			})
		})
	})
}
