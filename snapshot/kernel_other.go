//go:build !linux

package snapshot

// beginsKernel is false: Linux alone has such file systems.
func (f *folder) beginsKernel(string) bool { return false }
