package diskfault

import "syscall"

// ofThisSystem returns the numbers for a damaged file system, a failing device behind a bridge and a bad sector.
// XFS passes the last on, where others report EIO.
func ofThisSystem() []syscall.Errno {
	return []syscall.Errno{syscall.EUCLEAN, syscall.EREMOTEIO, syscall.ENODATA}
}
