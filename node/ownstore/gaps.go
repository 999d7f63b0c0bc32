package ownstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/node/nodeconfig"
	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/store/seats"
)

// This file holds when a copy may take the place of a disk that could not be read in full.

// ErrGaps refuses to leave a disk whose copy has Gaps.
var ErrGaps = errors.New("some data on the old disk cannot be read, and may be nowhere else")

// Gaps is what a copy lacks, as far as the files on the store's disks do not make up for it.
type Gaps struct {
	Segments int  // that too few intact shards are left of
	Unknown  bool // only the vaults can tell whether their holders have enough shards
	Logs     bool // only the vaults can tell whether the other seats have the newest writes to their buckets
}

// review returns nil if the change may go on with some gaps.
func (e *edit) review(ctx context.Context, g Gaps) error {
	switch {
	case g == Gaps{}:
		return nil
	case e.reviewer == nil:
		return ErrGaps
	}
	return e.reviewer(ctx, g)
}

// reviewCopy is review for what a copier has passed over. Copies says where the data of each volume is now.
//
// SPEC: What the old disk cannot read is passed over only if the other disks can rebuild it, or with `--accept-loss`.
func (e *edit) reviewCopy(ctx context.Context, c *copier, copies map[string]string) error {
	if !c.hasGaps() {
		return nil
	}
	g, err := e.gapsOf(ctx, c, copies)
	if err != nil {
		return err
	}
	if err := e.review(ctx, g); err != nil {
		return err
	}
	places := prose.Plural(len(c.damaged)+len(c.unlisted), "place")
	keep := prose.Mark(c.isLastChance, ", so keep it until holdfast status says that all is rebuilt") // a move deletes its original
	e.tell(fmt.Sprintf("the old disk cannot be read in %s%s; to have the gaps found and repaired soon: holdfast check --read-data", places, keep))
	return nil
}

func (e *edit) gapsOf(ctx context.Context, c *copier, copies map[string]string) (g Gaps, _ error) {
	for _, path := range c.unlisted {
		area := areaOf(path)
		g.Unknown = g.Unknown || area == shardsName || area == trashName
		g.Logs = g.Logs || area == nodeconfig.LogsName || filepath.Base(path) == shardsName // the whole volume may be gone
	}
	segments := map[store.Key]bool{} // without an index
	for _, path := range c.damaged {
		g.Logs = g.Logs || areaOf(path) == nodeconfig.LogsName
		if key, isShard := shardAt(path); isShard {
			segments[store.Key{Vault: key.Vault, Segment: key.Segment}] = true
		}
	}
	volumes := volumesAfter(e.l, copies)
	for key := range segments {
		switch {
		case ctx.Err() != nil:
			return g, ctx.Err()
		case !lacksShards(volumes, key.Vault, key.Segment):
		case e.l.Listen != "": // other machines may have some
			g.Unknown = true
		default:
			g.Segments++
		}
	}
	return g, nil
}

// shardAt reads the path of a file in service or in the trash.
func shardAt(path string) (store.Key, bool) {
	vault, isVault := disk.ParseDigest(filepath.Base(filepath.Dir(filepath.Dir(path))))
	key, isShard := disk.ParseName(vault, filepath.Base(path))
	return key, isVault && isShard
}

// volumesAfter returns all volumes of a store, with the copies in the place of their originals.
func volumesAfter(l seats.Layout, copies map[string]string) (all []disk.Raw) {
	for _, seat := range l.Active() {
		var paths []string
		if _, isCopied := copies[mainVolume(l, seat)]; isCopied || CheckFolder(l, l.FolderOf(seat)) == nil {
			paths = append(paths, mainVolume(l, seat))
		}
		for _, f := range volumeFolders(l, seat) {
			paths = append(paths, volumePath(f))
		}
		for _, path := range paths {
			all = append(all, disk.Raw(cmp.Or(copies[path], path)))
		}
	}
	return all
}

// lacksShards reports whether a segment has enough shard files, but too few intact ones. One with fewer files is the
// leftover of a failed backup, or was lost before.
func lacksShards(volumes []disk.Raw, vault, segment ident.CID) bool {
	found, intact, needed := map[int]bool{}, map[int]bool{}, 1
	for path, key := range shardFiles(volumes, vault, segment) {
		found[key.Index] = true
		code, err := disk.VerifyFile(path, key)
		if err != nil {
			continue
		}
		intact[key.Index], needed = true, code.K
		if len(intact) >= needed {
			return false
		}
	}
	return len(found) >= needed
}

// shardFiles finds the files of a segment, in service and in the trash.
func shardFiles(volumes []disk.Raw, vault, segment ident.CID) map[string]store.Key {
	all := map[string]store.Key{}
	for _, v := range volumes {
		shards, trash := v.Folders(vault, segment.Hash()[0])
		for _, dir := range []string{shards, trash} {
			entries, _ := os.ReadDir(dir) // what cannot be listed rebuilds nothing
			for _, entry := range entries {
				if key, isShard := disk.ParseName(vault, entry.Name()); isShard && key.Segment == segment {
					all[filepath.Join(dir, entry.Name())] = key
				}
			}
		}
	}
	return all
}

// HasLogs reports whether a seat that is there has had logs of a vault's buckets.
func HasLogs(l seats.Layout, vault ident.CID) bool {
	return slices.ContainsFunc(Present(l), func(seat seats.Seat) bool {
		_, err := os.Lstat(filepath.Join(mainVolume(l, seat), nodeconfig.LogsName, vault.Hex()))
		return !errors.Is(err, fs.ErrNotExist)
	})
}
