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

// oldJournals returns the files in the target that SQLite would take for a database's, and that the restore does not
// supply. Written is when the last transaction went into them; zero if they hold none. Only the walk calls it.
func (r *restoring) oldJournals(ctx context.Context, j *restoreJob) (names []string, written time.Time) {
	d := j.dir
	if j.node.Type != File || !j.node.Database && len(d.before.names) == 0 {
		return nil, written
	}
	for _, suffix := range []string{"-journal", "-wal", indexSuffix} {
		name := j.spot.name + suffix
		if _, listed := slices.BinarySearch(d.before.names, name); !listed && !j.node.Database {
			continue
		}
		info, err := d.folder.lstat(name)
		if err != nil || !info.Mode().IsRegular() || r.supplies(ctx, j.rel+suffix) {
			continue
		}
		names = append(names, name)
		if suffix != indexSuffix && info.Size() > 0 && (j.node.Database || isJournal(d.folder.start(name))) && info.ModTime().After(written) {
			written = info.ModTime()
		}
	}
	if !j.node.Database && written.IsZero() { // files that only have such names
		return nil, written
	}
	return names, written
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
	database, ok := databaseOf(name)
	return ok && d.spared[database] && IsDatabase(d.folder.start(database))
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

// moveAside renames the old journals of a database that is complete. A crash then leaves the old database without
// its journal, which the same restore replaces; the other order would leave the new one to be damaged.
func (r *restoring) moveAside(j *restoreJob) error {
	in := j.dir.folder
	for _, name := range j.journals {
		aside := name + asideSuffix
		for n := 2; !in.lacks(aside) && n < 1000; n++ {
			aside = fmt.Sprintf("%s%s-%d", name, asideSuffix, n)
		}
		if err := in.root.Rename(name, aside); isGone(err) {
			continue
		} else if err != nil {
			return fmt.Errorf("move %s aside: %w", name, onTarget(err))
		}
		r.list(&r.sum.Aside, j.dir.path()+"/"+aside)
	}
	return nil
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
