package filesys

import "testing"

// Like NFS and FUSE, /proc has no creation times and is no local disk.
func TestUnknownCreationTime(t *testing.T) {
	f, err := OpenFolder("/proc/self")
	if err != nil {
		t.Skip(err)
	}
	defer f.Release()
	if !f.MayPredate("status", f.opened) {
		t.Error("a file of unknown age counts as new")
	}
}
