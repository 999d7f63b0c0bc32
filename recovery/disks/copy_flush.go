package disks

import (
	"bytes"
	"io/fs"
	"path/filepath"
	"slices"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
)

const sectorSize = 512

// mayLackData reports whether a block of a copy is missing, or has a sector of zeros.
func mayLackData(block []byte) bool {
	for sector := range slices.Chunk(block, sectorSize) {
		if len(bytes.TrimLeft(sector, "\x00")) == 0 {
			return true
		}
	}
	return len(block) == 0
}

// mark makes an empty file durably, so that no crash leaves a copy without the sign that it is incomplete.
func mark(path string) error {
	if err := linkguard.WriteFile(path, nil, 0o600); err != nil {
		return err
	}
	return atomicfile.SyncDirIfAble(filepath.Dir(path))
}

// flushFolders makes all names in a volume's copy durable, also those that an interrupted run has made.
func flushFolders(top string) error {
	if !exists(top) { // the volume has no file of these vaults
		return nil
	}
	return filepath.WalkDir(top, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.IsDir() {
			return err
		}
		return atomicfile.SyncDirIfAble(path)
	})
}
