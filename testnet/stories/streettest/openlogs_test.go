//go:build slow

package streettest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/internal/dev/alone"
	"holdfast/placement/margin"
)

const (
	pastGrace  = 150 * time.Second // a little more than openShop's repair_after, and the vault's absent-after
	timeToHeal = 15 * time.Minute  // at most
)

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
