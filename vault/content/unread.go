package content

import (
	"context"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
)

// unread gathers which shards this session could not read. Members hear of them at its
// end: they read for themselves, so that a holder that passes audits and refuses its
// readers is found out. It is safe for concurrent use.
type unread struct {
	mu     sync.Mutex
	shards []ledger.ShardName
	of     map[ident.PublicKey]int
}

const (
	// unreadOfOne is how many shards of one holder are named: a holder that is away has
	// failed for all.
	unreadOfOne = 8

	// tellLimit is how long the end of a session waits for members at most.
	tellLimit = 200 * time.Millisecond
)

func (u *unread) note(node ident.PublicKey, ref shardrpc.Ref) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.shards) == ledgerrpc.MaxUnread || u.of[node] == unreadOfOne {
		return
	}
	if u.of == nil {
		u.of = map[ident.PublicKey]int{}
	}
	u.of[node]++
	u.shards = append(u.shards, ledger.ShardName{Segment: ref.Segment, Index: int64(ref.Index)})
}

// take returns what was noted, once.
func (u *unread) take() []ledger.ShardName {
	u.mu.Lock()
	defer u.mu.Unlock()
	all := u.shards
	u.shards, u.of = nil, nil
	return all
}

// Failing names the operators whose nodes failed to send a shard since the last TellUnread. It is
// called when nothing is read any more.
func (fet *Fetcher) Failing() (names []string) {
	fet.unread.mu.Lock()
	defer fet.unread.mu.Unlock()
	for node := range fet.unread.of {
		names = append(names, fet.hanging.name(node))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// TellUnread tells all members what could not be read, if anything. It may fail: nothing
// depends on it.
func (fet *Fetcher) TellUnread() {
	shards := fet.unread.take()
	if len(shards) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), tellLimit)
	defer cancel()
	var all sync.WaitGroup
	for _, m := range fet.Charter().Members {
		all.Go(func() {
			if _, err := fet.Member(m).Unread(ctx, fet.Vault(), shards); err != nil {
				fet.Options.Log.Debug("cannot report unreadable shards to a member", "member", m.Name, "reason", err)
			}
		})
	}
	all.Wait()
}
