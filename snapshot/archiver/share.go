package archiver

import (
	"holdfast/internal/system/stall"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// observeShare notes that a listed folder may be on a share. Earlier is the folder in the pass before, and may be nil.
//
// SPEC: Where it cannot ask the server, a folder that was marked stays marked.
func (d *pendingDir) observeShare(f *filesys.Folder, earlier *snapshot.Node) {
	if f.On() == nil || f.On().IsLocal() {
		return
	}
	for at := d; at != nil && !at.onShare.Load(); at = at.parent {
		at.onShare.Store(true)
	}
	if earlier != nil && earlier.Mixed && !stall.Ask(f.Mount(), f.HasFreshStamps) {
		d.mark()
	}
}
