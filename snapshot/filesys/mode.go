package filesys

import (
	"errors"
	"io/fs"
	"strings"
)

var (
	ErrVolume = errors.New("another disk is mounted here; name this path as well to back it up")
	ErrCloud  = errors.New("it is stored in the cloud, not on this disk")
)

// usualMode is a file's mode without what only Windows tells apart. A junction, which is no folder
// there but has the attribute of one, is a link. What a cloud has a copy of, or the like, is a file or
// folder like any other.
func usualMode(m fs.FileMode, attribute bool) fs.FileMode {
	if m&fs.ModeIrregular == 0 {
		return m
	}
	m &^= fs.ModeIrregular
	if attribute && !m.IsDir() {
		m |= fs.ModeSymlink
	}
	return m
}

// IsVolume reports whether a link is how Windows mounts a disk in a folder.
func IsVolume(target string) bool { return strings.HasPrefix(target, `\\?\Volume{`) }
