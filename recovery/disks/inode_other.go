//go:build !unix

package disks

import "io/fs"

func inodeOf(fs.FileInfo) (inode uint64, shared bool) { return 0, false }
