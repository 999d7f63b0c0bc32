package ownstore

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/system/atomicfile"
	"holdfast/node"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/store/disk"
	"holdfast/store/seats"
)

// volumePrefix begins the names of the volumes that the layout gives to a node. A folder's ID follows.
const volumePrefix = "folder-"

func volumePath(f seats.Folder) string { return filepath.Join(f.Dir(), nodeconfig.VolumeName) }

func mainVolume(l seats.Layout, seat seats.Seat) string {
	return filepath.Join(l.NodeDir(seat), nodeconfig.VolumeName)
}

// volumeFolders returns the folders that add space to a seat, as far as they are present.
func volumeFolders(l seats.Layout, seat seats.Seat) []seats.Folder {
	return slices.DeleteFunc(slices.Clone(l.Folders), func(f seats.Folder) bool { return f.VolumeOf != seat.Number || CheckFolder(l, f) != nil })
}

// volumesOf returns a node's volumes at their present paths, and without those that were replaced.
func volumesOf(l seats.Layout, all []nodeconfig.VolumeConfig) (kept []nodeconfig.VolumeConfig) {
	for _, v := range all {
		if id, isOurs := strings.CutPrefix(v.Name, volumePrefix); isOurs {
			f, isCurrent := l.Folder(id)
			if !isCurrent {
				continue
			}
			v.Path = volumePath(f)
		}
		kept = append(kept, v)
	}
	return kept
}

// attachVolumes gives a stopped node the volumes that its configuration lacks. Shards that are on them stay.
func attachVolumes(ctx context.Context, l seats.Layout, seat seats.Seat, c nodeconfig.Config) error {
	for _, f := range volumeFolders(l, seat) {
		add := nodeconfig.VolumeChange{Do: nodeconfig.VolumeAdd, Name: volumePrefix + f.ID, Path: volumePath(f), Capacity: capacityOf(f)}
		if _, err := c.Volume(add.Name); err == nil {
			continue
		}
		if err := noteGiven(l.NodeDir(seat), add.Name, add.Capacity); err != nil {
			return err
		}
		if _, err := node.ChangeVolume(ctx, l.NodeDir(seat), add); err != nil {
			return err
		}
	}
	return nil
}

// carryVolume copies the volume of a folder that adds space to a stopped seat, and has the gaps reviewed.
func (e *edit) carryVolume(ctx context.Context, seat seats.Seat, old, f seats.Folder) error {
	from, to := volumePath(old), volumePath(f)
	if CheckFolder(e.l, old) != nil {
		return e.review(ctx, Gaps{Unknown: true})
	}
	if _, err := os.Lstat(from); errors.Is(err, fs.ErrNotExist) { // the seat has not started since it got the folder
		return nil
	}
	c := e.newCopier()
	err := c.copyTree(ctx, from, to, f)
	if isOfBrokenSource(err) {
		c = e.newCopier()
		err = e.remakeVolume(ctx, c, seat, from, f)
	}
	if err != nil {
		return err
	}
	return e.reviewCopy(ctx, c, map[string]string{from: to})
}

// remakeVolume salvages a volume whose marker or index cannot be read. The node rebuilds the index.
func (e *edit) remakeVolume(ctx context.Context, c *copier, seat seats.Seat, from string, f seats.Folder) error {
	keys, err := identity.ReadKeys(e.l.NodeDir(seat))
	if err != nil {
		return err
	}
	to := volumePath(f)
	if err := makeDir(to); err != nil {
		return blame(f, err)
	}
	if err := errors.Join(keepOnly(to, keptAreas()...), c.salvage(ctx, from, to)); err != nil {
		return blame(f, err)
	}
	marker := disk.Marker{Node: keys.Cert.Node, Vote: keys.Cert.Vote, Created: e.now().Unix()}
	rand.Read(marker.Volume[:]) // never fails: crypto/rand ends the program instead
	return blame(f, errors.Join(disk.Remark(to, marker), atomicfile.SyncDir(f.Dir())))
}
