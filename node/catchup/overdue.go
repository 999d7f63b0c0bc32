package catchup

import (
	"context"
	"time"

	"golang.org/x/sync/singleflight"

	"holdfast/internal/ident"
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
		err = r.fromAll(ctx, chain, checkEach)
	}
	r.logGap(vault, err)
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, waits := r.since[vault]; waits {
		r.since[vault] = time.Now()
	}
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
