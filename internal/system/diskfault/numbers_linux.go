package diskfault

import "syscall"

// ofThisSystem returns the numbers for a damaged file system, and for a failing device behind a bridge.
func ofThisSystem() []syscall.Errno { return []syscall.Errno{syscall.EUCLEAN, syscall.EREMOTEIO} }
