package mounts

import (
	"path/filepath"
	"strings"
)

// fileSystemOf names the file system of a folder.
func fileSystemOf(dir string) string { return strings.ToUpper(filepath.VolumeName(dir)) }
