package tablestore_test

import (
	"slices"
	"testing"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
)

// zoned is a ledger in which each node's zone is one letter of a text.
type zoned struct {
	tablestore.Ledger
	nodes []*memvault.Node
	zones string
}

func (z zoned) Zone(seat tablestore.Seat) string {
	return string(z.zones[slices.IndexFunc(z.nodes, func(n *memvault.Node) bool { return n.Seat == seat })])
}

func startInZones(t *testing.T, v *memvault.Vault, zones string, own bool) *gateway {
	v.Amend(func(t *tablestore.Terms) { t.OwnStore = own })
	return start(t, v, 1, func(c *tablestore.Config) { c.Ledger = zoned{c.Ledger, v.Nodes, zones} })
}

func TestAnAcknowledgedWriteOutlivesEitherDisk(t *testing.T) {
	const disks = "aabb"
	for slow := range disks {
		inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
			g, o := startInZones(t, v, disks, true), objects{}
			v.Nodes[slow].Set(memvault.Hung)
			defer time.AfterFunc(4*time.Second, func() { v.Nodes[slow].Set(memvault.Up) }).Stop()
			o.put(g, "a", 100)
			g.kill()
			for i, n := range v.Nodes {
				if n.Set(memvault.Up); disks[i] != disks[slow] {
					n.Wipe()
				}
			}
			o.areIn(t, start(t, v, 1))
		})
	}
}

// The clock is synthetic, so a write takes no time unless it waits for the last seat.
func TestAWriteWaitsOnlyForAHealthySeatThatSavesItFromADisk(t *testing.T) {
	for name, c := range map[string]struct {
		zones      string
		own, waits bool
		last       memvault.Mode
	}{
		"two disks":                  {"aabb", true, true, memvault.Hung},
		"a seat that is down":        {"aabb", true, false, memvault.Down},
		"a seat that is full":        {"aabb", true, false, memvault.Full},
		"one disk":                   {"aaaa", true, false, memvault.Hung},
		"a seat alone on its disk":   {"aabc", true, true, memvault.Hung},
		"three disks have the write": {"abcc", true, false, memvault.Hung},
		"a network":                  {"aabb", false, false, memvault.Hung},
	} {
		t.Run(name, func(t *testing.T) {
			inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
				g := startInZones(t, v, c.zones, c.own)
				waits := func() bool {
					began := time.Now()
					objects{}.put(g, "a", 100)
					return time.Since(began) > 0
				}
				for range 2 {
					v.Nodes[3].Set(c.last)
					if first, second := waits(), waits(); first != c.waits || second {
						t.Fatalf("the first write has waited: %v; the second: %v", first, second)
					}
					v.Nodes[3].Set(memvault.Up)
					eventually(t, "the seat catches up", func() bool { return len(g.Stats().Behind) == 0 })
				}
			})
		})
	}
}
