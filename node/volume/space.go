package volume

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"syscall"

	"holdfast/internal/ident"
	"holdfast/internal/system/diskfault"
	"holdfast/internal/system/diskspace"
	"holdfast/node/nodeconfig"
	"holdfast/store"
	"holdfast/store/seats"
)

// What is left on the disk for the ledgers and the book: shards do not get it.
const (
	ReservedBytes  = seats.LedgersReserve
	ReservedInodes = seats.InodesReserve
)

// roomForShards is what the file system of a volume has for shards, less than nothing if it has
// not even what is spared.
func roomForShards(dir string) int64 {
	if InodesOnDisk(dir) <= ReservedInodes {
		return 0
	}
	return FreeOnDisk(dir) - ReservedBytes
}

// leastLedger is what ledgers may take however small a quota or capacity is: those are chosen for shards.
const leastLedger = 64 << 20

// ledgersCapacity is what all ledgers may take.
func (v *Volume) ledgersCapacity() int64 { return max(v.Volumes.Total(), leastLedger) }

// Listed reports whether the operator has listed a vault.
func (v *Volume) Listed(vault ident.CID) bool {
	_, listed := v.ledgerQuota(vault)
	return listed
}

// ledgerQuota is the size of a vault's ledger that the operator is warned of.
func (v *Volume) ledgerQuota(vault ident.CID) (quota int64, listed bool) {
	if v.Allowed != nil {
		quota, listed = v.Allowed(vault)
	}
	if quota == 0 {
		return math.MaxInt64, listed
	}
	return max(quota, leastLedger), listed
}

// lowOnDisk says that a file system has not even what is spared, nil if it has.
func lowOnDisk(dir string) error {
	if free := FreeOnDisk(dir); free < ReservedBytes {
		return fmt.Errorf("its disk has %d MiB left, and the last %d are reserved for the ledgers: %w", free>>20, int64(ReservedBytes)>>20, syscall.ENOSPC)
	}
	if inodes := InodesOnDisk(dir); inodes <= ReservedInodes {
		return fmt.Errorf("its disk has %d inodes left, and the last %d are reserved for the ledgers: %w", inodes, ReservedInodes, diskfault.ErrNoInodes)
	}
	return nil
}

// freeSpace is what can still be put: of what the operator offers, and of what is
// really there.
func freeSpace(dir string, u store.Usage) int64 {
	return max(0, min(u.Capacity-u.Used-besideShards(dir), roomForShards(dir)))
}

// emptyDatabase is what a database takes in which there is nothing yet.
const emptyDatabase = 32 << 10

// besideShards is what the databases of a volume have grown to. It counts as used: with many
// small backups it is more than their shards.
func besideShards(dir string) (n int64) {
	for _, name := range []string{"index.db", BookName, boardName, filepath.Join(nodeconfig.LedgerName, "member.db")} {
		if fi, err := os.Stat(filepath.Join(dir, name)); err == nil {
			n += max(0, fi.Size()-emptyDatabase)
		}
	}
	return n
}

// free is freeSpace, and nothing while the disk takes no writes.
func (v *Probes) free(dir string, u store.Usage) int64 {
	if v.Fault(dir) != nil {
		return 0
	}
	return freeSpace(dir, u)
}

// Free returns how many bytes all volumes can still take; 0 while the main one is paused.
func (v *Volume) Free() (free int64) {
	err := v.Use(context.Background(), func(p *Stores) error {
		free = p.announced(context.Background())
		return nil
	})
	if err != nil {
		return 0
	}
	return free
}

// Space returns what the volumes can hold, which is less than their offer on too small a disk, and how much of that is free.
// It does not count the puts that have begun.
func (p *Stores) Space(ctx context.Context) (capacity, free int64) {
	u, _ := p.Shelf.Usage(ctx) // a volume that fails has no space
	free = p.Shelf.Unfilled(ctx)
	return min(u.Capacity, u.Used+p.logged.Load()+besideShards(p.dir)+free), free
}

// InodesOnDisk returns how many files the file system of path can still take; a very large
// number if it has no such limit, or does not say.
func InodesOnDisk(path string) int64 {
	free, _ := diskspace.Inodes(path)
	return free
}

// FreeOnDisk returns the bytes that the file system of path still gives to this
// user; a very large number if it does not say.
func FreeOnDisk(path string) int64 { return diskspace.Free(path) }
