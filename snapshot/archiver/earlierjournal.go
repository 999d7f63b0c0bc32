package archiver

import (
	"context"
	"strings"

	"holdfast/snapshot"
)

// This file keeps an SQLite database and its journals in one pass. A journal of another state would damage the database.

// noteDatabases finds, in a later pass, those of a folder's sorted names that have a journal beside them.
func (d *pendingDir) noteDatabases(names []string) {
	if d.earlier == nil {
		return
	}
	for _, name := range names {
		if database, ok := snapshot.DatabaseOf(name); ok && isAmong(names, database) {
			if d.databaseIsKept == nil {
				d.databaseIsKept = map[string]bool{}
			}
			d.databaseIsKept[database] = false
		}
	}
}

func (d *pendingDir) hasJournals(name string) bool {
	_, found := d.databaseIsKept[name]
	return found
}

// noteKept records that a name is taken from the pass before.
func (d *pendingDir) noteKept(name string) {
	if d.hasJournals(name) {
		d.databaseIsKept[name] = true
	}
}

// needsFreshJournals reports whether a file must not be taken from the pass before. It is the journal of a database
// that this pass has read, or a database that was given by itself and stored with its journals.
func (v *visit) needsFreshJournals(old *snapshot.Node) bool {
	if old.Type != snapshot.File {
		return false
	}
	isAlone := v.parent.listed == nil // its folder was not listed
	if database, ok := snapshot.DatabaseOf(v.nodeName()); ok {
		hasDatabase := isAlone || v.parent.hasJournals(database)
		return hasDatabase && !v.parent.databaseIsKept[database]
	}
	if !isAlone || !old.Changed {
		return false
	}
	return old.Database || hasDataInJournal(v.in, v.name)
}

// keepJournal reports whether a name is the journal of a database that was taken from the pass before. If so, it has
// stored the journal of that pass, if there was one.
func (r *archiving) keepJournal(ctx context.Context, v *visit) bool {
	if v.parent.databaseIsKept == nil {
		return false
	}
	database, ok := snapshot.DatabaseOf(v.nodeName())
	if !ok || !v.parent.databaseIsKept[database] || !isSQLites(v.in, v.name) {
		return false
	}
	old := v.parent.earlier.find(v.nodeName())
	info, err := v.in.Lstat(v.name)
	hasGone := err != nil && old != nil
	wasWritten := err == nil && info.Size() > 0 && info.ModTime().After(r.first.wall)
	if differs := hasGone || wasWritten; differs && !strings.HasSuffix(v.name, snapshot.IndexSuffix) {
		v.parent.mark()
	}
	if old != nil {
		r.keep(ctx, v.parent, old, v.src)
	}
	return true
}
