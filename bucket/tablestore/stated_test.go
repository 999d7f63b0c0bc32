package tablestore_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/internal/ident"
	"holdfast/store/logs"
)

// crashed is a vault whose gateway has died with open logs at the nodes 0 to 3. The nodes 4 to 7 are its members now.
type crashed struct {
	*memvault.Vault
	t       *testing.T
	objects objects
	first   int // the length of each row before the last write
}

func afterACrash(t *testing.T, test func(c crashed)) {
	inVault(t, 8, func(t *testing.T, v *memvault.Vault) {
		g, c := start(t, v, 1), crashed{Vault: v, t: t, objects: objects{}}
		c.objects.put(g, "first", 3000)
		time.Sleep(time.Second) // of synthetic time, for the last row
		_, row := c.row(0)
		c.first = len(row)
		c.objects.put(g, "last", 3000)
		time.Sleep(time.Second)
		g.kill()
		if err := v.Repair(); err != nil {
			t.Fatal(err)
		}
		v.Amend(func(terms *tablestore.Terms) {
			terms.Members = nil
			for _, n := range v.Nodes[4:] {
				terms.Members = append(terms.Members, n.Seat)
			}
		})
		for _, n := range v.Nodes[:4] {
			n.Set(memvault.Down)
		}
		test(c)
	})
}

func (c crashed) row(seat int) (logs.Name, []byte) {
	all := c.Nodes[seat].Uncovered()
	name := slices.MaxFunc(slices.Collect(maps.Keys(all)), logs.Name.Compare)
	return name, all[name]
}

func (c crashed) plantCopy(name logs.Name, data []byte, at []*memvault.Node) {
	name.Copy = logs.CopyOf(ident.SumRaw(data).Hash())
	for _, n := range at {
		n.Plant(name, data)
	}
}

// state gives all members a statement about a seat's row, under the seat's name. The signer is the number of a node.
func (c crashed) state(seat, signer int, data []byte) {
	name, _ := c.row(seat)
	stated := logs.Stated(logs.File{Name: name, Size: int64(len(data))}, data)
	_, file, err := logs.SignStatement(memvault.Key(byte(100+signer)), ident.SumDagCBOR([]byte("vault")),
		logs.Statement{Lane: name.Lane, Epoch: name.Epoch, Files: []logs.StatedFile{stated}})
	if err != nil {
		c.t.Fatal(err)
	}
	c.plantCopy(logs.StatementName(name.Lane, name.Epoch, c.Nodes[seat].Node), file, c.Nodes[4:])
}

// handOver gives all members the seats' statements, and some of them the rows.
func (c crashed) handOver(keepers []*memvault.Node, seats ...int) {
	for _, seat := range seats {
		name, data := c.row(seat)
		c.state(seat, seat, data)
		c.plantCopy(name, data, keepers)
	}
}

// restart starts the device without its local copy, and reports whether it writes. It must then have all objects.
func (c crashed) restart() (writes bool) {
	c.t.Helper()
	g, err := tryStart(c.t, c.Client(1))
	if _, waits := errors.AsType[*tablestore.UnheardError](err); waits {
		return false
	}
	if err != nil {
		c.t.Fatal(err)
	}
	defer g.kill()
	time.Sleep(time.Minute) // of synthetic time
	if !g.writes() {
		return false
	}
	c.objects.areIn(c.t, g)
	return true
}

func TestStatementsAnswerForSeatsThatAreGone(t *testing.T) {
	for _, seats := range [][]int{{0, 1, 2, 3}, {1, 2, 3}} {
		t.Run(fmt.Sprint(seats), func(t *testing.T) {
			afterACrash(t, func(c crashed) {
				c.handOver(c.Nodes[4:], seats...)
				c.Nodes[4].Set(memvault.Lying)
				report, err := tablestore.Inspect(c.t.Context(), c.Client(9))
				if err != nil || !report.Restartable || len(report.Open) != 1 || !report.Open[0].Safe() {
					c.t.Errorf("%+v, %v", report, err)
				}
				if !c.restart() {
					c.t.Error("the gateway waits")
				}
			})
		})
	}
}

