package holdfast

import (
	"fmt"

	"holdfast/app/backup"
	"holdfast/vault"
)

func (v *Vault) warnf(format string, args ...any) { v.options.Warn(fmt.Sprintf(format, args...)) }

// warnOfEvent passes on a backup's warnings. A mount that does not answer is in its result.
func (v *Vault) warnOfEvent(e backup.Event) {
	if w, ok := e.(backup.Warning); ok {
		v.options.Warn(w.Text.String())
	}
}

// warnOfBackup tells what a snapshot lacks by the caller's own rules, and what makes it weaker than it looks.
func (v *Vault) warnOfBackup(stored backup.Result) {
	stats, notes := stored.Snapshot.Stats, stored.Notes
	if stats.Files == 0 {
		v.warnf("there was no file to back up; the snapshot is empty")
	}
	if stats.Changed > 0 {
		v.warnf("%d of the files changed while they were read, and are stored as they were read", stats.Changed)
	}
	if len(notes.Vanished) > 0 {
		v.warnf("%d of the files were removed before they could be read, such as %q", stats.Vanished, notes.Vanished[0])
	}
	if notes.NotListedAgain != nil {
		v.warnf("files that were renamed during the backup may be missing: %v", notes.NotListedAgain)
	}
	mayBeBroken := stats.Torn > 0 || stats.Vanished > 0 // a log that grows is no reason to warn
	if mayBeBroken && len(notes.Mixed) > 0 {
		v.warnf("%d of the folders changed during the backup, and may mix earlier and later files, such as %q", len(notes.Mixed)+notes.MixedMore, notes.Mixed[0])
	}
	if len(notes.Torn) > 0 {
		v.warnf("%d of the repositories, databases or maildirs kept changing, and may be inconsistent, such as %q", len(notes.Torn)+notes.TornMore, notes.Torn[0])
	}
	if len(notes.Mounts) > 0 {
		v.warnf("OneFileSystem has left out %d of the mounts, such as %q", len(notes.Mounts)+notes.More, notes.Mounts[0])
	}
	if len(notes.Backups) > 0 {
		v.warnf("the backups that this machine stores in %q were left out", notes.Backups)
	}
	if len(stored.NewKeys) > 0 {
		v.warnf("secret keys and the recovery kit are left out of this and later backups: %q", stored.NewKeys)
	}
	for _, f := range stored.Findings {
		v.options.Warn(f.Text.String())
	}
	for _, s := range stored.Undumped {
		v.warnf("%s is running in %q, and a copy of its files may not start; back up a dump of it", s.Product, s.Dir)
	}
	for _, breach := range stored.Law {
		v.warnf("%s", breach)
	}
}

// warnOfRestore tells why the target may not hold what the caller expects.
func (v *Vault) warnOfRestore(done vault.Restored) {
	if done.MayLack {
		v.warnf("the snapshot may lack files that are wanted: its backup has left some out, or could not read them")
	}
	if done.Closed > 0 {
		v.warnf("the snapshot has wider permissions for %d existing items, such as %q; only Overwrite or Delete restores them", done.Closed, done.ClosedPath)
	}
	if done.Link != "" {
		v.warnf("the path is a symbolic link to %q; only the link was restored", done.Link)
	}
	for _, folder := range done.Backups {
		v.warnf("the backups that are stored in %q were left as they are", folder)
	}
	for _, own := range done.Own {
		v.warnf("%q was left as it is: it belongs to this machine's holdfast", own)
	}
}
