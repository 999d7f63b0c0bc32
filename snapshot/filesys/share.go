package filesys

import (
	"path/filepath"

	"holdfast/internal/system/stall"
)

// This file deals with shares, whose clients cache time stamps for seconds. Equal stamps prove nothing there unless
// they come from the server.

// Refresh has the stamps of a name fetched from the server, if there is one. An empty name stands for the folder.
func (f *Folder) Refresh(name string) {
	if f.on == nil || f.on.local {
		return
	}
	path := name
	if f.self == nil {
		path = filepath.Join(f.path, name)
	}
	stall.Ask(f.MountOf(name), func() bool { return Refresh(f.self, path) })
}

// Refresh does the same for an open file.
func (s SourceFile) Refresh() {
	if !s.local {
		stall.Ask(s.mount, func() bool { return Refresh(s.file, "") })
	}
}
