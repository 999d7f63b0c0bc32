package restorer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"holdfast/snapshot"
)

// This file holds the rule for a folder where the snapshot has a file or a link, and for the reverse.
//
// SPEC: A folder in the way of a file or link goes if earlier snapshots have all that is in it, or with `--delete`.

// obstacle is a folder in the way or something in it, as the walk has found it.
type obstacle struct {
	rel   string // in the snapshot, below the target's path
	info  fs.FileInfo
	stamp stamp
}

// wayOfFile is the survey of a folder that has a file's name.
type wayOfFile struct {
	in        *place
	obstacles []obstacle
}

// deletesInTheWay reports whether what has another type than the snapshot's goes, saved or not.
func (d *place) deletesInTheWay() bool {
	o := &d.run.options
	return o.Delete && o.Overwrite != Never && o.Overwrite != IfNewer && d.mayLose()
}

// followsPast reports whether what earlier snapshots have may go.
func (r *restoring) followsPast() bool {
	return r.options.Past != nil && !r.options.KeepOlder && r.options.Overwrite != Never
}

// givesWayToFolder reports whether a file or link goes where the snapshot now has a folder.
func (d *place) givesWayToFolder(ctx context.Context, name, path string, info fs.FileInfo) bool {
	r := d.run
	if d.deletesInTheWay() && info.Mode().IsRegular() && r.deletable(d.rel+"/"+name) { // a link may lead to moved data
		return true
	}
	return r.followsPast() && r.isEarlier(ctx, d.existing(name, path, info))
}

// judgeFolderInTheWay lets a folder go only as a whole, so whatever Delete spares keeps all of it.
func (r *restoring) judgeFolderInTheWay(ctx context.Context, j *restoreJob) (verdict, error) {
	d := j.dir
	way := &wayOfFile{in: d}
	mayGo := d.deletesInTheWay() || r.followsPast()
	if mayGo && r.remove(ctx, extra{in: d.folder, disk: d.disk, name: j.spot.name, rel: j.rel, way: way, surveys: true}) {
		j.inTheWay, j.found = way.obstacles, nil // the file takes no permissions from the folder
		return toWrite, nil
	}
	if r.options.Overwrite == Always { // it may be empty
		return toWrite, nil
	}
	return 0, fmt.Errorf("%w: a directory", snapshot.ErrInTheWay)
}

// goesFromWay notes something that Delete would remove, if it may go. A folder comes here only if all in it may.
func (r *restoring) goesFromWay(ctx context.Context, x extra, info fs.FileInfo) bool {
	found := obstacle{x.rel, info, stampOf(x.in, x.name, info)}
	item := existingItem{in: x.in, name: x.name, path: r.base + x.rel, info: info, visited: x.way.in.visited(), inSet: true}
	goes := info.IsDir() || isIncomplete(info) || x.way.in.deletesInTheWay() || r.isEarlier(ctx, item)
	if goes {
		x.way.obstacles = append(x.way.obstacles, found)
	}
	return goes
}

// clearWay removes the folder that a complete file replaces. It stops at what was made or changed since the walk.
func (r *restoring) clearWay(j *restoreJob) error {
	in := j.dir.folder
	nameOf := func(o obstacle) string { return j.spot.name + strings.TrimPrefix(o.rel, j.rel) }
	for _, o := range slices.Backward(j.inTheWay) {
		if o.info.IsDir() && r.ownsWithout(o.info, ownerRights) {
			_ = in.Root().Chmod(nameOf(o), o.info.Mode()|ownerRights) // otherwise the removal fails
		}
	}
	for _, o := range j.inTheWay {
		now, err := in.Root().Lstat(nameOf(o))
		if err != nil {
			return err
		}
		if !now.IsDir() && !o.stamp.stillHolds(stampOf(in, nameOf(o), now)) {
			return errors.New("it was changed during the restore")
		}
		if err := in.Root().Remove(nameOf(o)); err != nil {
			return err
		}
		r.deleted(r.base+o.rel, o.info)
	}
	return nil
}
