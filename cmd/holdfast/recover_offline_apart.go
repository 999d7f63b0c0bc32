package main

import (
	"cmp"
	"context"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/vault/object"
	"holdfast/vault/snapshot"
)

// This file keeps a recovery from writing where the disks are.

const apartRule = "nothing is written to the disks that are read"

// checkApart refuses paths inside a volume, and notes which names in the target lead to one.
func (d *deadDisks) checkApart(f restoreFlags, copyTo string) error {
	target := f.options.Target
	for _, p := range []string{f.report, copyTo, target} {
		if v := d.set.Holds(p); p != "" && v != nil {
			return usagef("%s is inside the volume %s, and %s", p, v.Dir, apartRule)
		}
	}
	if v := d.set.OriginalBelow(copyTo); copyTo != "" && v != nil {
		d.warn("--copy-to %s contains the volume %s, which may be read again after it is copied", copyTo, v.Dir)
	}
	entries, _ := os.ReadDir(target) // it need not exist
	for _, e := range entries {
		if e.Type().IsRegular() {
			continue
		}
		p := filepath.Join(target, e.Name())
		if v := cmp.Or(d.set.Below(p), d.set.Holds(p)); v != nil {
			d.leading[e.Name()] = v.Dir
		}
	}
	return nil
}

// checkNames refuses a restore that would write one of the noted names.
func (d *deadDisks) checkNames(ctx context.Context, f offlineFlags) error {
	for name, volume := range d.leading {
		if d.writes(ctx, f.snapshot, name) {
			return usagef("--target %s contains the volume %s below %s, which would be restored, and %s; choose another folder",
				f.restore.options.Target, volume, name, apartRule)
		}
	}
	return nil
}

// writes reports whether the restore of a snapshot, or of all hosts, may write a name in the target.
func (d *deadDisks) writes(ctx context.Context, named, name string) bool {
	if named == "" {
		choice, _ := d.Newest(ctx) // the restore reports what is wrong
		return slices.ContainsFunc(choice.Folders(), func(folder string) bool { return strings.EqualFold(folder, name) })
	}
	snap, sub, err := d.named(named)
	if err != nil {
		return false
	}
	data := d.Read(new(object.Counters))
	defer data.Close()
	_, err = snapshot.Find(ctx, data, snap.Info.Root, path.Join(sub, name))
	return err == nil
}
