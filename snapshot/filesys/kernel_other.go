//go:build !linux

package filesys

// BeginsKernel is false: Linux alone has such file systems.
func (f *Folder) BeginsKernel(string) bool { return false }
