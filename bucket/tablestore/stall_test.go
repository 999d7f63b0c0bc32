package tablestore_test

import (
	"testing"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore/memvault"
)

// One operator is gone, so the rewind needs all three others. One of those hangs for a minute.
func TestARewindWaitsForAHolderThatHangs(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		for _, key := range []string{"a1", "a2", "a3", "a4"} {
			o[key] = nil
			row := table.Row{Key: []byte(key), Value: make([]byte, 300_000)} // so that it takes several transactions
			if err := g.Update(t.Context(), func(tx table.Tx) error { tx.Put(row); return nil }); err != nil {
				t.Fatal(err)
			}
		}
		good := o.now()
		for key := range good.objects {
			o.remove(g, key)
		}
		v.Nodes[0].Set(memvault.Down)
		began := time.Now()
		err := g.tryRewind("a", good.at, func() error {
			v.Nodes[1].Set(memvault.Hung)
			time.AfterFunc(time.Minute, func() { v.Nodes[1].Set(memvault.Up) })
			return nil
		})
		if err != nil || time.Since(began) < time.Minute {
			t.Fatalf("the rewind has ended after %v: %v", time.Since(began), err)
		}
		if back, err := readAll(t.Context(), g); err != nil || len(back) != len(good.objects) {
			t.Fatalf("%d objects are back: %v", len(back), err)
		}
	})
}
