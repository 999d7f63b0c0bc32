package index

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"holdfast/internal/system/linkguard"
)

// discard removes a database that is open. Where the system keeps it, as Windows does, it is blanked:
// the next Open begins it anew.
func discard(path string) {
	if linkguard.Remove(path) == nil {
		return
	}
	if f, err := linkguard.OpenFile(path, os.O_WRONLY, 0); err == nil {
		f.Write(make([]byte, 2*os.Getpagesize())) // the two pages by which it is known
		f.Close()
	}
}

// Remove removes a vault's index, which nobody has open. It is a cache: what it held is
// read from the nodes again.
func Remove(c Config) error {
	err := linkguard.Remove(filepath.Join(c.Dir, c.Vault.Hex(), "index.db"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove index: %w", err)
	}
	return nil
}
