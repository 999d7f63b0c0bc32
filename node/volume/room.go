package volume

import (
	"fmt"
	"math"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/memory"
	"holdfast/ledger/member"
	"holdfast/node/audit"
	"holdfast/node/book"
	"holdfast/store"
)

// What the book and the board leave of the main volume's disk.
const (
	leftByUnlisted = ReservedBytes * 3 / 4
	leftByListed   = ReservedBytes / 8
	listedFloor    = ReservedBytes / 4
)

// InodesForUnlisted returns how many inodes of a disk are free, and how many must be for unlisted
// ledgers to grow freely. A file system for large files may have fewer in all than the reserve has blocks.
//
// SPEC: For unlisted vaults, 16,384 free inodes count as 64 MiB of free disk, or an eighth of all inodes if that is fewer
func InodesForUnlisted(dir string) (free, needed int64) {
	const block = 4 << 10
	free, total := diskspace.Inodes(dir)
	return free, max(1, min(ReservedBytes/block, total/8))
}

// bytesByInodes returns what the free inodes of a disk count as.
func bytesByInodes(dir string) int64 {
	free, needed := InodesForUnlisted(dir)
	each := ReservedBytes / needed
	return min(free, math.MaxInt64/each) * each
}

// room is the one source of what the book, the ledgers and the board know of the main volume's disk and of the
// operator's list. Each of them keeps its own limits.
type room struct {
	free     func() int64 // bytes of the disk
	byInodes func() int64 // see bytesByInodes
	capacity func() int64 // what all ledgers may take, and the book too
	allowed  func(vault ident.CID) (quota int64, listed bool)
	listsAny func() bool // see Config.ListsAny
	memory   int64       // see member.Config
}

func (v *Volume) roomIn(dir string) *room {
	return &room{
		free: func() int64 { return FreeOnDisk(dir) }, byInodes: func() int64 { return bytesByInodes(dir) },
		capacity: v.ledgersCapacity, allowed: v.ledgerQuota, listsAny: v.ListsAny, memory: v.ledgersMemory(),
	}
}

// ledgersMemory returns the memory that bounds unlisted ledgers, or 0 for no limit. The limit is against the vaults that
// strangers invent, and a store's network is closed to strangers.
//
// SPEC: Memory does not bind the ledgers of an own store.
func (v *Volume) ledgersMemory() int64 {
	if v.Accounts != nil {
		return 0
	}
	return min(memory.Current().Found, math.MaxInt, math.MaxInt64/4)
}

func (r *room) forBook() book.Room {
	return book.Room{Listed: r.listed, Barred: r.barred, Free: func() int64 { return r.free() - leftByUnlisted }, Capacity: r.capacity}
}

func (r *room) forBoard(sharing func(ident.CID) ([]ident.CID, error)) audit.Room {
	return audit.Room{Scarce: r.scarce, Barred: r.barred, Sharing: sharing}
}

// forLedgers returns c with the fields that are about room.
func (r *room) forLedgers(c member.Config) member.Config {
	c.Allowed, c.Barred, c.Free, c.ByInodes, c.Capacity = r.allowed, r.barred, r.free, r.byInodes, r.capacity
	c.Reserve, c.Memory = ReservedBytes, r.memory
	return c
}

func (r *room) listed(vault ident.CID) bool {
	_, listed := r.allowed(vault)
	return listed
}

// leftForUnlisted returns what the disk has free, by its blocks or by its inodes.
func (r *room) leftForUnlisted() int64 { return min(r.free(), r.byInodes()) }

// scarce reports whether a vault is unlisted, and the disk has no more room for records of such vaults.
func (r *room) scarce(vault ident.CID) bool {
	return r.leftForUnlisted() < leftByUnlisted && !r.listed(vault)
}

// barred reports whether a vault gets nothing beside its ledger's share. Vote keys, book and board each
// grant strangers something on a full disk, and together that is more than the reserve.
//
// SPEC: Below 16 MiB, a node that lists a vault gives the others no vote keys, no new findings, and as a
// holder only device lists and the records with which shards leave
func (r *room) barred(vault ident.CID) bool {
	return r.leftForUnlisted() < listedFloor && !r.listed(vault) && r.listsAny != nil && r.listsAny()
}

// sharing returns a vault and the other unlisted ones that its network pays for.
func (p *Stores) sharing(vault ident.CID) ([]ident.CID, error) {
	own := []ident.CID{vault}
	groups, err := p.Book.BySource(own)
	if err != nil {
		return nil, err
	}
	others := slices.DeleteFunc(p.Member.All(), func(id ident.CID) bool { return id == vault || p.room.listed(id) })
	for from := range groups { // one
		others, err = p.Book.PaidBy(from, others)
	}
	return append(own, others...), err
}

// RoomForRecord returns store.ErrFull if the book has no room for a new shard of a vault. Another
// volume may have room for the shard itself, but its record would take what votes and releases need.
//
// SPEC: Every shard has a record on `main`, so no volume takes new ones once that disk has less than
// 48 MiB free, or 8 MiB for listed vaults
func (p *Stores) RoomForRecord(vault ident.CID) error {
	if p.room.scarce(vault) || p.room.free() < leftByListed {
		return fmt.Errorf("%w: the rest of the main volume's disk is reserved for the ledgers", store.ErrFull)
	}
	return nil
}
