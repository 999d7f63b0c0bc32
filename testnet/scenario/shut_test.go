//go:build slow

package scenario

import (
	"context"
	"io"
	"net"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/testnet"
)

// forwarding is that of a node's router: it passes connections from outside on to the node, which
// tells others the address of the forwarding alone.
type forwarding struct {
	outside string // HOST:PORT
	dir     string // of the node
	close   func() // ends it, and all that it passes on
}

func (f *forwarding) open(t *testing.T) {
	t.Helper()
	l, err := net.Listen("tcp4", f.outside)
	must(t, err)
	f.outside = l.Addr().String()
	ctx, end := context.WithCancel(context.Background())
	var work sync.WaitGroup
	work.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			work.Go(func() { f.pass(ctx, c) })
		}
	})
	f.close = func() { end(); l.Close(); work.Wait() }
}

func (f *forwarding) pass(ctx context.Context, c net.Conn) {
	defer c.Close()
	config, err := nodeconfig.ReadConfig(f.dir)
	if err != nil {
		return // it is being made
	}
	d, err := net.Dial("tcp4", "127.0.0.1:"+path.Base(config.Listen[0]))
	if err != nil {
		return
	}
	defer d.Close()
	defer context.AfterFunc(ctx, func() { c.Close(); d.Close() })()
	var both sync.WaitGroup
	one := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // until one of them ends
		to.Close()
		from.Close()
	}
	both.Go(func() { one(c, d) })
	both.Go(func() { one(d, c) })
	both.Wait()
}

// The routers of two nodes lose their forwarding. These nodes still reach all others, and are
// connected to them; nobody can dial them. They say so wherever their operators look, get no new
// shards, and what they hold is rebuilt elsewhere. With the forwarding back, all is well again.
func TestNodesBehindClosedRouters(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	dir, routers := t.TempDir(), map[string]*forwarding{}
	for _, name := range []string{"node-5", "node-6"} {
		r := &forwarding{outside: "127.0.0.1:0", dir: filepath.Join(dir, "net", "nodes", name)}
		r.open(t)
		t.Cleanup(func() { r.close() })
		routers[name] = r
	}
	announce := func(name string, c *nodeconfig.Config) {
		soakPace(name, c)
		if r := routers[name]; r != nil {
			_, port, _ := net.SplitHostPort(r.outside)
			c.Announce = []string{"/ip4/127.0.0.1/tcp/" + port}
		}
	}
	w := newWorld(t, Config{Dir: dir, Network: testnet.Config{Nodes: 6, Node: announce}, Code: "2/4", Seed: newSeed(t), Before: onlyOthers(routers)})
	for range 3 {
		must(t, w.Tree.Change())
		w.complete(t)
	}
	for name := range routers {
		w.backUpOnto(t, name) // members audit only nodes that hold shards
	}
	for _, r := range routers {
		r.close()
	}
	for name := range routers {
		w.wantAlertsBesides(t, name, isOfMargin, "network")
		if said, _, err := w.Net.Readyz(t.Context(), name); err != nil || !strings.Contains(said, "[-]reachable no") {
			t.Errorf("%s: /readyz: %s, %v", name, said, err)
		}
	}
	w.wantAlertsBesides(t, "node-1", isOfMargin) // holders that no member can dial count as lost
	before := map[string]int{}
	for name := range routers {
		wait(t, name+" is silent to a member, and connected to all that can be dialled", func() bool {
			return w.silent(t, "node-1", name) && w.peers(t, name) >= 4
		})
		before[name] = shards(t, w.Net, name)
	}
	must(t, w.Tree.Change())
	w.certified(t)
	_, err := w.Whole(t.Context())
	must(t, err)
	for name, r := range routers {
		if n := shards(t, w.Net, name); n > before[name] {
			t.Errorf("%s has got %d shards while nobody could dial it", name, n-before[name])
		}
		r.open(t)
		w.wantAlertsBesides(t, name, isOfMargin) // a member without shards counts as silent until the next catching up
	}
	w.complete(t)
}

// backUpOnto makes backups until a node holds a shard. Where there are spare nodes, any one may have none.
func (w *World) backUpOnto(t *testing.T, name string) {
	t.Helper()
	for backups := 0; shards(t, w.Net, name) == 0; backups++ {
		if backups == 100 {
			t.Fatalf("%s has no shard after %d backups", name, backups)
		}
		must(t, w.Tree.Change())
		w.complete(t)
	}
}

// silent reports whether a member's audits have found a holder silent.
func (w *World) silent(t *testing.T, member, holder string) bool {
	t.Helper()
	m, err := node.Ask(t.Context(), w.Net.NodeDir(member))
	must(t, err)
	h, err := node.Ask(t.Context(), w.Net.NodeDir(holder))
	must(t, err)
	for _, v := range m.Vaults {
		for _, one := range v.Holders {
			if one.Node == h.Node {
				return one.State == string(ledger.HolderSuspect) || one.State == string(ledger.HolderGone)
			}
		}
	}
	return false
}

func (w *World) peers(t *testing.T, name string) int {
	t.Helper()
	s, err := node.Ask(t.Context(), w.Net.NodeDir(name))
	must(t, err)
	return s.Peers
}

// onlyOthers leaves the merchant the addresses of nodes without a router: whoever makes a vault has
// those that others tell him.
func onlyOthers(routers map[string]*forwarding) func(context.Context, *testnet.Network) error {
	return func(_ context.Context, n *testnet.Network) error {
		var addrs []string
		for i, name := range n.Names() {
			if routers[name] == nil {
				addrs = append(addrs, n.Bootstrap()[i])
			}
		}
		return os.WriteFile(n.BootstrapFile(), []byte(strings.Join(addrs, "\n")+"\n"), 0o600)
	}
}
