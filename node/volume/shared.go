package volume

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/store/diskshare"
	"holdfast/store/logstore"
)

// This file holds how the volumes of a store's seat draw on the accounts that they share with the other seats.

// shares are the volumes' parts in those accounts, by their folders. A node that is no seat has none.
type shares struct {
	mu    sync.Mutex
	byDir map[string]*diskshare.Share
}

// of returns nil for a volume that is in no account.
func (s *shares) of(dir string) *diskshare.Share {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byDir[dir]
}

// put replaces a volume's share, since its disk may have come back as another device.
func (s *shares) put(dir string, share *diskshare.Share) {
	s.mu.Lock()
	before := s.byDir[dir]
	if s.byDir == nil {
		s.byDir = map[string]*diskshare.Share{}
	}
	s.byDir[dir] = share
	s.mu.Unlock()
	if before != nil {
		before.Leave()
	}
}

func (s *shares) leave() {
	s.mu.Lock()
	all := s.byDir
	s.byDir = nil
	s.mu.Unlock()
	for _, share := range all {
		share.Leave()
	}
}

// limit makes a volume's shelf leave the reserves of its file system.
func (v *Volume) limit(p *Stores, c *disk.Config) {
	dir := c.Dir
	if v.Accounts == nil {
		// The reserve for ledgers and book holds for what arrives, and not only for what is offered.
		c.Room = func() int64 { return roomForShards(dir) - p.credit.reserved() }
		return
	}
	var logs *diskshare.Logs
	if dir == p.dir {
		logs = &diskshare.Logs{Unclosed: p.unclosed, Shed: v.shedLogs}
	}
	share := v.Accounts.Join(dir, logs)
	p.shares.put(dir, share)
	c.Claim = func(ctx context.Context, size int64) (func(), error) {
		if InodesOnDisk(dir) <= ReservedInodes {
			return nil, fmt.Errorf("%w: the last inodes are reserved for the ledgers", store.ErrFull)
		}
		return share.Claim(ctx, size)
	}
}

// IsSeat reports whether the node is a seat of its owner's store.
func (p *Stores) IsSeat() bool { return p.shares.of(p.dir) != nil }

// unclosed returns what the logs still need of the file system. It is safe to call while the stores are being opened.
func (p *Stores) unclosed() int64 {
	logs := p.openedLogs.Load()
	if logs == nil {
		return 0
	}
	return logs.AllUnclosed() + p.credit.reserved()
}

// shedLogs gives back the space of the logs that are in shards already.
func (v *Volume) shedLogs(ctx context.Context) {
	_ = v.Use(ctx, func(p *Stores) error { // a volume that is paused has said so
		for _, vault := range p.Logs.Vaults() {
			for _, c := range p.Logs.Pending(vault) {
				if err := p.shed(ctx, c); err != nil {
					v.Log.Debug("a closed log keeps its file", "log", c.Log.String(), "error", err)
				}
			}
		}
		return nil
	})
}

// shed lets no shard leave between the comparison and the marker, which then keeps it.
func (p *Stores) shed(ctx context.Context, c logstore.Closing) error {
	defer p.Book.LockShards()()
	return p.Logs.Shed(ctx, c)
}

// freeIn returns what backups can still put on the volume in a folder.
func (p *Stores) freeIn(dir string, u store.Usage) int64 {
	share := p.shares.of(dir)
	if share == nil {
		return p.probes().free(dir, u)
	}
	if offered := p.probes().offered(dir, u); offered > 0 { // a disk that stands still is not asked
		return min(offered, share.Room(diskshare.Backup))
	}
	return 0
}

// RoomForRecordOf is RoomForRecord, but gives the logs and commits of a seat, which deletions need, a listed vault's room.
func (p *Stores) RoomForRecordOf(vault ident.CID, purpose diskshare.Purpose) error {
	ofBuckets := purpose == diskshare.Append || purpose == diskshare.Close
	if ofBuckets && p.shares.of(p.dir) != nil && p.room.free() >= leftByListed {
		return nil
	}
	return p.RoomForRecord(vault)
}

// AwaitsCommit reports whether a seat has closed logs of a vault that are in no certified commit yet.
func (p *Stores) AwaitsCommit(vault ident.CID) bool {
	return p.shares.of(p.dir) != nil && slices.ContainsFunc(p.Logs.Pending(vault), func(c logstore.Closing) bool {
		return !p.Certified(vault, c.Shard.Segment)
	})
}

// leastAnnounced is the space that a seat announces while it takes no backups, but still commits and repairs. No writer
// tries a node that announces none.
const leastAnnounced = 2 << 20

// announced returns the space that others are told of.
func (p *Stores) announced(ctx context.Context) int64 {
	room, share := p.Shelf.Room(ctx), p.shares.of(p.dir)
	if share == nil || room >= leastAnnounced {
		return room
	}
	offered, _, _ := p.logRoom(ctx) // a volume that fails has no room
	return max(room, min(leastAnnounced, offered, share.Room(diskshare.Close)))
}

// offered returns what is left of a volume's capacity, and nothing while its disk takes no new files.
func (v *Probes) offered(dir string, u store.Usage) int64 {
	if v.Fault(dir) != nil || InodesOnDisk(dir) <= ReservedInodes {
		return 0
	}
	return max(0, u.Capacity-u.Used-besideShards(dir))
}
