package traffic

import (
	"fmt"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
)

// This file holds the rule of how much proof may be asked of a node.
//
// SPEC: A holder gives at most 1,024 groups and 16 full pages per minute, peer and vault, and then refuses as
// busy.
// A page with few shards costs less, so that all of an inventory's buckets can be listed in a minute where they
// are small.

const (
	// GroupsPerMinute and PagesPerMinute are the allowance of one peer in one vault.
	GroupsPerMinute = 1024
	PagesPerMinute  = 16
	LeastPage       = 1. / 32 // of a page, for one with few shards

	maxAskers = 4096 // peers and vaults that are counted at once
)

// ProofLimiter is what each peer may still ask of each vault. What was used comes back
// evenly, in a minute. The zero value is full for everybody.
type ProofLimiter struct {
	mu   sync.Mutex
	used map[ProofAsker]proofAllowance
}

// ProofAsker is a peer in one vault.
type ProofAsker struct {
	Vault ident.CID
	Peer  ident.PublicKey
}

type proofAllowance struct {
	groups, pages float64 // used
	at            time.Time
}

// Take takes from a peer's allowance, or returns shardrpc.ErrBusy and takes nothing.
func (a *ProofLimiter) Take(of ProofAsker, groups, pages float64, now time.Time) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	u := a.used[of].after(now)
	if u.groups+groups > GroupsPerMinute || u.pages+pages > PagesPerMinute {
		return fmt.Errorf("%w: %d groups and %d pages of inventory a minute", shardrpc.ErrBusy, GroupsPerMinute, PagesPerMinute)
	}
	if _, known := a.used[of]; !known {
		a.makeRoom()
	}
	u.groups, u.pages = u.groups+groups, u.pages+pages
	a.used[of] = u
	return nil
}

// Charge takes what has turned out to be the cost of something, also if that is more
// than there is left.
func (a *ProofLimiter) Charge(of ProofAsker, pages float64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if u, known := a.used[of]; known {
		u.pages += pages
		a.used[of] = u
	}
}

// after is what is still used later. A clock that was set back gives nothing back.
func (u proofAllowance) after(now time.Time) proofAllowance {
	minutes := max(now.Sub(u.at).Minutes(), 0)
	return proofAllowance{max(u.groups-minutes*GroupsPerMinute, 0), max(u.pages-minutes*PagesPerMinute, 0), now}
}

// makeRoom forgets any one asker if there are too many. Keys and vaults cost nothing, so refusing new
// askers would stop no flood, and would let a stranger make this node refuse its vaults' audits.
func (a *ProofLimiter) makeRoom() {
	if a.used == nil {
		a.used = map[ProofAsker]proofAllowance{}
	}
	for of := range a.used {
		if len(a.used) < maxAskers {
			return
		}
		delete(a.used, of)
	}
}
