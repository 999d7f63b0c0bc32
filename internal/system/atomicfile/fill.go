package atomicfile

import (
	"fmt"
	"io"
	"io/fs"
)

// FillOwned is WriteOwned for content that is too large to be held in memory.
func FillOwned(path string, fill func(io.Writer) error, perm fs.FileMode) error {
	t, err := createOwned(path, perm)
	if err != nil {
		return err
	}
	defer t.Abort()
	if err := fill(t); err != nil {
		return fmt.Errorf("write file: %w", err)
	}
	return t.Commit()
}
