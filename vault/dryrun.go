package vault

import (
	"context"

	"holdfast/vault/snapshot"
)

// DryRun walks the paths of a backup, and opens their files without reading them. Its result has Unread, Notes,
// and the statistics, changes and emptied paths of Snapshot. It stores nothing, and leaves the notes by which the
// next backup finds emptied paths as they are. The session may be nil: then no path is known to be emptied.
func DryRun(ctx context.Context, s *Session, b Backup) (r Result, err error) {
	b.dryRun, b.Archive.TryOpen = true, true
	if s != nil {
		b.Archive.Network = s.Charter().Network
	}
	c := &commit{Session: s, job: b, archiver: &snapshot.Archiver{Options: b.Archive}}
	if s == nil {
		_, r.Snapshot.Stats, r.Unread, err = c.archiver.Paths(ctx, b.Paths)
	} else if c.common, c.given, err = s.describe(b); err == nil {
		c.paths = newPathNotes(c)
		r.Snapshot, r.Unread, err = c.archive(ctx)
	}
	r.Notes = c.archiver.Notes()
	return r, err
}
