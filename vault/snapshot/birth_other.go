//go:build !linux

package snapshot

// isLocal is false: on these systems a local disk is not told from a share.
func (f *folder) isLocal() bool { return false }

func (f *folder) mayPredate(string, Time) bool { return !f.isLocal() }
