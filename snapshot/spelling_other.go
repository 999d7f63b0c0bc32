//go:build !windows

package snapshot

import "path/filepath"

const ignoresCase = false

func nameOnDisk(path string) string { return filepath.Base(path) }
