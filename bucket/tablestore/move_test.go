package tablestore_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
)

// roomFinder gives a full seat to the first node that has room, and always exchanges the first row.
type roomFinder struct {
	tablestore.Ledger
	nodes []*memvault.Node
}

func (f roomFinder) RoomierSeats(ctx context.Context, q tablestore.RoomQuery) []tablestore.Seat {
	seats := slices.Clone(q.Seating.Seats)
	for row, seat := range seats {
		isDrawn := q.Exchange && row == 0
		spare := slices.IndexFunc(f.nodes, func(n *memvault.Node) bool { return !slices.Contains(seats, n.Seat) && q.Spare(ctx, n.Node) > 0 })
		if leaves := isDrawn || q.Spare(ctx, seat.Node) == 0; leaves && spare >= 0 {
			seats[row] = f.nodes[spare].Seat
		}
	}
	return seats
}

func followingRoom(v *memvault.Vault) option {
	return func(c *tablestore.Config) { c.Ledger = roomFinder{c.Ledger, v.Nodes} }
}

func TestFullSeatsAreLeftBeforeARefusal(t *testing.T) {
	inVault(t, 6, func(t *testing.T, v *memvault.Vault) {
		v.Nodes[2].Limit(24 << 20)
		v.Nodes[3].Limit(24 << 20)
		g, o := start(t, v, 1, followingRoom(v)), objects{}
		for i := range 14 {
			o.put(g, fmt.Sprint(i), 2<<20)
			if st := g.Stats(); st.Full || st.Epochs != 1 {
				t.Fatalf("after object %d: %+v", i, st)
			}
		}
		g.kill()
		o.areInVault(t, v)
	})
}

func TestAFullGatewayFindsNewNodes(t *testing.T) {
	// With the smaller quota, the old seats have no room for the commit that leaves them.
	for _, quota := range []int64{4 << 20, 1} {
		inVault(t, 6, func(t *testing.T, v *memvault.Vault) {
			g, o := start(t, v, 1, followingRoom(v)), objects{}
			o.put(g, "a", 100)
			for _, n := range v.Nodes[2:] {
				n.Limit(quota)
			}
			eventually(t, "it is full", func() bool { return g.Stats().Full })
			if err := g.tryPut("b", noise(100)); !errors.Is(err, table.ErrFull) {
				t.Fatalf("an upload to full nodes: %v", err)
			}
			v.Nodes[4].Limit(0)
			v.Nodes[5].Limit(0)
			o["b"] = noise(100)
			began := time.Now()
			eventually(t, "it takes uploads", func() bool { return g.tryPut("b", o["b"]) == nil })
			if took := time.Since(began); took > 35*time.Second {
				t.Errorf("with a quota of %d, it took %v", quota, took)
			}
			o.areInVault(t, v)
		})
	}
}

func TestAnExchangeCopiesNothingAndDelaysNoWrite(t *testing.T) {
	inVault(t, 5, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1, followingRoom(v), func(c *tablestore.Config) { c.CommitAfter = 8 << 20 }), objects{}
		o.put(g, "large", 9<<20)
		eventually(t, "the fifth node has a seat", func() bool {
			began := time.Now()
			o.put(g, fmt.Sprint(len(o)), 100)
			if took := time.Since(began); took > 0 {
				t.Errorf("a write took %v", took)
			}
			return len(v.Nodes[4].Uncovered()) > 0
		})
		if copied := v.Calls("Put"); copied > 0 {
			t.Errorf("%d rows were copied", copied)
		}
		o.areInVault(t, v)
	})
}

// The writer dies after some calls, while its seats fill in turn. Then a node is lost.
func TestNoMoveLosesAnAcknowledgedWrite(t *testing.T) {
	for seed := range uint64(25) {
		inVault(t, 6, func(t *testing.T, v *memvault.Vault) {
			t.Log("seed", seed)
			r := rand.New(rand.NewPCG(seed, 0))
			g, o := start(t, v, 1, followingRoom(v)), objects{}
			for _, i := range r.Perm(4)[:1+r.IntN(2)] {
				v.Nodes[i].Limit(10 << 20)
			}
			g.client.CrashAfter(20 + 4*int(seed))
			for content := noise(100); g.tryPut(fmt.Sprint(len(o)), content) == nil; content = noise(100) {
				o[fmt.Sprint(len(o))] = content
				<-time.After(500 * time.Millisecond)
			}
			g.kill()
			v.Nodes[r.IntN(6)].Wipe()
			g = start(t, v, 1, followingRoom(v))
			eventually(t, "the unacknowledged write is gone", func() bool { return g.tryDelete(fmt.Sprint(len(o))) == nil })
			o.areIn(t, g)
		})
	}
}

// An idle writer cannot notice that a seat was wiped. The renewal that follows tells it.
func TestANewCharterRestoresTheRowsOfAWipedSeat(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.put(g, "a", 100)
		eventually(t, "all seats have it", func() bool { return len(g.Stats().Behind) == 0 })
		v.Nodes[0].Wipe()
		v.Amend(func(t *tablestore.Terms) { t.Charter++ })
		<-time.After(70 * time.Second)
		if st := g.Stats(); st.Uncommitted > 0 || v.Calls("Put") != 1 {
			t.Errorf("%d rows were rebuilt: %+v", v.Calls("Put"), st)
		}
	})
}

// Holders keep room for closing the open logs, so near the end each commit gives some back.
func TestAShortageThatACommitEndsIsNoRefusal(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		for _, n := range v.Nodes {
			n.Limit(32 << 20)
		}
		g := start(t, v, 1, followingRoom(v))
		for i := range 100 {
			time.Sleep(1500 * time.Millisecond)
			wasFull := false
			var err error
			for done := background(func() { err = g.tryPut(fmt.Sprint(i), noise(2<<20)) }); !done(); time.Sleep(50 * time.Millisecond) {
				wasFull = wasFull || g.Stats().Full
			}
			if errors.Is(err, table.ErrFull) {
				eventually(t, "the refusal is reported", func() bool { return g.Stats().Full })
				return
			}
			wronglyFull := wasFull && !g.Stats().Full
			if err != nil || wronglyFull {
				t.Fatalf("upload %d: %v; reported as refused meanwhile: %v", i, err, wasFull)
			}
		}
		t.Fatal("the nodes do not fill")
	})
}

func background(f func()) (done func() bool) {
	var ended atomic.Bool
	go func() {
		defer ended.Store(true)
		f()
	}()
	return ended.Load
}
