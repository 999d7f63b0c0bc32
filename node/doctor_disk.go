package node

import (
	"context"
	"errors"
	"math"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/remedy"
	"holdfast/internal/system/diskfault"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
	"holdfast/node/nodeconfig"
	"holdfast/node/volume"
	"holdfast/store/disk"
	"holdfast/store/probe"
)

// What a disk should be able to do.
const (
	fsyncTries = 5
	fsyncSlow  = 100 * time.Millisecond // an ordinary disk takes 5 to 30 ms
	fsyncBad   = 2 * time.Second

	fsyncPatience = 10 * time.Second
	probeSize     = 4 << 10
)

// examineDisks looks at all volumes of a node, of each of which room says how much it
// should still take while it serves. One that its operator has paused is left alone.
func examineDisks(ctx context.Context, dir string, c nodeconfig.Config, room func(v nodeconfig.VolumeConfig) int64) []Finding {
	var found []Finding
	for _, v := range c.AllVolumes() {
		var more int64
		switch v.State {
		case nodeconfig.VolumePaused:
			continue
		case nodeconfig.VolumeServing:
			more = room(v)
		}
		if v.Name == nodeconfig.MainVolume {
			found = append(found, examineDisk(ctx, filepath.Join(dir, nodeconfig.VolumeName), more, remedy.NewVolume("if it is lost"))...)
			if main := filepath.Join(dir, nodeconfig.VolumeName); volume.FreeOnDisk(main) >= volume.ReservedBytes {
				found = append(found, judgeInodes(volume.InodesForUnlisted(main))...)
			}
			continue
		}
		for _, f := range examineDisk(ctx, v.Path, more, remedy.RemoveVolume("if it is lost", v.Name)) {
			f.Text = v.Name + ": " + f.Text
			found = append(found, f)
		}
	}
	return found
}

// leastRoom is what a volume should still take of which it is not known what is on it,
// since the node does not run.
func leastRoom(v nodeconfig.VolumeConfig) int64 { return v.Capacity / spaceLow }

// examineDisk looks at the volume in a folder: that it is there, has the room that others
// are told of, and writes what it is told to write in a time that others wait for. What is
// done about a volume that is lost for good differs.
func examineDisk(ctx context.Context, folder string, room int64, ifLost remedy.Remedy) []Finding {
	if _, err := disk.ReadMarker(folder); err != nil {
		if errors.Is(err, disk.ErrMarker) {
			return []Finding{bad(checkDisk, volume.AdviceOn(err), "the volume's marker is damaged: %v", err)}
		}
		return []Finding{bad(checkDisk, remedy.Stepf("%v", remedy.Plan{{Text: "mount the disk"}, ifLost}), "the volume is missing: %v", err)}
	}
	if diskspace.LacksInodes(folder, volume.ReservedInodes-1) {
		inodes := volume.InodesOnDisk(folder)
		return []Finding{bad(checkDisk, volume.AdviceOn(diskfault.ErrNoInodes), "the file system has %d inodes free: no more files can be created", inodes), examineFsync(ctx, folder)}
	}
	return []Finding{judgeRoom(volume.FreeOnDisk(folder), room), examineFsync(ctx, folder)}
}

// judgeInodes warns of a main volume that turns unlisted vaults away although it has bytes to spare.
func judgeInodes(free, needed int64) []Finding {
	if free < volume.ReservedInodes || free >= needed {
		return nil
	}
	return []Finding{dubious(checkDisk, remedy.Stepf("list the vaults with %v, or use a file system with more inodes", remedy.Command{"node", "allow", "VAULT"}),
		"the file system has %d inodes free, and unlisted vaults need %d", free, needed)}
}

// examineSpace warns of volumes whose capacity is nearly used. judgeRoom names those that are oversized.
func examineSpace(s Status) (found []Finding) {
	for _, v := range s.Volumes {
		low := ofSpace(v, s.Volumes)
		if len(low) > 0 && low[0].Severity != Info && !oversized(v.DiskFree, v.Capacity-v.Used) {
			found = append(found, dubious(checkDisk, low[0].Remedy, "%s", low[0].Text))
		}
	}
	return found
}

func judgeRoom(free, room int64) Finding {
	switch {
	case free == math.MaxInt64:
		return dubious(checkDisk, remedy.Remedy{}, "the volume is present; its file system does not report free space")
	case free < volume.ReservedBytes:
		return bad(checkDisk, remedy.Stepf("free some space: the ledgers and shard records must be able to grow"), "the file system has %d MiB free", free>>20)
	case oversized(free, room):
		return dubious(checkDisk, HintOversized(), "the file system has %d MiB free, but the volume's capacity needs %d MiB more", free>>20, (room+volume.ReservedBytes)>>20)
	}
	return good(checkDisk, "the volume is present; its file system has %d MiB free", free>>20)
}

// examineFsync writes small files and waits until they are on the disk. It says nothing
// of a disk that pretends.
func examineFsync(ctx context.Context, folder string) Finding {
	var took []time.Duration
	for range fsyncTries {
		if ctx.Err() != nil {
			return skipped(checkFsync, "%v", ctx.Err())
		}
		var d time.Duration
		err := volume.WithTimeout(fsyncPatience, func() (err error) {
			d, err = tryWrite(folder)
			return err
		})
		if errors.Is(err, volume.ErrSlow) {
			return bad(checkFsync, volume.AdviceOn(&probe.Fault{Kind: probe.Still}), "a small test write has not finished after %v: the disk is stalled", fsyncPatience)
		}
		if err != nil {
			return bad(checkFsync, volume.AdviceOn(err), "%v", err)
		}
		took = append(took, d)
	}
	slices.Sort(took)
	median := took[len(took)/2]
	switch {
	case median > fsyncBad:
		return bad(checkFsync, remedy.Stepf("check the disk: every shard write has this delay"), "a small test write took %v", median.Round(time.Millisecond))
	case median > fsyncSlow:
		return dubious(checkFsync, remedy.Stepf("every shard write has this delay; check whether another program is using the disk"), "a small test write took %v", median.Round(time.Millisecond))
	}
	return good(checkFsync, "a small test write took %v", median.Round(10*time.Microsecond))
}

// tryWrite writes one small file and removes it.
func tryWrite(folder string) (took time.Duration, err error) {
	f, err := linkguard.CreateTemp(filepath.Join(folder, "tmp"), "doctor-*.tmp")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, f.Close(), linkguard.Remove(f.Name())) }()
	if _, err := f.Write(make([]byte, probeSize)); err != nil {
		return 0, err
	}
	start := time.Now()
	err = f.Sync()
	return time.Since(start), err
}
