package ownstore

import (
	"fmt"
	"path/filepath"

	"holdfast/internal/prose"
	"holdfast/internal/system/diskspace"
	"holdfast/store/seats"
)

// CheckRoomToRebuild returns nil if the lost seats of a replacement can each get so many bytes in their new folder. A disk
// that has other seats must also keep room for those to work.
func CheckRoomToRebuild(l seats.Layout, r Replacement, perSeat int64) error {
	staying := l
	staying.Folders = without(l, r.Old)
	successor, needs := newFolder(staying, r.Path), map[seats.Folder]int64{}
	for _, seat := range r.Lost {
		own := perSeat
		for _, more := range volumeFolders(l, seat) {
			own -= min(own, capacityOf(more))
		}
		to := r.targetOf(seat, successor)
		copied := sizeOf(filepath.Join(to.Dir(), seat.Name())) // by an interrupted run
		needs[to] += max(own-copied, 0)
	}
	for f, needed := range needs {
		if len(staying.OnDisk(f.Disk)) > 0 {
			needed += leastRoom
		}
		if free := diskspace.Free(nearest(f.Path)); free < needed {
			return fmt.Errorf("%s has %s free, and needs %s", f.Path, prose.FormatSize(free), prose.FormatSize(needed))
		}
	}
	return nil
}
