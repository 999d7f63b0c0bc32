package bench

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
)

const opChangedImage = "restore over the file with one changed block"

// changedBlock is how much of the older file differs.
const changedBlock = 4 << 10

// restoreOverChanged measures holdfast's restore over a copy of the large file with one other block, as of a disk image.
func (b *bench) restoreOverChanged(ctx context.Context, c contender, target string) error {
	if c.name != Holdfast {
		return nil
	}
	if err := copyChanged(b.file.path, filepath.Join(target, b.file.path)); err != nil {
		return err
	}
	return b.restoreWith(ctx, c, opChangedImage, b.file.path, target)
}

// copyChanged copies a file, with a block of zeros in the middle.
func copyChanged(from, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.Create(to)
	if err != nil {
		return err
	}
	size, err := io.Copy(out, in)
	if err == nil {
		_, err = out.WriteAt(make([]byte, changedBlock), size/2)
	}
	return errors.Join(err, out.Close())
}
