package snapshot

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"holdfast/seal"
)

// This file holds the rule for what lies beside a restored SQLite database. SQLite applies any journal of the right name,
// and one of another state of the database damages it.
//
// SPEC: Before a database gets its name, the `-wal`, `-journal` and `-shm` files that were there are renamed

// asideSuffix ends the new name of an old journal.
const asideSuffix = ".before-restore"

// oldJournals are the files in the target that SQLite would take for a database's.
type oldJournals struct {
	stale    []string  // the restore does not supply these
	replaced []string  // it has its own of these names
	written  time.Time // when the last transaction went into a stale one; zero if they hold none
}

// findJournals is called by the walk alone.
func (r *restoring) findJournals(ctx context.Context, j *restoreJob) (old oldJournals) {
	d := j.dir
	if j.node.Type != File || !j.node.Database && len(d.before.names) == 0 {
		return old
	}
	for _, suffix := range []string{"-journal", "-wal", indexSuffix} {
		name := j.spot.name + suffix
		if _, listed := slices.BinarySearch(d.before.names, name); !listed && !j.node.Database {
			continue
		}
		info, err := d.folder.lstat(name)
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		journal := isJournal(d.folder.start(name))
		if r.supplies(ctx, j.rel+suffix) {
			if journal {
				old.replaced = append(old.replaced, name)
			}
			continue
		}
		old.stale = append(old.stale, name)
		if suffix != indexSuffix && info.Size() > 0 && (j.node.Database || journal) && info.ModTime().After(old.written) {
			old.written = info.ModTime()
		}
	}
	if !j.node.Database && old.written.IsZero() && old.replaced == nil { // files that only have such names
		return oldJournals{}
	}
	return old
}

// hasDatabase reports whether a file is named as a journal of a database that is still in its folder.
func (f *folder) hasDatabase(journal string) bool {
	database, ok := databaseOf(journal)
	return ok && IsDatabase(f.start(database))
}

// supplies reports whether the restore puts a path in place.
func (r *restoring) supplies(ctx context.Context, rel string) bool {
	if r.tree == (seal.ChunkID{}) || !r.selects(rel) {
		return false
	}
	_, err := Find(ctx, r.src, r.tree, rel)
	return err == nil
}

// isJournal reports whether a file begins as SQLite's write-ahead log or rollback journal does.
func isJournal(start []byte) bool {
	return bytes.HasPrefix(start, []byte("\x37\x7f\x06")) || bytes.HasPrefix(start, []byte("\xd9\xd5\x05\xf9\x20\xa1\x63\xd7"))
}

// start returns the first bytes of a regular file; none if it cannot be read.
func (f *folder) start(name string) []byte {
	file, err := f.open(name)
	if err != nil {
		return nil
	}
	defer file.Close()
	p := make([]byte, 16)
	n, _ := file.ReadAt(p, 0)
	return p[:n]
}

// ofSpared reports whether a file of the snapshot is a journal of a database that the target keeps in another state.
func (d *place) ofSpared(name string) bool {
	database, _ := databaseOf(name)
	return d.spared[database] && d.folder.hasDatabase(name)
}

// noteSpared remembers a file that stays, if it may be a database. Only the walk calls it.
func (d *place) noteSpared(j *restoreJob) {
	if j.node.Type != File || j.node.Size%smallestPage != 0 {
		return
	}
	if d.spared == nil {
		d.spared = map[string]bool{}
	}
	d.spared[j.spot.name] = true
}

// moveAside renames old journals, and then calls next. If either fails, the journals get their names back.
//
// The stale ones go when the database is complete. A crash then leaves the old database without its journal, which the
// same restore replaces; the other order would leave the new one to be damaged.
func (r *restoring) moveAside(d *place, names []string, next func() error) error {
	if len(names) == 0 {
		return next()
	}
	name, aside := names[0], names[0]+asideSuffix
	for n := 2; !d.folder.lacks(aside) && n < 1000; n++ {
		aside = fmt.Sprintf("%s%s-%d", name, asideSuffix, n)
	}
	if err := d.folder.root.Rename(name, aside); isGone(err) {
		return r.moveAside(d, names[1:], next)
	} else if err != nil {
		return fmt.Errorf("move %s aside: %w", name, cause(err))
	}
	err := r.moveAside(d, names[1:], next)
	if err == nil || d.folder.root.Rename(aside, name) != nil {
		r.list(&r.sum.Aside, d.path()+"/"+aside)
	}
	return err
}

// withJournals is a database whose last change lies in a journal. It is the same as no file of a snapshot.
type withJournals struct {
	fs.FileInfo
	written time.Time
}

func (w withJournals) Size() int64 { return -1 }

func (w withJournals) ModTime() time.Time {
	if at := w.FileInfo.ModTime(); at.After(w.written) {
		return at
	}
	return w.written
}

// noteChanged lists a file that is in place, if it had changed while the backup read it.
func (r *restoring) noteChanged(path string, n *Node) {
	if n.Changed {
		r.list(&r.sum.Changed, path)
	}
}

func (r *restoring) list(to *[]string, path string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(*to) < MaxFailures {
		*to = append(*to, path)
	}
}
