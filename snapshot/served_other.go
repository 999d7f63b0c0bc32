//go:build !linux

package snapshot

// servesSnapshots is false: holdfast mount is recognised on Linux alone.
func (f *folder) servesSnapshots(string) bool { return false }
