package tablestore_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
)

func TestFullNodesCanBeEmptied(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		for _, n := range v.Nodes {
			n.Limit(18 << 20)
		}
		g, o := start(t, v, 1), objects{}
		for refusals := 0; refusals < 3; {
			key, content := fmt.Sprint(len(o)), noise(1<<20)
			if err := g.tryPut(key, content); err == nil {
				o[key], refusals = content, 0
			} else if refusals++; !errors.Is(err, table.ErrFull) {
				t.Fatal(err)
			} else {
				time.Sleep(time.Minute) // a commit may make room
			}
		}
		if st := g.Stats(); len(o) < 8 || st.Warning == "" || st.Epochs != 1 {
			t.Fatalf("full after %d objects: %+v", len(o), st)
		}
		v.Nodes[0].Set(memvault.Down)
		g.kill()
		g = start(t, v, 1)
		for key := range o {
			if err := errors.Join(g.tryDelete(key), g.tryPut("more", noise(1<<20))); !errors.Is(err, table.ErrFull) {
				t.Fatal(err)
			}
			delete(o, key)
		}
		o.areIn(t, g)
		g.commit()
		g.commit()
		keepOnlyNewest(v)
		eventually(t, "there is room", func() bool { return g.Stats().Warning == "" })
		o.put(g, "again", 1<<20)
		o.areInVault(t, v)
	})
}

func TestAHungHolderDelaysARestartBriefly(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.put(g, "a", 100)
		g.kill()
		v.Nodes[0].Set(memvault.Hung)
		began := time.Now()
		if g = start(t, v, 1, in(g.dir)); !g.writes() || time.Since(began) > time.Second {
			t.Errorf("after %v: %+v", time.Since(began), g.Stats())
		}
		o.areIn(t, g)
	})
}

func TestStateNamesTheWaitForAnotherCommand(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g := start(t, v, 1, func(c *tablestore.Config) { c.Waits = func() bool { return true } })
		if st := g.Stats(); st.Why != "" || !errors.Is(st.Trouble, tablestore.ErrWaits) {
			t.Errorf("while it writes: %+v", st)
		}
		v.Nodes[0].Set(memvault.Down)
		v.Nodes[1].Set(memvault.Down)
		want := table.ErrUnavailable.Error() + "; " + tablestore.ErrWaits.Error()
		eventually(t, "it says why", func() bool { return g.State().Why == want })
	})
}
