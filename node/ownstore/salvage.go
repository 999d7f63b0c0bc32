package ownstore

import (
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"holdfast/node/nodeconfig"
	"holdfast/store/seats"
)

// This file holds how a disk with bad sectors is left behind.
//
// A bad sector in a shard does not stop a move.

// holdsShard reports whether a file is one that hashes protect, and that other seats can rebuild.
func holdsShard(path string) bool {
	names := strings.Split(filepath.ToSlash(path), "/")
	for i, name := range slices.Backward(names[:len(names)-1]) {
		if name == seats.Subfolder {
			break
		}
		if name == nodeconfig.VolumeName {
			return slices.Contains([]string{"shards", "trash", "quarantine"}, names[i+1])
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
