package local

import (
	"os"
	"path/filepath"
)

// StateDirs lists the folders that a restore must not set back: KeyDirs, and those that say where this machine's
// store, copies and friends are now. A home without keys has none, so that it can be restored whole.
func (h Home) StateDirs() []string {
	dirs := h.KeyDirs()
	if len(dirs) == 0 {
		return nil
	}
	for _, name := range []string{"guardian", "jobs", "keep", "kit", "moves", "network", "offsite", "own-store"} {
		dir := filepath.Join(h.Dir, name)
		if entries, _ := os.ReadDir(dir); len(entries) > 0 { // one that cannot be listed serves no command
			dirs = append(dirs, dir)
		}
	}
	return dirs
}
