package diskshare

import (
	"context"

	"holdfast/internal/system/diskspace"
	"holdfast/store/seats"
)

// This file holds the order in which writes are refused on a disk that fills.
//
// SPEC: No write takes the room that all seats of its file system need to close their logs, and backups stop before
// deletions do.

// Purpose is why space is taken.
type Purpose int

// The purposes.
const (
	Repair Purpose = iota // any shard that a node rebuilds or moves
	Backup                // any shard of a device
	Append                // to a log of buckets, which is also how their objects are deleted
	Close                 // of a log, and the commit that follows; without them nothing in it is ever erased
)

const (
	// lentToLogs is what appends may take of the ledgers' reserve for each seat. A gateway leaves as much for deletions
	// and rewinds, so only those get it. They need it on a disk that was filled without the headroom.
	lentToLogs = seats.LedgersReserve / 2 / seats.Count
	// leftByCloses is enough for the votes on the commit, which gives the logs' space back.
	leftByCloses = seats.LedgersReserve / 4
)

// leaves returns what must stay free on a file system with so many seats.
func (p Purpose) leaves(d diskspace.Disk, count int) int64 {
	switch p {
	case Backup:
		return seats.LedgersReserve + seats.Headroom(d)
	case Append:
		return seats.LedgersReserve - lentToLogs*int64(min(count, seats.Count))
	case Close:
		return leftByCloses
	}
	return seats.LedgersReserve
}

type purposeKey struct{}

// For returns a context under which shards are stored for a purpose. Without one, they count as Repair.
func For(ctx context.Context, p Purpose) context.Context {
	return context.WithValue(ctx, purposeKey{}, p)
}

func purposeOf(ctx context.Context) Purpose {
	p, _ := ctx.Value(purposeKey{}).(Purpose)
	return p
}
