//go:build !linux

package putback

import (
	"io/fs"
	"os"
	"path/filepath"

	"holdfast/internal/system/atomicfile"
)

// flush makes the new name of what was moved durable.
func flush(path string) error { return atomicfile.SyncAbove(path) }

// flushCopies makes the content of copies durable, one file at a time.
func flushCopies(_ string, copies []transfer) error {
	for _, t := range copies {
		if err := filepath.WalkDir(t.staged(), flushEntry); err != nil {
			return err
		}
	}
	return nil
}

func flushEntry(path string, e fs.DirEntry, err error) error {
	holdsData := err == nil && e.Type()&^fs.ModeDir == 0
	if !holdsData {
		return err
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	return atomicfile.UnlessUnable(f.Sync())
}

// flushNames makes the old paths of copies durable.
func flushNames(_ string, copies []transfer) error {
	flushed := map[string]bool{}
	for _, t := range copies {
		if dir := filepath.Dir(t.to); !flushed[dir] {
			flushed[dir] = true
			if err := flush(t.to); err != nil {
				return err
			}
		}
	}
	return nil
}
