package peers

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"time"

	"holdfast/internal/bg"
)

// CloneWatch remembers whether another process runs with this node's key: the folder, or the
// machine, was copied, and both copies run. Each takes shards of which the other knows nothing,
// and votes without the other's memory. So they take nothing new until one is ended.
type CloneWatch struct {
	CloneWatchConfig
	loop *bg.Loop

	mu    sync.Mutex
	addrs []string
	seen  time.Time
}

// CloneWatchConfig holds the dependencies of a CloneWatch.
type CloneWatchConfig struct {
	Find func(ctx context.Context) (addrs []string, suspect bool, err error)
	Now  func() time.Time
	Log  *slog.Logger
}

const (
	copiesEvery = time.Minute
	copiesSoon  = 10 * time.Second // after a first sign
	copiesLast  = 15 * time.Minute // one that was not seen for so long has ended
)

// NewCloneWatch returns a CloneWatch that is idle until Run is called.
func NewCloneWatch(config CloneWatchConfig) *CloneWatch {
	c := &CloneWatch{CloneWatchConfig: config}
	c.loop = bg.NewLoop("look for a copy of the node", copiesEvery, c.look, bg.First(copiesSoon), bg.Log(c.Log))
	return c
}

// Run looks for clones of this node until ctx ends.
func (c *CloneWatch) Run(ctx context.Context) error { return c.loop.Run(ctx) }

// look asks once. After a first sign it asks until it is sure, or the other one would have had
// the time to look as well.
func (c *CloneWatch) look(ctx context.Context) error {
	for left := 1; left > 0; left-- {
		addrs, suspect, err := c.Find(ctx)
		if err != nil {
			c.Log.Debug("cannot check now whether a copy of this node is running", "reason", err)
			return nil
		}
		if len(addrs) > 0 {
			c.mu.Lock()
			c.addrs, c.seen = addrs, c.Now()
			c.mu.Unlock()
			return nil
		}
		if suspect {
			left = 2 + int(copiesEvery/copiesSoon)
		}
		if left == 1 {
			return nil
		}
		select {
		case <-time.After(copiesSoon):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// Addrs returns where another process with this node's key is, "" if there is none.
func (c *CloneWatch) Addrs() string {
	if c == nil {
		return ""
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.seen.IsZero() || c.Now().Sub(c.seen) > copiesLast {
		return ""
	}
	return strings.Join(c.addrs, ", ")
}
