//go:build slow

package crowd

import (
	"cmp"
	"errors"
	"flag"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/testnet"
)

var (
	nodes       = flag.Int("crowd-nodes", 40, "the nodes of BenchmarkNodes, a multiple of 10; the code is a fifth of them out of half")
	lostMembers = flag.Int("crowd-lost-members", 6, "how many of the lost nodes are members of the vault, at most")
)

const (
	wideBackups = 8
	wideSize    = 1 << 20 // bytes that each backup adds
)

// BenchmarkNodes loses as many nodes for good as a vault's code allows: 12 of 40 at 8/20. It fails unless the data
// can be restored at once, the others rebuild every shard, and the data survives a second loss of that size.
// If more than six of the 20 members are lost, the others cannot confirm the loss, and the benchmark fails.
func BenchmarkNodes(b *testing.B) {
	ctx, code := b.Context(), erasure.Code{K: *nodes / 5, N: *nodes / 2}
	n := must(testnet.Up(ctx, testnet.Config{Dir: b.TempDir(), Nodes: *nodes, Program: *program, Attached: true, Node: quickRepair}))
	stopWith(b, n)
	s := shop(filepath.Join(b.TempDir(), "shop"))
	members := must(s.create(ctx, n.Bootstrap(), code)).Members
	for i := range wideBackups {
		check(retry(func() error { return s.backup(ctx, strconv.Itoa(i), wideSize) }))
	}
	shards := shardsOn(b, n, n.Names())
	left := lose(b, n, n.Names(), code.N-code.K, members, *lostMembers)
	progress("%d members; %d of %d shards are left", len(members), shardsOn(b, n, left), shards)
	b.ReportMetric(float64(shards-shardsOn(b, n, left)), "lost-shards")
	before := usageOf(n, left)
	if err := s.restore(ctx); err != nil {
		b.Errorf("restore after the loss: %v", err)
	}
	until(b, "repair", func() error { return whole(b, n, left, code.N) })
	after := usageOf(n, left)
	b.ReportMetric((after.cpu - before.cpu).Seconds(), "repair-CPU-s/node")
	b.ReportMetric(float64(after.peak)/1e6, "peak-MB")
	lose(b, n, left, code.N-code.K, members, 0)
	if err := s.restore(ctx); err != nil {
		b.Errorf("restore after the second loss: %v", err)
	}
}

// quickRepair shortens the day for which a silent holder is awaited to two minutes.
func quickRepair(_ string, c *nodeconfig.Config) {
	c.AuditEvery, c.RepairAfter = nodeconfig.Duration(time.Minute), nodeconfig.Duration(2*time.Minute)
	c.RepairTurn = nodeconfig.Duration(time.Minute)
}

// lose kills some of the nodes, and returns the others. It takes up to ofMembers members, and then other nodes.
// Among each, those with the most shards go first.
func lose(b *testing.B, n *testnet.Network, names []string, count int, members []ledger.Member, ofMembers int) (left []string) {
	shards := map[string]int64{}
	var voters, holders []string
	for _, name := range names {
		shards[name] = shardsOn(b, n, []string{name})
	}
	for _, name := range slices.SortedFunc(slices.Values(names), func(x, y string) int { return cmp.Compare(shards[y], shards[x]) }) {
		if slices.ContainsFunc(members, func(m ledger.Member) bool { return m.Name == n.OperatorOf(name) }) {
			voters = append(voters, name)
		} else {
			holders = append(holders, name)
		}
	}
	ofMembers = min(ofMembers, count, len(voters))
	order := slices.Concat(voters[:ofMembers], holders, voters[ofMembers:])
	for _, name := range order[:count] {
		must(n.Break(b.Context(), testnet.Kill, name))
	}
	return order[count:]
}

func shardsOn(b *testing.B, n *testnet.Network, names []string) (shards int64) {
	for _, name := range names {
		until(b, "status of "+name, func() error {
			s, err := node.Ask(b.Context(), n.NodeDir(name))
			if err == nil && s.Reason != "" {
				return errors.New(s.Reason)
			}
			shards += s.Shards
			return err
		})
	}
	return shards
}
