//go:build !linux

package snapshot

import (
	"io/fs"
	"os"
)

// sameMount is false: what such a system says of devices is all that it says.
func (f *folder) sameMount(string) bool { return false }

// mountedAt is what has another device.
func (f *folder) mountedAt(_ string, foreign bool) bool { return foreign }

// cachedMount is nil: such a system may ask the server for any description.
func (f *folder) cachedMount(string) fs.FileInfo { return nil }

func isLayered(*os.File) bool { return false }

func isMemory(*os.File) bool { return false }
