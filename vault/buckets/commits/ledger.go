package commits

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/content"
	"holdfast/vault/object"
	"holdfast/vault/replica"
)

// Ledger is a tablestore.Ledger that only reads. It is safe for concurrent use. Logs, Now, and ReadRow of a
// segment that it knows do not wait for Sync.
type Ledger struct {
	using  sync.Locker // held while rep is used
	rep    *replica.Replica
	grants grants
	demand *demand // nil if each Sync finds the places of all segments

	vault  ident.CID
	shards *shardrpc.Client
	access atomic.Pointer[access]
	undone atomic.Pointer[content.Returning]
	now    func() time.Time
	places places
	rows   *object.Reader
	synced *poll.Standing // unless nil, the members are not asked again
}

var (
	_ tablestore.Ledger         = (*Ledger)(nil)
	_ tablestore.UnprovenReader = (*Ledger)(nil)
)

// New reads through a replica until Close, which leaves the replica open. Using is held while the replica is
// used, and not by the callers of the methods. It may be nil if nothing else uses the replica meanwhile.
func New(rep *replica.Replica, using sync.Locker) *Ledger {
	if using == nil {
		using = new(fan.LongLock)
	}
	l := &Ledger{using: using, rep: rep, grants: grants{}, vault: rep.Vault(), shards: rep.ShardClient, now: rep.Options.Now}
	l.places.cacheDir = rep.History.Dir
	l.renewAccess()
	l.rows = l.newReader()
	return l
}

// AsOf is New for a replica that a command has just synced, with that result. Its Sync asks no member, and is Proven
// if enough have answered for a reader.
func AsOf(rep *replica.Replica, st poll.Standing) *Ledger { return SharingAsOf(rep, st, nil) }

// SharingAsOf is AsOf with the lock of New.
func SharingAsOf(rep *replica.Replica, st poll.Standing, using sync.Locker) *Ledger {
	l := New(rep, using)
	l.synced = &st
	l.demand = newDemand(rep.History)
	return l
}

// Close ends the reads that are under way.
func (l *Ledger) Close() { l.rows.Close() }

// Now implements tablestore.Ledger.
func (l *Ledger) Now() time.Time { return l.now() }

// Seats returns table.ErrReadOnly.
func (*Ledger) Seats(context.Context, []tablestore.Seat) ([]tablestore.Seat, error) {
	return nil, table.ErrReadOnly
}

// Commit returns table.ErrReadOnly.
func (*Ledger) Commit(context.Context, tablestore.Draft) (tablestore.Commit, error) {
	return tablestore.Commit{}, table.ErrReadOnly
}

// Hold returns table.ErrReadOnly.
func (*Ledger) Hold(context.Context, ident.CID, time.Time, bool) error { return table.ErrReadOnly }
