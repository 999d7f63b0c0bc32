package upkeep

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/node/findings"
	"holdfast/p2p/ledgerrpc"
)

// This file holds the rule of when a holder withholds a shard: it may pass every audit, and
// still refuse what readers ask for.
//
// SPEC: unreadable for `repair_after` in at least three tries.
// The reason that the holder gives does not matter. What others say they could not read is only a reason to try.
//
// SPEC: The vaults of one subnet may add one while they have no more than remain.
// So strangers' vaults, of whose shards none can be read, keep no other vault's from being remembered.

// reading is how the reads of one shard went lately.
type reading struct {
	by          ident.PublicKey // who has named it; zero for this node
	from        string          // the network that has brought its vault
	named       time.Time
	first, last time.Time // failures since it was last read
	tries       int       // of these
	good        time.Time // when it was last read; zero for not since it was named, or last failed
}

// failing is for how long the shard could not be read.
func (r reading) failing() time.Duration {
	if r.tries < leastTries {
		return 0
	}
	return r.last.Sub(r.first)
}

const (
	leastTries   = 3
	leastShut    = 16   // shards that a holder withholds, and lets none be read
	maxReadings  = 4096 // that are remembered
	maxNamed     = ledgerrpc.MaxUnread
	readAgain    = 8 // tries within the time after which a shard is withheld
	forgetFactor = 2 // times that, after which one that was read, or not tried, is forgotten
	yieldFactor  = 4 // times that, after which one that is still withheld makes room for others
)

// ReadLog remembers which shards could not be read. It is kept in memory alone: what is lost
// is found again. It is safe for concurrent use.
type ReadLog struct {
	after     time.Duration // how long a silent holder is waited for
	now       func() time.Time
	NetworkOf func(vault ident.CID) string // the network that has brought a vault

	mu   sync.Mutex
	rows map[findings.ShardAt]*reading
	read map[ident.PublicKey]time.Time // when a node was last read from, whatever vault it was
}

// NewReadLog returns an empty log. A shard counts as withheld once reads have failed for the given
// time.
func NewReadLog(after time.Duration, now func() time.Time) *ReadLog {
	return &ReadLog{after: after, now: now, NetworkOf: ident.CID.String, rows: map[findings.ShardAt]*reading{}, read: map[ident.PublicKey]time.Time{}}
}

// name takes in that somebody could not read a shard, if there is room: each who names
// some has a small share of it in each vault, so that none keeps the others from being heard.
// Withheld shards may never be repaired: they use up no share, and room only for a time.
func (u *ReadLog) name(by ident.PublicKey, at findings.ShardAt) {
	from := u.NetworkOf(at.Vault)
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.rows[at] != nil {
		return
	}
	own := 0
	for other, r := range u.rows {
		if r.by == by && other.Vault == at.Vault && r.failing() < u.after {
			own++
		}
	}
	if own < maxNamed && u.makeRoom(from) {
		u.rows[at] = &reading{by: by, from: from, named: u.now()}
	}
}

// makeRoom is room for a shard that somebody names. If there is none, one of the network's shards is
// forgotten that has long been withheld. The caller holds the lock.
func (u *ReadLog) makeRoom(from string) bool {
	const most = maxReadings / 2 // the other half is for what this node finds itself
	if u.room(from, most) {
		return true
	}
	for at, r := range u.rows {
		if r.from == from && r.failing() >= yieldFactor*u.after {
			delete(u.rows, at)
			return true
		}
	}
	return false
}

// room reports whether one more may be remembered of a network's vaults. The caller holds the lock.
func (u *ReadLog) room(from string, most int) bool {
	own := 0
	for _, r := range u.rows {
		if r.from == from {
			own++
		}
	}
	left := most - len(u.rows)
	return left > 0 && own <= left
}

