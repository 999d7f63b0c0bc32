package ownstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"holdfast/internal/system/linkguard"
	"holdfast/node/nodeconfig"
	"holdfast/store/seats"
)

// This file holds how a failing disk is left behind.
//
// A bad sector in a shard does not stop a move.

const shardsName = "shards" // in a volume

// salvageShards copies the shards of a lost seat into its new node, which finds them when it starts. The other seats
// may have damage that no check has seen yet.
//
// SPEC: If its old disk can still be read, a seat that is made anew gets its shards from there.
func (e *edit) salvageShards(ctx context.Context, oldDir, dir string) error {
	from := filepath.Join(oldDir, nodeconfig.VolumeName, shardsName)
	to := filepath.Join(dir, nodeconfig.VolumeName, shardsName)
	err := e.copyTree(ctx, from, to)
	if err == nil {
		return nil
	}
	if ctx.Err() == nil {
		e.tell(fmt.Sprintf("nothing was copied from the old disk, so keep it until holdfast status says that all is rebuilt: %v", err))
	}
	return errors.Join(linkguard.MkdirAll(to, 0o700), ctx.Err())
}

// holdsShard reports whether a file is one that hashes protect, and that other seats can rebuild.
func holdsShard(path string) bool {
	names := strings.Split(filepath.ToSlash(path), "/")
	for i, name := range slices.Backward(names[:len(names)-1]) {
		if name == seats.Subfolder {
			break
		}
		if name == nodeconfig.VolumeName {
			return slices.Contains([]string{shardsName, "trash", "quarantine"}, names[i+1])
		}
	}
	return false
}

// salvage copies size bytes, with zeros in the place of the blocks that the disk cannot read.
func salvage(to io.WriterAt, from io.ReaderAt, size int64) error {
	block := make([]byte, 64<<10) // each failing read may take seconds
	for at := int64(0); at < size; at += int64(len(block)) {
		part := block[:min(int64(len(block)), size-at)]
		n, err := from.ReadAt(part, at)
		if n < len(part) && !errors.Is(err, syscall.EIO) {
			return err
		}
		clear(part[n:])
		if _, err := to.WriteAt(part, at); err != nil {
			return err
		}
	}
	return nil
}
