package catchup

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
)

// This file holds the rule that no device is served on old knowledge because its vault waits for its
// turn. A stolen device can fill any queue with invented vaults, so its own request does the asking.
//
// SPEC: If a holder is a minute late in reading a vault's revocations, a device's request makes it read
// them first, for ten seconds at most, once a minute

const (
	overdueAfter = time.Minute
	checkEach    = 3 * time.Second // for the charters, and for each member
	checkLimit   = 10 * time.Second
)

// overdue is which vaults wait to be read. The lock of Revocations guards since.
type overdue struct {
	since  map[ident.CID]time.Time // or since their last check
	checks singleflight.Group
}

// Check reads on in a vault if that is overdue. It is called before a device is served.
func (r *Revocations) Check(ctx context.Context, vault ident.CID) {
	if !r.isOverdue(vault) {
		return
	}
	_, _, _ = r.checks.Do(vault.String(), func() (any, error) {
		if r.isOverdue(vault) {
			r.check(context.WithoutCancel(ctx), vault) // else a device that hangs up would use the check up
		}
		return nil, nil
	})
}

func (r *Revocations) check(ctx context.Context, vault ident.CID) {
	ctx, cancel := context.WithTimeout(ctx, checkLimit)
	defer cancel()
	short, cancel := context.WithTimeout(ctx, checkEach)
	defer cancel()
	chain, err := r.Charters.Newest(short, vault)
	if !chain.IsZero() { // a silent member hides no revocation
		err = r.fromQuorum(ctx, chain)
	}
	r.logGap(vault, err)
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, waits := r.since[vault]; waits {
		r.since[vault] = time.Now()
	}
}

// fromQuorum reads on with all members at once, until a quorum has nothing more, this node included.
// One of them is honest and knows every final entry, so no device waits for a member that is down.
func (r *Revocations) fromQuorum(ctx context.Context, chain ledger.Chain) error {
	ctx, enough := context.WithCancel(ctx)
	defer enough()
	var lacking atomic.Int64
	lacking.Store(int64(chain.Current().Quorum()))
	members.AskAll(ctx, chain.Current().Members, func(ctx context.Context, m ledger.Member) (_ struct{}, err error) {
		if m.Node != r.Node {
			err = r.from(ctx, chain, m, checkEach)
		}
		if err == nil && lacking.Add(-1) == 0 {
			enough()
		}
		return struct{}{}, err
	})
	if lacking.Load() > 0 {
		return members.ErrSilent
	}
	return nil
}

func (r *Revocations) isOverdue(vault ident.CID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	since, waits := r.since[vault]
	return waits && time.Since(since) >= overdueAfter
}

// noteDue notes that these vaults, and no others, wait to be read.
func (r *Revocations) noteDue(vaults []ident.CID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	since := make(map[ident.CID]time.Time, len(vaults))
	for _, v := range vaults {
		if since[v] = r.since[v]; since[v].IsZero() {
			since[v] = time.Now()
		}
	}
	r.since = since
}

func (r *Revocations) noteRead(vault ident.CID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.since, vault)
}
