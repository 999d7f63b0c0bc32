package ownstore

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"strconv"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/typed"
	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/store/diskshare"
	"holdfast/store/seats"
)

// This file holds how much of its disks a seat may use.
//
// SPEC: A seat's `capacity` follows the size of its file system, unless you have set one with `holdfast node volume resize`.

// headroomLock is held by a command that rewrites data in order to free space.
const headroomLock = "headroom.lock"

// accounts returns those for the seats of one host.
func (s Store) accounts() *diskshare.Accounts {
	return &diskshare.Accounts{Lent: func() bool { return isHeld(s.file(headroomLock)) }}
}

// BorrowHeadroom lets new shards take the room that backups must leave, until release is called. It does nothing on a
// machine without a store, or while another command has that room.
func (s Store) BorrowHeadroom(ctx context.Context) (release func()) {
	release, _ = s.lock(ctx, headroomLock, lookEvery/4) // without it, the command has less room
	return release
}

// capacityOf is what a seat offers in a folder: all of its file system, whose account the seats there share.
func capacityOf(f seats.Folder) int64 {
	d := diskspace.Measure(f.Dir())
	if d.Size == 0 {
		d.Size = d.Free
	}
	return min(max(d.Size, nodeconfig.MinCapacity), nodeconfig.MaxCapacity)
}

// givenFile has the capacity that the store has last given to a volume. Any other is the owner's.
func givenFile(dir, volume string) string { return filepath.Join(dir, "capacity-"+volume) }

func noteGiven(dir, volume string, capacity int64) error {
	return atomicfile.WriteFile(givenFile(dir, volume), strconv.AppendInt(nil, capacity, 10), 0o600)
}

// isGiven reports whether a volume's capacity is the store's choice. A volume without a note of it has taken the free bytes.
func isGiven(dir string, v nodeconfig.VolumeConfig) bool {
	text, err := typed.ReadFile(givenFile(dir, v.Name), 64)
	if errors.Is(err, fs.ErrNotExist) {
		return !isRound(v.Capacity)
	}
	return string(text) == strconv.FormatInt(v.Capacity, 10)
}

// isRound reports whether a size is one that a person would type.
func isRound(size int64) bool {
	for _, unit := range []int64{1e6, 1e9, 1e12, 1 << 20, 1 << 30, 1 << 40} {
		if size%unit == 0 && size/unit < 10_000 {
			return true
		}
	}
	return false
}

// followDisks resizes the volumes of a seat that runs, if their file systems have changed by a hundredth.
func followDisks(ctx context.Context, l seats.Layout, seat seats.Seat) error {
	dir := l.NodeDir(seat)
	config, err := nodeconfig.ReadConfig(dir)
	if err != nil {
		return err
	}
	folders := map[string]seats.Folder{nodeconfig.MainVolume: l.FolderOf(seat)}
	for _, f := range volumeFolders(l, seat) {
		folders[volumePrefix+f.ID] = f
	}
	for _, v := range config.AllVolumes() {
		f, isOurs := folders[v.Name]
		if !isOurs {
			continue
		}
		size := capacityOf(f)
		if max(size-v.Capacity, v.Capacity-size) <= size/100 || !isGiven(dir, v) {
			continue
		}
		if _, err := node.ChangeVolume(ctx, dir, nodeconfig.VolumeChange{Do: nodeconfig.VolumeResize, Name: v.Name, Capacity: size}); err != nil {
			return err
		}
		if err := noteGiven(dir, v.Name, size); err != nil {
			return err
		}
	}
	return nil
}