// tried takes in how a read by this node went.
func (u *ReadLog) tried(at findings.ShardAt, good bool) {
	from := ""
	if !good {
		from = u.NetworkOf(at.Vault)
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	now, r := u.now(), u.rows[at]
	if good {
		u.read[at.Node] = now
	}
	switch {
	case r == nil && (good || !u.room(from, maxReadings)):
		return
	case r == nil:
		r = &reading{from: from, named: now}
		u.rows[at] = r
	}
	switch {
	case good:
		*r = reading{by: r.by, from: r.from, named: r.named, good: now}
		return
	case r.tries == 0 || now.Sub(r.last) > u.after && r.failing() < u.after || now.Before(r.last):
		r.first, r.tries = now, 0 // nobody has looked for long, or the clock was set
	}
	r.tries, r.last, r.good = r.tries+1, now, time.Time{}
}

// withheld reports whether a shard could not be read for so long.
func (u *ReadLog) withheld(at findings.ShardAt, long time.Duration) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	r := u.rows[at]
	return r != nil && r.tries >= leastTries && r.failing() >= long
}

// found is what this node says of a shard to others.
func (u *ReadLog) found(at findings.ShardAt) ledgerrpc.Readable {
	u.mu.Lock()
	defer u.mu.Unlock()
	switch r := u.rows[at]; {
	case r == nil:
		return ledgerrpc.NotRead
	case r.tries >= leastTries && r.failing() >= u.after:
		return ledgerrpc.Withheld
	case !r.good.IsZero():
		return ledgerrpc.Reads
	}
	return ledgerrpc.NotRead
}

// of lists the shards of a vault that this node could not read for long enough.
func (u *ReadLog) of(vault ident.CID) (all []findings.ShardAt) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for at, r := range u.rows {
		if at.Vault == vault && r.tries >= leastTries && r.failing() >= u.after {
			all = append(all, at)
		}
	}
	return all
}

// due forgets what is settled, and lists what is to be tried again: first those that have
// failed for longest, until that is long enough. A holder that sends many shards slowly would
// else keep all of them from being tried often enough. Networks take turns: a run tries only the
// first few, and invented vaults could always have those.
func (u *ReadLog) due() (all []findings.ShardAt) {
	u.mu.Lock()
	defer u.mu.Unlock()
	now := u.now()
	maps.DeleteFunc(u.rows, func(_ findings.ShardAt, r *reading) bool {
		last := r.named
		for _, t := range []time.Time{r.last, r.good} {
			if t.After(last) {
				last = t
			}
		}
		return now.Sub(last) > forgetFactor*u.after
	})
	maps.DeleteFunc(u.read, func(_ ident.PublicKey, t time.Time) bool { return now.Sub(t) > forgetFactor*u.after })
	for at, r := range u.rows {
		if r.good.IsZero() && now.Sub(r.last) >= u.after/readAgain {
			all = append(all, at)
		}
	}
	rank := func(at findings.ShardAt) (class int, since time.Time) {
		switch r := u.rows[at]; {
		case r.tries == 0:
			return 1, r.named
		case r.failing() >= u.after:
			return 2, r.last
		default:
			return 0, r.first
		}
	}
	slices.SortFunc(all, func(a, b findings.ShardAt) int {
		x, since := rank(a)
		y, other := rank(b)
		return cmp.Or(cmp.Compare(x, y), since.Compare(other))
	})
	turn, had := map[findings.ShardAt]int{}, map[string]int{}
	for _, at := range all {
		turn[at] = had[u.rows[at].from]
		had[u.rows[at].from]++
	}
	slices.SortStableFunc(all, func(a, b findings.ShardAt) int { return cmp.Compare(turn[a], turn[b]) })
	return all
}

// forget drops a shard that is not where it was.
func (u *ReadLog) forget(at findings.ShardAt) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.rows, at)
}

// keep forgets the shards of a vault that are not where they were, so that there is room for
// others.
func (u *ReadLog) keep(vault ident.CID, there func(at findings.ShardAt) bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	maps.DeleteFunc(u.rows, func(at findings.ShardAt, _ *reading) bool { return at.Vault == vault && !there(at) })
}

// shut returns the nodes that have let this one read nothing of a vault for so long, in
// several shards: of such a one the others need not be tried one by one.
func (u *ReadLog) shut(vault ident.CID, long time.Duration) map[ident.PublicKey]bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	failing, all := map[ident.PublicKey]int{}, map[ident.PublicKey]bool{}
	for at, r := range u.rows {
		if at.Vault == vault && r.failing() >= long && u.now().Sub(u.read[at.Node]) >= long {
			failing[at.Node]++
			all[at.Node] = failing[at.Node] >= leastShut
		}
	}
	return all
}
