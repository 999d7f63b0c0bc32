package volume

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/nodeconfig"
	"holdfast/store"
	"holdfast/store/diskshare"
	"holdfast/store/logstore"
)

// openLogs charges the logs to the book, and so to quotas and usage figures, and to the main volume's capacity.
func (v *Volume) openLogs(p *Stores) (*logstore.Store, error) {
	return logstore.Open(logstore.Config{
		Dir: filepath.Join(p.dir, nodeconfig.LogsName), Shards: p.Shelf, Listed: v.Listed, Now: v.Now, Stopwatch: v.Stopwatch,
		GapWait: logstore.GapWait,
		Charge: func(vault ident.CID, device ident.PublicKey, change logstore.Load) {
			p.logged.Add(change.Bytes)
			p.Book.ChargeLogs(book.Account{Vault: vault, Device: device}, book.Usage{Bytes: change.Bytes, Shards: change.Files})
		},
	})
}

// takenByLogs returns what shards must leave of the main volume's capacity.
func (p *Stores) takenByLogs() int64 { return p.logged.Load() + p.credit.reserved() }

// mainFree returns what the main volume can still take.
func (p *Stores) mainFree(u store.Usage) int64 {
	u.Used += p.logged.Load()
	return p.freeIn(p.dir, u)
}

// RoomForLog returns store.ErrFull unless the main volume has room for size bytes of a log, and all volumes
// together for later bytes of shards besides.
func (p *Stores) RoomForLog(ctx context.Context, size, later int64) error {
	_, err := p.spareAfterLog(ctx, size, later)
	return err
}

// spareAfterLog is RoomForLog, and returns how many more bytes of logs would fit, with their shards.
func (p *Stores) spareAfterLog(ctx context.Context, size, later int64) (int64, error) {
	p.credit.end() // these bytes may take its room
	main, all, err := p.logRoom(ctx)
	if err != nil {
		return 0, err
	}
	twice := int64(math.MaxInt64) // the room of which each further byte takes two
	if later > 0 {
		twice = all - size - later
	}
	if share := p.shares.of(p.dir); share != nil {
		twice = min(twice, share.Room(diskshare.Append)-2*size)
	}
	if main < size || twice < 0 {
		return 0, fmt.Errorf("%w: logs need space on the main volume, and as much again to become shards", store.ErrFull)
	}
	return min(main-size, twice/2), nil
}

// logRoom returns what logs and their shards can take of the main volume, and of all volumes together. For the main
// volume of a seat it counts only the capacity, since the shared account judges the file system.
func (p *Stores) logRoom(ctx context.Context) (main, all int64, _ error) {
	u, err := p.first.Usage(ctx)
	if err != nil {
		return 0, 0, err
	}
	main, all = p.mainFree(u), p.Shelf.Room(ctx)
	if p.shares.of(p.dir) == nil {
		return main, all, nil
	}
	u.Used += p.logged.Load()
	offered := p.probes().offered(p.dir, u)
	return offered, offered + max(0, all-main), nil
}

// RoomForAppends returns how many bytes RoomForLog would allow one after another, if later bytes of shards are due already.
func (p *Stores) RoomForAppends(ctx context.Context, later int64) int64 {
	main, all, _ := p.logRoom(ctx) // a volume that fails has no room
	room := min(main, (all-later)/2)
	if share := p.shares.of(p.dir); share != nil {
		room = min(room, share.RoomForLogs())
	}
	return max(0, room)
}

// Certified reports whether this node's own ledger has a certified entry that introduces a segment.
func (p *Stores) Certified(vault, segment ident.CID) bool {
	in, err := p.Member.Introduced(vault, segment)
	return err == nil && in.State == ledger.SegmentCertified
}

// CoverLogs turns the closed logs of a vault into stubs where their segments are certified.
func (p *Stores) CoverLogs(ctx context.Context, vault ident.CID, certified func(vault, segment ident.CID) bool) (err error) {
	for _, c := range p.Logs.Pending(vault) {
		if certified(vault, c.Shard.Segment) {
			err = errors.Join(err, p.cover(ctx, c))
		}
	}
	return err
}

// cover lets no shard leave between the look at the shelf and the stub, which then keeps it.
func (p *Stores) cover(ctx context.Context, c logstore.Closing) error {
	defer p.Book.LockShards()()
	_, err := p.Shelf.Stat(ctx, c.Shard)
	if IsAbsent(err) || errors.Is(err, store.ErrPaused) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(p.Logs.Cover(c), p.Book.MarkCertified(c.Shard.Vault, []ident.CID{c.Shard.Segment}))
}

// forgetClosings drops the stubs and closings whose shards are neither on the shelf nor in the trash.
func (p *Stores) forgetClosings(ctx context.Context) (failed error) {
	for _, c := range p.Logs.Closings() {
		if _, known, err := p.Book.Get(c.Shard); err == nil && !known && ctx.Err() == nil {
			failed = errors.Join(failed, p.forgetClosing(ctx, c))
		}
	}
	return failed
}

// forgetClosing asks the shelf, since a book that was replaced knows no shard.
//
// SPEC: The stub goes when its shard is neither on the shelf nor in the trash.
func (p *Stores) forgetClosing(ctx context.Context, c logstore.Closing) error {
	defer p.Book.LockShards()()
	if _, err := p.Shelf.Stat(ctx, c.Shard); !errors.Is(err, store.ErrNotFound) {
		return nil
	}
	if _, err := p.Shelf.Discarded(ctx, c.Shard); !errors.Is(err, store.ErrNotFound) {
		return nil
	}
	return p.Logs.Forget(c)
}
