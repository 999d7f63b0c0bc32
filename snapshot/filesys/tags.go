package filesys

import (
	"bytes"

	"holdfast/snapshot"
)

// HasTag reports whether the folder holds the file that t asks for.
func (f *Folder) HasTag(t snapshot.TagRule) bool {
	info, err := f.Lstat(t.Name())
	if err != nil {
		return false
	}
	if len(t.Header()) == 0 {
		return true
	}
	if !ModeOf(info).IsRegular() {
		return false
	}
	file, err := f.OpenSource(t.Name())
	if err != nil {
		return false
	}
	defer file.Close()
	head := make([]byte, len(t.Header()))
	_, err = file.ReadAt(head, 0)
	return err == nil && bytes.Equal(head, t.Header())
}
