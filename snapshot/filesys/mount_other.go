//go:build !linux

package filesys

import (
	"io/fs"
	"os"
)

// SameMount is false: what such a system says of devices is all that it says.
func (f *Folder) SameMount(string) bool { return false }

// MountedAt is what has another device.
func (f *Folder) MountedAt(_ string, foreign bool) bool { return foreign }

// CachedMount is nil: such a system may ask the server for any description.
func (f *Folder) CachedMount(string) fs.FileInfo { return nil }

// IsLayered reports false: overlays are recognised on Linux alone.
func IsLayered(*os.File) bool { return false }

// IsMemory reports false: file systems in memory are recognised on Linux alone.
func IsMemory(*os.File) bool { return false }
