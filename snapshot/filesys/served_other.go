//go:build !linux

package filesys

// ServesSnapshots is false: holdfast mount is recognised on Linux alone.
func (f *Folder) ServesSnapshots(string) bool { return false }
