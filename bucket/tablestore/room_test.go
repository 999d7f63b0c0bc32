package tablestore_test

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore/memvault"
)

// A backup may fill the holders between two of the writer's regular questions.
func TestFastUploadsLeaveTheReserveWhenRoomShrinks(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		limit := func(quota int64) {
			for _, n := range v.Nodes {
				n.Limit(quota)
			}
		}
		limit(64 << 20)
		g := start(t, v, 1)
		objects{}.put(g, "a", 100)
		time.Sleep(journal.Ping * 3 / 2)
		limit(12 << 20)
		var err error
		for i := 0; err == nil; i++ {
			err = g.tryPut(fmt.Sprint(i), noise(1<<20))
			synctest.Wait()
		}
		if !errors.Is(err, table.ErrFull) {
			t.Fatalf("the last upload: %v", err)
		}
		if err := g.tryDelete("a"); err != nil {
			t.Errorf("a deletion: %v", err)
		}
	})
}
