package s3

import (
	"context"
	"net/http"
	"sync"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/gateway/spool"
)

// leastTransfers is what a tenant may run even without room for spools: half of the downloads that memory has room for.
const leastTransfers = 6

// tenant is whom a request counts for. Groups are compared first, so more prefixes or keys do not give a client more.
type tenant struct{ group, member string }

// tenant needs a request with a key. The name of a key has no slash, so it is never the group of a derived one.
func (c *call) tenant() tenant {
	if c.who.Derived() {
		r := c.who.Rights[0]
		return tenant{r.Bucket + "/" + bucket.TopPrefix(r.Prefix), r.Prefix}
	}
	return tenant{c.who.Name, c.bucket + "/" + bucket.TopPrefix(c.key)}
}

// loads counts what tenants hold. A tenant without a member stands for its whole group.
type loads map[tenant]int64

func (l loads) ofGroup(t tenant) int64 { return l[tenant{group: t.group}] }

func (l loads) add(t tenant, n int64) {
	for _, key := range []tenant{t, {group: t.group}} {
		if l[key] += n; l[key] == 0 {
			delete(l, key)
		}
	}
}

// transfers counts the running requests that may need a spool. It is safe for concurrent use.
type transfers struct {
	mu      sync.Mutex
	running loads
	// widest has the largest share of each group since it last ran nothing. Shares shrink as spools grow, and one
	// tenant would otherwise come to fill its group's.
	widest map[string]int64
	ended  chan struct{} // is closed and replaced whenever one ends
}

func newTransfers() *transfers {
	return &transfers{running: loads{}, widest: map[string]int64{}, ended: make(chan struct{})}
}

// enter waits until a tenant runs fewer transfers than its share, and its group fewer than one and a half times that.
// It returns how many the group runs then.
func (all *transfers) enter(ctx context.Context, t tenant, share int64) (int64, error) {
	all.mu.Lock()
	for all.running[t] >= share || all.running.ofGroup(t) >= 3*max(share, all.widest[t.group])/2 {
		ended := all.ended
		all.mu.Unlock()
		select {
		case <-ended:
		case <-ctx.Done():
			return 0, ctx.Err()
		}
		all.mu.Lock()
	}
	defer all.mu.Unlock()
	all.running.add(t, 1)
	all.widest[t.group] = max(share, all.widest[t.group])
	return all.running.ofGroup(t), nil
}

func (all *transfers) leave(t tenant) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.running.add(t, -1); all.running.ofGroup(t) == 0 {
		delete(all.widest, t.group)
	}
	close(all.ended)
	all.ended = make(chan struct{})
}

// admit counts the request as a transfer until it ends. Anonymous requests have a budget of their own instead.
//
// SPEC: A tenant's transfers may take half of the room that is left for spools, at 1 MiB each.
func (c *call) admit(b budget) error {
	if c.who == nil || c.leave != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(c.ctx(), crampedWait)
	defer cancel()
	t := c.tenant()
	room := spool.Room(c.config.SpoolDir) / 2
	running, err := b.transfers.enter(ctx, t, max(leastTransfers, room/table.ChunkSize))
	if err != nil {
		return refuse(http.StatusServiceUnavailable, "SlowDown", "This key or prefix has too many running transfers. Try again.")
	}
	c.leave = func() { b.transfers.leave(t) }
	c.crowded = 2*running*firstTurn > room
	return nil
}
