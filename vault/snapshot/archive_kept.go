package snapshot

import (
	"os"
	"path/filepath"
	"strings"

	"holdfast/internal/format/kept"
)

// isKeptCopy reports whether a folder has a copy that this machine keeps for a friend. If backups took it, the copies
// of two friends would contain each other, and grow without end.
func isKeptCopy(v *visit) bool {
	return strings.HasPrefix(v.name, kept.FolderPrefix) && v.in.ask(v.name, func(string) bool {
		info, err := os.Lstat(filepath.Join(v.in.path, v.name, kept.Marker))
		return err == nil && info.Mode().IsRegular()
	})
}
