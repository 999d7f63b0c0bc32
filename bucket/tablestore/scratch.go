package tablestore

import (
	"io"
	"path/filepath"

	"holdfast/internal/system/diskspace"
)

// smallScratch is how many bytes of rows need no reserve on their disk. A gateway cannot load its table without scratch
// files, and no bucket can be restored without them.
const smallScratch = 1 << 20

// mayHold returns an error if a scratch copy with rows of this weight would take the last room of its disk.
func (l *local) mayHold(rows int64) error {
	if !l.scratch || rows <= smallScratch {
		return nil
	}
	return diskspace.Allow(filepath.Dir(l.path), 0)
}

// writer returns where the changes in memory are written.
func (s *sorter) writer() io.Writer {
	if s.size+int64(len(s.data)) <= smallScratch {
		return s.file
	}
	return diskspace.Sparing(s.file)
}
