package dblog

import (
	"context"
	"errors"
	"fmt"
	"os"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
)

// Cut verifies the chain, and writes the log's files from the base up to the point into a folder that has none of them.
// PostgreSQL's last file is filled with zeros. The files are flushed when it returns. After an error they are of no use.
func (p Point) Cut(ctx context.Context, a Archive, dir string) (Log, error) {
	root, err := linkguard.OpenRoot(dir)
	if err != nil {
		return Log{}, err
	}
	defer root.Close()

	c := cutter{root: root, fileSize: p.Server.SegmentSize}
	log, err := p.walk(ctx, a, c.write)
	if err := errors.Join(err, c.finishFile()); err != nil {
		return Log{}, err
	}
	return log, atomicfile.SyncDirIfAble(dir)
}

// cutter writes a log's files, one after the other.
type cutter struct {
	root     *os.Root
	fileSize int64 // zero if files end anywhere
	name     string
	file     *os.File
}

func (c *cutter) write(at Position, data []byte) error {
	if at.File != c.name {
		if err := c.beginFile(at.File); err != nil {
			return err
		}
	}
	if _, err := c.file.WriteAt(data, at.Offset); err != nil {
		return fmt.Errorf("write the log: %w", err)
	}
	return nil
}

func (c *cutter) beginFile(name string) error {
	if err := c.finishFile(); err != nil {
		return err
	}
	file, err := c.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("write the log: %w", err)
	}
	c.name = name
	c.file = file
	return file.Truncate(c.fileSize)
}

func (c *cutter) finishFile() error {
	if c.file == nil {
		return nil
	}
	file := c.file
	c.file = nil
	return errors.Join(file.Sync(), file.Close())
}
