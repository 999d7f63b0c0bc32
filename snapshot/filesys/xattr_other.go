//go:build !linux

package filesys

import (
	"os"

	"holdfast/snapshot"
)

// Xattrs returns none: extended attributes are kept on Linux alone.
func (f *Folder) Xattrs(string) ([]snapshot.Xattr, error) { return nil, nil }

// FileXattrs returns none: extended attributes are kept on Linux alone.
func FileXattrs(*os.File) ([]snapshot.Xattr, error) { return nil, nil }
