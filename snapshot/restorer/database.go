package restorer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"holdfast/internal/sqlitefile"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/treepath"
)

// asideSuffix ends the new name of an old journal.
const asideSuffix = ".before-restore"

var errNoDatabase = errors.New("its database was not restored")

// unitSuffixes make the names that belong to a database, in the order of a folder.
func unitSuffixes() [3]string { return [3]string{"-journal", snapshot.IndexSuffix, "-wal"} }

// unit is what the job of a database knows about its journals.
type unit struct {
	journals []restoreJob // the snapshot's; keep is set where the target has the same
	verified bool         // the target has the same database and no other journals, so missing ones may be added
}

// inPages reports whether a file has the size of a database. An encrypted one shows nothing else.
func inPages(size int64) bool { return size > 0 && size%snapshot.SmallestPage == 0 }

func mayBeDatabase(n *snapshot.Node) bool {
	return n.Type == snapshot.File && (n.Database || inPages(n.Size))
}

// holdsData reports whether a journal may hold a transaction.
func holdsData(name string, size int64) bool {
	return size > 0 && !strings.HasSuffix(name, snapshot.IndexSuffix)
}

// journalsAhead returns the files that are named as journals of the node that was just read. It reads on in a copy of the
// reader, and leaves errors to the walk.
func journalsAhead(ctx context.Context, d *snapshot.DirReader, of *snapshot.Node) (journals []snapshot.Node) {
	for ahead := *d; of.Type == snapshot.File; {
		n, err := ahead.Read(ctx)
		if err != nil || !bytes.HasPrefix(n.Name, of.Name) || string(n.Name[len(of.Name):]) > "-wal" {
			break
		}
		if database, ok := snapshot.DatabaseOf(string(n.Name)); ok && n.Type == snapshot.File && database == string(of.Name) {
			journals = append(journals, *n)
		}
	}
	return journals
}

// journalsAt is journalsAhead for a file that is restored by its path.
func journalsAt(ctx context.Context, src snapshot.Source, root seal.ChunkID, path string, of *snapshot.Node) (journals []snapshot.Node, _ error) {
	if !mayBeDatabase(of) {
		return nil, nil
	}
	for _, suffix := range unitSuffixes() {
		n, err := snapshot.Find(ctx, src, root, treepath.Join(path)+suffix)
		if err != nil && !errors.Is(err, snapshot.ErrNotFound) {
			return nil, err
		}
		if err == nil && n.Type == snapshot.File {
			journals = append(journals, *n)
		}
	}
	return journals, nil
}

// decide records whether files that are named as journals go with a database, or are ordinary files. Only the walk calls it.
func (d *place) decide(journals []snapshot.Node, inUnit bool) {
	for i := range journals {
		if d.inUnit == nil {
			d.inUnit = map[string]bool{}
		}
		d.inUnit[string(journals[i].Name)] = inUnit
	}
}

// gather makes a unit of a job that has its spot, if the snapshot or the target shows that it is a database.
func (j *restoreJob) gather(journals []snapshot.Node) error {
	d, n := j.dir, &j.node
	if n.Type != snapshot.File {
		return nil
	}
	inUnit := n.Database || len(journals) > 0 && inPages(n.Size) ||
		d.folder != nil && (len(journals) > 0 || d.before.hasJournal(j.spot.name)) && d.folder.ShowsDatabase(j.spot.name)
	if d.decide(journals, inUnit); !inUnit {
		return nil
	}
	j.unit = &unit{}
	for _, node := range journals {
		suffix := string(node.Name[len(n.Name):])
		journal := restoreJob{dir: d, node: node, rel: j.rel + suffix, spot: spot{name: j.spot.name + suffix}, follows: true}
		if d.folder != nil {
			var err error
			if journal.spot, _, err = d.locate(journal.spot.name); err != nil {
				return err
			}
		}
		j.unit.journals = append(j.unit.journals, journal)
	}
	return nil
}

// journals returns the snapshot's journals that go with a job.
func (j *restoreJob) journals() []restoreJob {
	if j.unit == nil {
		return nil
	}
	return j.unit.journals
}

// changed is the time of a job in the snapshot, which for a database may be that of a journal.
func (j *restoreJob) changed() snapshot.Time {
	at := j.node.MTime
	for _, journal := range j.journals() {
		if n := &journal.node; holdsData(journal.rel, n.Size) && n.MTime.Time().After(at.Time()) {
			at = n.MTime
		}
	}
	return at
}

// oldJournals returns the journals that the target has now beside a job's database.
func (j *restoreJob) oldJournals() (names []string) {
	if j.unit == nil {
		return nil
	}
	for _, suffix := range unitSuffixes() {
		if info, err := j.dir.folder.Lstat(j.spot.name + suffix); err == nil && info.Mode().IsRegular() {
			names = append(names, j.spot.name+suffix)
		}
	}
	return names
}

// asUnit returns what is judged in place of the target's database: the file, if its journals make no difference.
func (r *restoring) asUnit(ctx context.Context, j *restoreJob, file fs.FileInfo) (fs.FileInfo, error) {
	if j.unit == nil || file == nil || !file.Mode().IsRegular() || isIncomplete(file) {
		return file, nil
	}
	whole, journals := withJournals{FileInfo: file}, j.unit.journals
	var others, differs bool
	for _, name := range j.oldJournals() {
		info, err := j.dir.folder.Lstat(name)
		if err != nil || isIncomplete(info) {
			continue
		}
		data := holdsData(name, info.Size())
		if data && info.ModTime().After(whole.written) {
			whole.written = info.ModTime()
		}
		if i := slices.IndexFunc(journals, func(o restoreJob) bool { return o.spot.name == name }); i >= 0 {
			v, err := r.compare(ctx, &journals[i], info)
			if err != nil {
				return nil, err
			}
			if journals[i].keep = v == toLeave; journals[i].keep {
				continue
			}
		}
		others, differs = true, differs || data
	}
	if !others && slices.ContainsFunc(journals, func(o restoreJob) bool { return !o.keep }) {
		var err error
		if j.unit.verified, err = r.isIdentical(ctx, j, file); err != nil {
			return nil, err
		}
	}
	if differs || !j.unit.verified && slices.ContainsFunc(journals, func(o restoreJob) bool { return o.lacksData() }) {
		return whole, nil
	}
	return file, nil
}

