package typed

import (
	"os"
	"path/filepath"
	"strings"
)

// WithHome replaces a leading ~ by the home folder, in a path that no shell has read.
func WithHome(path string) string {
	rest, hasTilde := strings.CutPrefix(path, "~")
	isOwn := rest == "" || os.IsPathSeparator(rest[0])
	if home, err := os.UserHomeDir(); hasTilde && isOwn && err == nil {
		return filepath.Join(home, rest)
	}
	return path
}
