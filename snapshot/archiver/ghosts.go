package archiver

import (
	"slices"
	"time"

	"holdfast/snapshot/filesys"
)

// How often a folder is asked again whether it still lists a name, and the pause between.
const (
	ghostLooks = 10
	ghostPause = 10 * time.Millisecond
)

// settleGhosts decides about names that a folder has listed and that were not found. If it
// lists them at every further look they are no files that were removed: some file systems cannot
// find a name that they show themselves. The journal of a database comes and goes.
func (r *archiving) settleGhosts(f *filesys.Folder, d *pendingDir) {
	for look := 1; len(d.ghosts) > 0; look++ {
		names, err := f.Again()
		if filesys.IsGone(err) && f.Removed() {
			names, err = nil, nil // its files have gone with it
		}
		d.ghosts = slices.DeleteFunc(d.ghosts, func(name string) bool {
			path := d.path + "/" + name
			switch {
			case err != nil:
				r.skip(path, "", err)
				r.miss(path, d.source.under(name))
			case !names.Has(name) || f.CreatedAgain(name):
				r.vanish(d, path, "")
			case look == ghostLooks:
				r.skip(path, "", errGhost)
				r.miss(path, d.source.under(name))
			default:
				return false
			}
			return true
		})
		if len(d.ghosts) > 0 {
			time.Sleep(ghostPause) //nolint:forbidigo // at most ghostLooks short pauses; there is no event to wait for
		}
	}
}
