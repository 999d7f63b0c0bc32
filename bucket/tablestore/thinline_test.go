package tablestore_test

import (
	"testing"
	"time"

	"holdfast/bucket/tablestore/memvault"
)

// thinWay makes a round trip last for three leases.
const thinWay = 15 * time.Second

func TestAWriteOutlastsTheLeaseOnAThinLine(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		eventually(t, "the gateway writes", g.writes)
		g.client.Throttle(thinWay)
		o.put(g, "first", 100_000)
		o.put(g, "second", 100_000)
		if state := g.State(); !state.Stale || !state.Writable {
			t.Errorf("after a minute of late answers, the state is %+v", state)
		}
		g.client.Throttle(0)
		eventually(t, "the views are fresh again", g.writes)
		o.areIn(t, g)
	})
}

// The invariant: a busy connection renews no lease. Once a successor has acknowledged a write, no view of the old
// writer is fresh, and the successor has all that the old writer ever acknowledges.
func TestABusyLineMakesNoSecondWriter(t *testing.T) {
	for after := time.Duration(0); after < 5*thinWay; after += 4 * time.Second {
		inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
			old := start(t, v, 1)
			eventually(t, "the gateway writes", old.writes)
			old.client.Throttle(thinWay)
			acknowledged := make(chan objects)
			go func() {
				o := objects{}
				for _, key := range []string{"a", "b", "c", "d", "e"} {
					if content := noise(1000); old.tryPut(key, content) == nil {
						o[key] = content
					}
				}
				acknowledged <- o
			}()
			time.Sleep(after)
			successor := start(t, v, 1)
			eventually(t, "the successor writes", successor.writes)
			objects{}.put(successor, "new", 1000)
			for range 2 * thinWay / time.Second {
				if !old.State().Stale {
					t.Errorf("a takeover after %v: the old writer's view is fresh", after)
				}
				time.Sleep(time.Second)
			}
			promised := <-acknowledged
			has, err := readAll(t.Context(), successor)
			for key := range promised {
				if has[key] == nil {
					t.Errorf("a takeover after %v: the successor lacks %q: %v", after, key, err)
				}
			}
		})
	}
}
