package archiver

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"holdfast/internal/sqlitefile"
	"holdfast/internal/system/inuse"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/treepath"
)

// TornDatabase describes a Torn for a person.
type TornDatabase struct {
	Path     string // in the snapshot
	OnDisk   string // where it was read
	Product  string // one of package inuse
	NoCopy   error  // why there is no consistent copy of an SQLite database; nil if none was tried
	IsDump   bool   // it is a stream that lacks its closing line, has no Product, and has its Path as OnDisk
	Accepted bool   // see Options.AcceptTorn
}

// databaseWatch is shared by all passes. Its maps go by paths in the snapshot.
type databaseWatch struct {
	mu      sync.Mutex
	servers map[string]TornDatabase
	files   map[string]*plainDatabase
}

// plainDatabase is a database in one file that was read like any other.
type plainDatabase struct {
	TornDatabase
	seen      []databaseState  // states that it has had
	disturbed []filesys.Stamps // of the readings during which its file has changed
}

// databaseState describes a database's file and its journals at one time.
type databaseState struct {
	file     filesys.Stamps
	journals [2]journalState // in the order of JournalSuffixes
}

// journalState is zero for a journal that is missing or empty. It has no ctime, which root's readers change.
type journalState struct {
	size  int64
	mtime snapshot.Time
}

func journalStateOf(size int64, mtime snapshot.Time) journalState {
	if size == 0 {
		return journalState{}
	}
	return journalState{size, mtime}
}

func newDatabaseWatch() *databaseWatch {
	return &databaseWatch{servers: map[string]TornDatabase{}, files: map[string]*plainDatabase{}}
}

func (w *databaseWatch) noteServer(path, onDisk, product string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.servers[cmp.Or(path, "/")] = TornDatabase{Path: cmp.Or(path, "/"), OnDisk: onDisk, Product: product}
}

// isServer is for after the passes.
func (w *databaseWatch) isServer(path string) bool {
	_, found := w.servers[path]
	return found
}

// notePlainReading takes a file that was read as it is, if that is a database or a journal with data.
func (r *archiving) notePlainReading(j *fileJob, in *pieceReader, changing bool) {
	name, product := j.name, inuse.SQLite
	database, isJournal := snapshot.DatabaseOf(j.name)
	switch {
	case isJournal && sqlitefile.HoldsData(in.start[:], in.read):
		name, changing = database, false // the journal's own node tells that
	case isFirebird(j.name):
		product = inuse.Firebird
	case j.node.Changed: // it is one of which there is no copy
	case changing && hasDataInJournal(j.in, j.name): // an encrypted one
	case string(in.start[:]) != "SQLite f":
		return
	}
	path := strings.TrimSuffix(j.path, j.name[len(name):])
	state, known := databaseStateOf(j.in, name)

	w := r.databases
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.files[path] == nil {
		w.files[path] = &plainDatabase{TornDatabase: TornDatabase{Path: path, OnDisk: filepath.Join(j.in.Path(), name), Product: product}}
	}
	db := w.files[path]
	if known {
		db.seen = append(db.seen, state)
	}
	if changing {
		db.disturbed = append(db.disturbed, filesys.StampsOfNode(&j.node))
	}
}

// databaseStateOf looks at the file last. If that still has the stamps of its reading, it had them beside these journals.
func databaseStateOf(f *filesys.Folder, name string) (state databaseState, known bool) {
	for i, info := range journalStates(f, name) {
		if info != nil && info.Mode().IsRegular() {
			state.journals[i] = journalStateOf(info.Size(), snapshot.TimeOf(info.ModTime()))
		}
	}
	info, err := f.Lstat(name)
	if err != nil {
		return state, false
	}
	state.file = filesys.StampsOf(info)
	return state, true
}

// findTorn sets the notes of the pass that makes the snapshot, while its log is open.
func (r *archiving) findTorn() {
	var all []TornDatabase
	for _, path := range slices.Sorted(maps.Keys(r.databases.servers)) {
		if r.isTornServer(path) {
			all = append(all, r.databases.servers[path])
		}
	}
	for _, path := range slices.Sorted(maps.Keys(r.databases.files)) {
		if db := r.databases.files[path]; r.isTorn(db) {
			db.NoCopy = r.notes.whyChanged(path)
			all = append(all, db.TornDatabase)
		}
	}
	for i := range all {
		all[i].Accepted = r.options.AcceptTorn != nil && r.options.AcceptTorn(all[i])
	}
	r.notes.databases = all
}

// isTornServer asks the notes, unless they are full of other folders.
func (r *archiving) isTornServer(path string) bool {
	named, more := r.notes.torn.list()
	if slices.Contains(snapshot.Texts(named), path) {
		return true
	}
	if more == 0 || path == "/" {
		return false
	}
	folder, name := r.storedFolderOf(path)
	n := folder.find(name)
	return n == nil || n.Changed
}

// isTorn compares what the tree has of a database with the states in which it was seen.
func (r *archiving) isTorn(db *plainDatabase) bool {
	file, journals := r.storedDatabase(db.Path)
	switch {
	case r.log.failure() != nil || r.log.readError != nil: // without room for the log, only the readings tell
		return len(db.disturbed) > 0 || len(slices.Compact(db.seen)) > 1
	case file == nil:
		return false
	case file.Database && !file.Changed: // another pass has copied it, or has read it at rest
		return false
	case slices.Contains(db.disturbed, filesys.StampsOfNode(file)):
		return true
	}
	var stored [2]journalState
	for i, journal := range journals {
		if journal == nil {
			continue
		}
		if journal.Changed {
			return true
		}
		stored[i] = journalStateOf(journal.Size, journal.MTime)
	}
	return !slices.ContainsFunc(db.seen, func(s databaseState) bool { return s.journals == stored && s.file.Describe(file) })
}

// storedFolderOf returns the folder of the final tree that has a path, and the path's name in it. The folder may be nil.
func (r *archiving) storedFolderOf(path string) (folder *logCursor, name string) {
	names := treepath.Split(path)
	if r.log.failure() == nil {
		folder = r.log.open(r.root.logged, nil)
	}
	for _, above := range names[:len(names)-1] {
		folder = folder.enter(above)
	}
	return folder, names[len(names)-1]
}

// storedDatabase returns the regular files that the tree has at a path and beside it as its journals; nil for the others.
func (r *archiving) storedDatabase(path string) (file *snapshot.Node, journals [2]*snapshot.Node) {
	folder, name := r.storedFolderOf(path)
	regular := func(suffix string) *snapshot.Node {
		if n := folder.find(name + suffix); n != nil && n.Type == snapshot.File {
			return n
		}
		return nil
	}
	file = regular("")
	for i, suffix := range snapshot.JournalSuffixes() { // they are sorted, as a cursor needs it
		journals[i] = regular(suffix)
	}
	return file, journals
}

// TornDatabases returns Snapshot.TornDatabases for the last call of Paths, after that call.
func (a *Archiver) TornDatabases() (all []snapshot.Torn) {
	run := a.run.Load()
	if run == nil {
		return nil
	}
	for _, accepted := range []bool{false, true} { // the limit must not hide a failure
		for _, db := range run.notes.databases {
			if db.Accepted == accepted && len(all) < snapshot.MaxTorn {
				all = append(all, snapshot.Torn{Path: []byte(db.Path), Accepted: db.Accepted})
			}
		}
	}
	return all
}
