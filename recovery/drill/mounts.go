package drill

import (
	"path/filepath"
	"strings"

	"holdfast/internal/system/mounts"
)

// mountIn returns a mount point at or below dir, or "". A drill's command may have left one, with
// files behind it that are not the drill's. Only Linux has the list.
func mountIn(dir string) string {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return ""
	}
	for _, at := range mounts.Points() {
		if strings.HasPrefix(at+"/", dir+"/") {
			return at
		}
	}
	return ""
}
