package atomicfile

import (
	"os"
	"path/filepath"
	"strings"
)

// removeAbandoned removes the temporary files of path that no writer uses. They may hold plaintext. What
// cannot be removed stays, and is no reason to refuse the new content.
func removeAbandoned(path string) {
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return
	}
	defer dir.Close()
	for {
		entries, err := dir.ReadDir(1024)
		for _, e := range entries {
			if IsTemp(e) && isTempOf(e.Name(), filepath.Base(path)) {
				removeUnlessInUse(filepath.Join(dir.Name(), e.Name()))
			}
		}
		if err != nil {
			return
		}
	}
}

func isTempOf(temp, name string) bool {
	random, ok := strings.CutPrefix(strings.TrimSuffix(temp, tempSuffix), tempPrefix+name+".")
	return ok && random != "" && strings.Trim(random, "0123456789") == ""
}
