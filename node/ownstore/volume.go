package ownstore

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/store/seats"
)

// volumePrefix begins the names of the volumes that the layout gives to a node. A folder's ID follows.
const volumePrefix = "folder-"

func volumePath(f seats.Folder) string { return filepath.Join(f.Dir(), nodeconfig.VolumeName) }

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