// lacksData reports whether a journal holds data that the target does not have.
func (j *restoreJob) lacksData() bool { return !j.keep && holdsData(j.rel, j.node.Size) }

// isIdentical compares a database by content. Without Check it cannot, and reports false.
func (r *restoring) isIdentical(ctx context.Context, j *restoreJob, file fs.FileInfo) (bool, error) {
	if r.options.Check == nil || r.options.Overwrite == Always || !j.dir.looksSame(j.spot.name, &j.node, file) {
		return false, nil
	}
	if r.options.DryRun && r.options.NoVerify {
		return true, nil
	}
	return r.hasContent(ctx, j, file)
}

// follow gives the snapshot's journals the outcome of their database. Nothing else writes them.
func (r *restoring) follow(ctx context.Context, j *restoreJob, buf *[]byte) {
	for _, journal := range j.journals() {
		var err error
		switch {
		case j.outcome == 0:
			err = errNoDatabase
		case j.outcome == wasEarly:
			if !r.cameEarly(&journal) { // the database is a later snapshot's
				r.same(journal.path(), &journal.node)
			}
		case j.outcome != toWrite && (j.outcome == toSpare || journal.keep || !j.unit.verified):
			left := toLeave
			if journal.lacksData() {
				left = toSpare
			}
			r.leave(&journal, left)
		case r.options.DryRun:
			r.pretend(ctx, &journal)
		default:
			journal.keep = false
			err = r.settle(ctx, &journal, buf)
		}
		if err != nil && j.outcome != 0 {
			r.forgetEarly(j)
		}
		if err != nil && (ctx.Err() == nil || errors.Is(err, snapshot.ErrFull)) {
			r.fail(journal.path(), snapshot.File, err)
		}
	}
}

// isStray reports whether a job is a journal that comes without its database, and would change a unit of the target.
func (j *restoreJob) isStray() bool {
	database, ok := snapshot.DatabaseOf(j.spot.name)
	if _, decided := j.dir.inUnit[string(j.node.Name)]; !ok || decided || j.node.Type != snapshot.File {
		return false
	}
	in := j.dir.folder
	if info, err := in.Lstat(database); err == nil && info.Mode().IsRegular() {
		return inPages(info.Size()) || in.ShowsDatabase(database)
	}
	return j.spot.found && sqlitefile.IsJournal(in.Start(j.spot.name))
}

// sparesJournal reports whether Delete leaves a name: a journal goes only after its database, and never once it was moved aside.
func (r *restoring) sparesJournal(x extra) bool {
	name, _, aside := strings.Cut(x.name, asideSuffix)
	database, ok := snapshot.DatabaseOf(name)
	if !ok || aside {
		return ok
	}
	gone := x.in.Lacks(database) && r.deletable(strings.TrimSuffix(x.rel, x.name)+database)
	return !gone && x.in.ShowsDatabase(database)
}

// hasJournal reports whether a name is listed that a journal of that database would have.
func (l *listing) hasJournal(database string) bool {
	for _, suffix := range unitSuffixes() {
		if _, ok := slices.BinarySearch(l.names, database+suffix); ok {
			return true
		}
	}
	return false
}

// moveAside renames old journals, and then calls next. If either fails, the journals get their names back. Otherwise
// those that a snapshot has are removed.
//
// They go when the database is complete. A crash then leaves the old database without its journal, which the
// same restore replaces; the other order would leave the new one to be damaged.
func (r *restoring) moveAside(j *restoreJob, names []string, next func() error) error {
	if len(names) == 0 {
		return next()
	}
	d, name, aside := j.dir, names[0], names[0]+asideSuffix
	isSaved := j.isStillSaved(name)
	for n := 2; !d.folder.Lacks(aside) && n < 1000; n++ {
		aside = fmt.Sprintf("%s%s-%d", name, asideSuffix, n)
	}
	if err := d.folder.Root().Rename(name, aside); filesys.IsGone(err) {
		return r.moveAside(j, names[1:], next)
	} else if err != nil {
		return fmt.Errorf("move %s aside: %w", name, filesys.Cause(err))
	}
	err := r.moveAside(j, names[1:], next)
	if err == nil && isSaved && d.folder.Root().Remove(aside) == nil {
		return nil
	}
	if err == nil || d.folder.Root().Rename(aside, name) != nil {
		r.list(&r.sum.Aside, d.path()+"/"+aside)
	}
	return err
}

// withJournals is a database whose journals differ from the snapshot's. It is the same as no file of a snapshot.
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

// noteChanged lists a file or folder that is in place, if it had changed while the backup read it.
func (r *restoring) noteChanged(path string, n *snapshot.Node) {
	if n.Changed {
		r.list(&r.sum.Changed, path)
	}
	if n.Mixed {
		r.list(&r.sum.Mixed, path)
	}
}

func (r *restoring) list(to *[]string, path string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(*to) < snapshot.MaxFailures {
		*to = append(*to, path)
	}
}
