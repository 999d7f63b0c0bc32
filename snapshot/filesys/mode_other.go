//go:build !windows

package filesys

import "io/fs"

// ModeOf returns the mode by which a file's type is judged.
func ModeOf(info fs.FileInfo) fs.FileMode { return info.Mode() }

// InCloud is false: such a system does not say.
func InCloud(fs.FileInfo) bool { return false }
