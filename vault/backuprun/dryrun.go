package backuprun

import (
	"context"

	"holdfast/snapshot/archiver"
	"holdfast/vault"
)

// DryRun walks the paths of a backup, and opens their files without reading them. Its result has Unread, Notes,
// and the statistics, changes and emptied paths of Snapshot. It stores nothing, and leaves the notes by which the
// next backup finds emptied paths as they are. The session may be nil: then no path is known to be emptied.
func DryRun(ctx context.Context, s *vault.Session, b Backup) (r Result, err error) {
	b.dryRun, b.Archive.TryOpen = true, true
	if s != nil {
		b.Archive.Network, b.Archive.Home = s.Replica.Charter().Network, s.Replica.Home.Dir
	}
	archiver := &archiver.Archiver{Options: b.Archive}
	var sub *subject
	if s == nil {
		_, r.Snapshot.Stats, r.Unread, err = archiver.Paths(ctx, b.Paths)
	} else if sub, err = sessionOf(s).newSubject(b); err == nil {
		reader := sessionOf(s).newSourceReader(sub, archiver, nil)
		r.Snapshot, r.Unread, err = reader.archive(ctx)
		r.Unmounted = reader.paths.unmounted
	}
	r.Notes = archiver.Notes()
	return r, err
}
