//go:build !unix

package disks

import "io/fs"

func inodeOf(fs.DirEntry) uint64 { return 0 }
