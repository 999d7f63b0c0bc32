package snapshot

import (
	"path/filepath"

	"holdfast/internal/system/stall"
)

// This file deals with shares, whose clients cache time stamps for seconds. Equal stamps prove nothing there unless
// they come from the server.

// refresh has the stamps of a name fetched from the server, if there is one. An empty name stands for the folder.
func (f *folder) refresh(name string) {
	if f.on == nil || f.on.local {
		return
	}
	path := name
	if f.self == nil {
		path = filepath.Join(f.path, name)
	}
	stall.Ask(f.mountOf(name), func() bool { return refresh(f.self, path) })
}

// refresh does the same for an open file.
func (s sourceFile) refresh() {
	if !s.local {
		stall.Ask(s.mount, func() bool { return refresh(s.file, "") })
	}
}

// observeShare notes that a listed folder may be on a share. Earlier is the folder in the pass before, and may be nil.
//
// SPEC: Where it cannot ask the server, a folder that was marked stays marked.
func (d *pendingDir) observeShare(f *folder, earlier *Node) {
	if f.on == nil || f.on.local {
		return
	}
	for at := d; at != nil && !at.onShare.Load(); at = at.parent {
		at.onShare.Store(true)
	}
	if earlier != nil && earlier.Mixed && !stall.Ask(f.mount(), f.hasFreshStamps) {
		d.mark()
	}
}
