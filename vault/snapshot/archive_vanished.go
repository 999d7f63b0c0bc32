package snapshot

import (
	"io/fs"
	"os"
)

// origin is a given folder or a mounted disk, as the walk found it.
type origin struct {
	path string // in the file system
	info fs.FileInfo
}

// isThere reports whether its path still leads to the same folder.
func (o *origin) isThere() bool {
	now, err := os.Stat(o.path)
	return err == nil && os.SameFile(o.info, now)
}

// vanish counts what was removed since its folder d was listed. If the origin of d has gone too, the
// source was lost, not a file removed: then it is listed as unread.
func (r *archiving) vanish(d *pendingDir, path string, t Type) {
	if d.origin != nil && !d.origin.isThere() {
		r.skip(path, t, errOrigin)
		return
	}
	r.vanished.Add(1)
	r.report.tell(Event{Path: path, Type: t, Action: Vanished})
}
