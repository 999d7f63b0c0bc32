package putback

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// flush makes what was moved to a path durable. It flushes the whole file system, since cp flushes nothing that it copies.
func flush(path string) error {
	for _, dir := range []string{path, filepath.Dir(path)} { // the path may be a mount point, or a file
		f, err := os.OpenFile(dir, os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
		if err != nil {
			continue
		}
		err = unix.Syncfs(int(f.Fd()))
		f.Close()
		if err != nil {
			return fmt.Errorf("write back %s: %w", path, err)
		}
		return nil
	}
	unix.Sync()
	return nil
}

// flushCopies makes the content of copies durable. They all lie on the file system of top, which was vacant.
func flushCopies(top string, _ []transfer) error { return flush(top) }

// flushNames makes the old paths of copies durable.
func flushNames(top string, _ []transfer) error { return flush(top) }
