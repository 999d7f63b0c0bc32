//go:build !windows

package snapshot

import "io/fs"

func modeOf(info fs.FileInfo) fs.FileMode { return info.Mode() }

// inCloud is false: such a system does not say.
func inCloud(fs.FileInfo) bool { return false }
