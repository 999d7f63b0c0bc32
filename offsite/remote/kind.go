package remote

import "holdfast/p2p/friendrpc"

// IsFolder reports whether the address is that of a folder. Any other storage is another machine's: it needs a key,
// has a clock of its own, and does not fail with this machine.
func (a Address) IsFolder() bool { return a.folder != "" }

// IsAnswered reports whether an ErrAway is a failure of which a friend's machine has told, so it is not merely off.
func IsAnswered(err error) bool {
	return IsDiskless(err) || isAny(err, friendrpc.ErrFailed, friendrpc.ErrVersion)
}

// IsDiskless reports whether a friend's machine has said that it lacks the disk with the space.
func IsDiskless(err error) bool { return isAny(err, friendrpc.ErrNoDisk) }
