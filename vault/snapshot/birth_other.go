//go:build !linux

package snapshot

// mayPredate is true: on these systems a local disk is not told from a share.
func (f *folder) mayPredate(string, Time) bool { return true }
