//go:build !linux

package snapshot

// mayPredate is false: on these systems only mtime and ctime tell an old file from a new one.
func (f *folder) mayPredate(string, Time) bool { return false }
