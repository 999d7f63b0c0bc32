package ownstore

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/mounts"
	"holdfast/internal/system/stall"
	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/node/volume"
	"holdfast/store/seats"
)

// Condition says whether a folder can be used. Its value is its name in JSON.
type Condition string

// The conditions.
const (
	FolderPresent    Condition = "present"
	FolderAbsent     Condition = "absent"     // not mounted, replaced, or unreadable
	FolderHung       Condition = "hung"       // its disk gives no answer, and no error
	FolderUnwritable Condition = "unwritable" // mounted read-only, or closed to this user
)

// FolderState is how a folder of the store is now. Sizes are in bytes.
type FolderState struct {
	seats.Folder
	Condition Condition
	Err       error // why it is not FolderPresent

	// These describe its file system, and are zero if that does not say.
	Space      string // the same for all folders that share their free space
	Size, Free int64

	Use // of the folder itself
}

// Room returns what backups can still take of the folder's file system. They need twice their size over all folders.
func (f FolderState) Room() int64 {
	return seats.RoomForBackups(diskspace.Disk{Free: f.Free, Size: f.Size})
}

// Use is what some seats keep, in bytes on their disks.
type Use struct {
	Counted        bool      // all seats have answered; otherwise the figures are too low
	Stored         int64     // all that they keep, the following included
	Trash          int64     // deleted, and waiting for its time
	Logs           int64     // writes to buckets that are in no commit yet
	Leftovers      int64     // of backups that have failed, or are still running
	LeftoversUntil time.Time // when the last of those leaves by itself
}

// Plus returns the sum of two uses.
func (u Use) Plus(o Use) Use {
	sum := Use{u.Counted && o.Counted, u.Stored + o.Stored, u.Trash + o.Trash, u.Logs + o.Logs, u.Leftovers + o.Leftovers, u.LeftoversUntil}
	if o.LeftoversUntil.After(u.LeftoversUntil) {
		sum.LeftoversUntil = o.LeftoversUntil
	}
	return sum
}

// Survey returns the state of each folder, in the layout's order. It starts no node, and takes seconds at most, so a
// disk that is still spinning up is hung to it.
func Survey(ctx context.Context, l seats.Layout) []FolderState {
	all := fan.Map(l.Folders, fan.All, func(f seats.Folder) FolderState { return stateOf(l, f) })
	held := fan.Map(l.Seats[:], fan.All, func(seat seats.Seat) volume.Holdings {
		home := all[slices.IndexFunc(all, func(f FolderState) bool { return f.ID == seat.Folder })]
		if seat.Retired || home.Condition == FolderAbsent || home.Condition == FolderHung {
			return volume.Holdings{}
		}
		h, _ := node.AskHoldings(ctx, l.NodeDir(seat)) // Use.Counted tells
		return h
	})
	for i, f := range all {
		all[i].Counted = true
		for _, seat := range l.In(f.Folder) {
			all[i].Use = all[i].Plus(useOf(held[seat.Number-1], nodeconfig.MainVolume))
		}
		if f.VolumeOf > 0 && !l.Seats[f.VolumeOf-1].Retired {
			all[i].Use = useOf(held[f.VolumeOf-1], volumePrefix+f.ID)
		}
	}
	return all
}

func stateOf(l seats.Layout, f seats.Folder) FolderState {
	state, err := seats.Ask(l, f, stall.Glance, func() (FolderState, error) {
		if err := findFolder(l, f); err != nil {
			return FolderState{}, err
		}
		found := FolderState{Space: mounts.SpaceOf(f.Dir())}
		if d := diskspace.Measure(f.Dir()); d.Size > 0 {
			found.Size, found.Free = d.Size, d.Free
		}
		return found, checkWritable(l, f)
	})
	state.Folder, state.Err = f, err
	switch {
	case err == nil:
		state.Condition = FolderPresent
	case errors.Is(err, stall.ErrHung):
		state.Condition = FolderHung
	case state.Space != "", errors.Is(err, fs.ErrPermission):
		state.Condition = FolderUnwritable
	default:
		state.Condition = FolderAbsent
	}
	return state
}

func checkWritable(l seats.Layout, f seats.Folder) error {
	dirs := []string{f.Dir()}
	for _, seat := range l.In(f) {
		dirs = append(dirs, l.NodeDir(seat), filepath.Join(l.NodeDir(seat), nodeconfig.VolumeName))
	}
	for _, dir := range dirs {
		if err := diskspace.Writable(dir); err != nil && !errors.Is(err, fs.ErrNotExist) { // checkSeat reports lost files
			return err
		}
	}
	return nil
}

// useOf returns what a seat keeps on one of its volumes. A seat does not know on which volume a leftover lies, so each
// gets its part.
func useOf(h volume.Holdings, name string) Use {
	var u Use
	var total int64
	for _, v := range h.Volumes {
		if total += v.Used; v.Name == name {
			u = Use{Counted: v.State != volume.StatePaused, Stored: v.Used, Trash: v.Trash, LeftoversUntil: h.LeftoversUntil}
		}
	}
	if name == nodeconfig.MainVolume {
		u.Logs = h.Logs
	}
	if total > 0 {
		u.Leftovers = int64(float64(h.Leftovers) * float64(u.Stored) / float64(total))
	}
	return u
}

// Uploads returns the devices that have sent shards of a vault lately, and are still connected to some seat.
func Uploads(ctx context.Context, l seats.Layout, vault ident.CID) []volume.Upload {
	all := fan.Map(Present(l), fan.All, func(seat seats.Seat) []volume.Upload {
		h, _ := node.AskHoldings(ctx, l.NodeDir(seat)) // a backup sends to the other seats too
		return h.Uploads
	})
	return slices.DeleteFunc(slices.Concat(all...), func(u volume.Upload) bool { return u.Vault != vault || !u.Connected })
}