func TestNoOtherNodeSaysWhereASeatsLogEnds(t *testing.T) {
	afterACrash(t, func(c crashed) {
		for seat := range 4 {
			name, data := c.row(seat)
			c.state(seat, 4, data[:c.first])
			c.plantCopy(name, data[:c.first], c.Nodes[4:])
		}
		if c.restart() {
			c.t.Error("the gateway starts on a liar's word")
		}
	})
}

// The only keeper lists the rows, and sends wrong bytes.
func TestAStatementNeedsAnHonestKeeper(t *testing.T) {
	afterACrash(t, func(c crashed) {
		c.handOver(c.Nodes[4:5], 0, 1, 2, 3)
		for name, data := range c.Nodes[4].Uncovered() {
			if !name.IsStatement() {
				clear(data[c.first:])
				c.Nodes[4].Plant(name, data)
			}
		}
		if c.restart() {
			c.t.Error("the gateway starts without the rows")
		}
	})
}

func TestJunkCrowdsOutNoCopy(t *testing.T) {
	afterACrash(t, func(c crashed) {
		c.handOver(c.Nodes[4:], 1, 2, 3)
		name, _ := c.row(0)
		for range 20 {
			c.plantCopy(name, noise(100), c.Nodes[4:])
		}
		if !c.restart() {
			c.t.Error("the gateway waits")
		}
	})
}

// All seats were removed. The one member that answers at once shows none of their copies.
func TestRemovedSeatsAreNotEmptyBeforeTheMembersHaveAnswered(t *testing.T) {
	afterACrash(t, func(c crashed) {
		c.handOver(c.Nodes[5:], 0, 1, 2, 3)
		c.Nodes[4].Wipe()
		c.Amend(func(terms *tablestore.Terms) { terms.Admitted = terms.Admitted[4:] })
		client := c.Client(9)
		client.Intercept(func(method string, done bool) error {
			if method == "Manifest" && done {
				for _, n := range c.Nodes[5:] {
					n.Set(memvault.Hung)
				}
			}
			return nil
		})
		s, err := tablestore.OpenNewest(c.t.Context(), client, c.t.TempDir())
		if err != nil {
			c.t.Fatal(err)
		}
		defer s.Close()
		if s.Complete {
			c.t.Error("the table counts as complete without the confirmed writes")
		}
	})
}

// All seats were removed. The members have their statements, and too few have their rows.
func TestARemovedSeatThatHasStatedMoreIsWaitedFor(t *testing.T) {
	afterACrash(t, func(c crashed) {
		c.handOver(nil, 0, 1, 2, 3)
		c.Amend(func(terms *tablestore.Terms) { terms.Admitted = terms.Admitted[4:] })
		if c.restart() {
			c.t.Error("the gateway starts without the stated writes")
		}
		g := start(c.t, c.Vault, 1, func(config *tablestore.Config) {
			for _, n := range c.Nodes[:4] {
				config.Without = append(config.Without, n.Node)
			}
		})
		eventually(c.t, "the gateway writes without the named seats", g.writes)
	})
}

func TestAWriterLeavesAnAbandonedEpoch(t *testing.T) {
	for seats, within := range map[int]time.Duration{1: 25 * time.Hour, 4: time.Minute} {
		t.Run(fmt.Sprint(seats), func(t *testing.T) {
			inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
				var ahead atomic.Int64
				clock := func(c *tablestore.Config) {
					c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
				}
				g, o := start(t, v, 1, clock), objects{}
				o.put(g, "before", 3000)
				for name := range v.Nodes[0].Uncovered() {
					for _, n := range v.Nodes[:seats] {
						n.Abandon(name.Epoch)
					}
				}
				ahead.Store(int64(within))
				eventually(t, "a new epoch begins", func() bool { return g.Stats().Epochs == 2 && g.writes() })
				o.put(g, "after", 3000)
				o.areInVault(t, v)
			})
		})
	}
}
