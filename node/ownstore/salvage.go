package ownstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/node/nodeconfig"
	"holdfast/store/probe"
	"holdfast/store/seats"
)

// This file holds how a failing disk is left behind.
//
// A bad sector in a shard does not stop a move.

const shardsName = "shards" // in a volume

// salvageShards copies the shards of a lost seat into its new node, which finds them when it starts. The other seats
// may have damage that no check has seen yet.
//
// SPEC: A seat is made anew only after it has got every shard file that its old disk can still read.
func (e *edit) salvageShards(ctx context.Context, oldDir, dir string) error {
	from := filepath.Join(oldDir, nodeconfig.VolumeName, shardsName)
	to := filepath.Join(dir, nodeconfig.VolumeName, shardsName)
	if err := linkguard.Remove(to); err != nil {
		return err
	}
	c := copier{passesOver: true}
	if err := cmp.Or(c.bear(c.copyDir(ctx, from, to)), ctx.Err()); err != nil {
		return fmt.Errorf("copy the data in %s: %w", oldDir, err)
	}
	if c.damaged > 0 {
		e.tell("some files on the old disk cannot be read, so keep that disk until holdfast status says that all is rebuilt")
	}
	return errors.Join(linkguard.MkdirAll(to, 0o700), atomicfile.SyncDir(filepath.Dir(to)))
}

// takesNoWrites reports whether an error is that of a broken or read-only disk.
func takesNoWrites(err error) bool {
	kind := probe.KindOf(err)
	return kind == probe.Failing || kind == probe.ReadOnly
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
