package local

import (
	"os"
	"path/filepath"
	"strconv"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
	"holdfast/vault/local/statefile"
)

// cacheTag tells backup programs that a folder can be left out (bford.info/cachedir).
const cacheTag = "Signature: 8a477f597d28d172789f06886806bc55\n# holdfast's cache of one vault. It can be deleted at any time.\n"

// TagCache marks the cache of a vault, and nothing beside it: that may be anybody's.
func TagCache(dir string) {
	path := filepath.Join(dir, "CACHEDIR.TAG")
	if _, err := os.Lstat(path); err != nil {
		WriteCache(path, []byte(cacheTag))
	}
}

// WriteCache replaces a file of the cache at once, or leaves it as it was.
func WriteCache(path string, p []byte) {
	const oneBlock = 4 << 10
	if len(p) > oneBlock && diskspace.Allow(filepath.Dir(path), int64(len(p))) != nil {
		return
	}
	tmp := path + ".tmp" + strconv.Itoa(os.Getpid())
	if linkguard.WriteFile(tmp, p, 0o600) != nil || atomicfile.Rename(tmp, path) != nil {
		linkguard.Remove(tmp)
	}
}

// ReadLimited reads a file, and fails without reading if it is longer than limit bytes.
func ReadLimited(path string, limit int64) ([]byte, error) {
	return statefile.ReadLimited(path, limit)
}
