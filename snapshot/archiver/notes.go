package archiver

import (
	"slices"
	"strings"
	"sync"

	"holdfast/snapshot"
)

// Notes is what a person may want to know of a backup that has gone well.
type Notes struct {
	Unmatched  []string // rules that have left out nothing, as they were given
	Mounts     [][]byte // paths of other file systems that OneFileSystem has left out: the first ones
	More       int      // how many more there are
	Kernel     [][]byte // paths of the kernel's own file systems, /dev, /run, a desktop's and holdfast mount's, which are left out where they were not given: the first ones
	KernelMore int      // how many more there are

	// Backups are the first folders whose backups were left out, because this machine writes to them. NamedBackups
	// are such folders that were stored all the same, because they were given by name.
	Backups, NamedBackups [][]byte

	// Changed are the first of the files that Stats.Changed counts, by path. Err is nil unless the file is a database
	// that could not be copied.
	Changed []snapshot.Failure

	// ReadLive are the first mounts that were read live, because the snapshot of Options.ReadFrom does not show them.
	// Unshown are the first that are not in the backup, because that snapshot has no folder in their place.
	ReadLive, Unshown         [][]byte
	ReadLiveMore, UnshownMore int

	// Mixed are the first folders that have changed during the backup, and may be stored in a state that they never had.
	Mixed     [][]byte
	MixedMore int
	// Torn are the first of the repositories, embedded databases and maildirs that Stats.Torn counts, and TornMore how many
	// more there are. Servers are in Databases instead.
	Torn     [][]byte
	TornMore int
	// Databases are the SQLite databases and the servers that may be torn.
	Databases []TornDatabase

	// Keys are the paths that were left out for Options.Keys.
	Keys []string
	// Quoting are the first files that were read and stored, although they have the vault's recovery words.
	Quoting [][]byte

	// Excluded and Dropped are left out, although Options.Predecessor had them: by a pattern of Exclude, and for other reasons.
	Excluded, Dropped Drops
	// Altered are the first files whose bytes differ from that predecessor's, under the same size and date.
	Altered     []Altered
	AlteredMore int

	// Narrowed are the first paths that are stored without the permissions of group and others, because another user's
	// link has led root into a folder that not every user may enter.
	Narrowed [][]byte

	Ignored    int64              // files and folders that ignore files have left out, without the content of those folders
	NotApplied []snapshot.Failure // the first ignore files that could not be used

	Vanished [][]byte // the first paths of those that Stats.Vanished counts
	Closed   [][]byte // the first lost+found folders that were left out, because only root can read them
	Stalled  []string // mounts that have left a call unanswered, by their paths in the file system
	// NotListedAgain says why sources that changed during the backup could not be walked again; nil otherwise.
	NotListedAgain error
}

// FailedDatabases returns those of Databases that were not accepted.
func (n Notes) FailedDatabases() []TornDatabase {
	return slices.DeleteFunc(slices.Clone(n.Databases), func(db TornDatabase) bool { return db.Accepted })
}

// Notes returns those of the last call of Paths. It is for after that call.
func (a *Archiver) Notes() Notes {
	run := a.run.Load()
	if run == nil {
		return Notes{}
	}
	n := Notes{Unmatched: run.options.Exclude.Unmatched()}
	for _, t := range run.tags {
		if t.Text() != "" && !t.Used().Load() {
			n.Unmatched = append(n.Unmatched, t.Text())
		}
	}
	if run.ignores != nil {
		run.ignores.addTo(&n, run.options.IgnoreFile)
	}
	n.Ignored = run.notes.ignored
	n.Backups, _ = run.notes.backups.list()
	n.NamedBackups, _ = run.notes.namedBackups.list()
	n.Mounts, n.More = run.notes.others.list()
	n.Kernel, n.KernelMore = run.notes.kernel.list()
	n.ReadLive, n.ReadLiveMore = run.notes.live.list()
	n.Unshown, n.UnshownMore = run.notes.unshown.list()
	n.Mixed, n.MixedMore = run.notes.mixed.list()
	n.Databases, n.Keys = run.notes.databases, run.keys.paths()
	n.Quoting, _ = run.keys.quoting.list()
	n.Excluded, n.Dropped = run.notes.drops.byPattern, run.notes.drops.others
	n.Altered, n.AlteredMore = run.altered.list()
	n.Torn, n.TornMore = run.notes.torn.list()
	n.Torn = slices.DeleteFunc(slices.Clone(n.Torn), func(path []byte) bool { return run.databases.isServer(string(path)) })
	n.Closed, _ = run.notes.closed.list()
	n.Narrowed, _ = run.notes.narrowed.list()
	n.Vanished, n.Stalled, n.NotListedAgain = run.gone.paths(), run.systems.Watch().Stalled(), run.notes.notListedAgain
	n.Changed = slices.SortedFunc(slices.Values(run.notes.changed), func(a, b snapshot.Failure) int { return strings.Compare(a.Path, b.Path) })
	return n
}

// notes are the mounted file systems that were left out: others than those of the given paths, and
// the kernel's own. They also name the files that changed.
type notes struct {
	backups, namedBackups leftMounts

	others, kernel, closed leftMounts
	live, unshown, mixed   leftMounts
	torn, narrowed         leftMounts
	notListedAgain         error
	ignored                int64 // the walk's
	databases              []TornDatabase
	drops                  dropList

	mu      sync.Mutex
	changed []snapshot.Failure
}

// whyChanged returns Failure.Err of a changed file. It is for a pass that has ended.
func (n *notes) whyChanged(path string) error {
	for _, f := range n.changed {
		if f.Path == path {
			return f.Err
		}
	}
	return nil
}

// maxMounts is how many mounts are named.
const maxMounts = 100

// leftMounts collects paths while the work goes on.
type leftMounts struct {
	mu    sync.Mutex
	paths [][]byte
	more  int
}

func (l *leftMounts) add(path string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.paths) < maxMounts {
		l.paths = append(l.paths, []byte(path))
	} else {
		l.more++
	}
}

// addOnce is add for a path that may come again.
func (l *leftMounts) addOnce(path string) {
	if paths, _ := l.list(); !slices.ContainsFunc(paths, func(p []byte) bool { return string(p) == path }) {
		l.add(path)
	}
}

// remove takes back one call of add.
func (l *leftMounts) remove(path string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if at := slices.IndexFunc(l.paths, func(p []byte) bool { return string(p) == path }); at >= 0 {
		l.paths = slices.Delete(l.paths, at, at+1)
	} else {
		l.more--
	}
}

func (l *leftMounts) count() int64 {
	paths, more := l.list()
	return int64(len(paths) + more)
}

func (l *leftMounts) list() (paths [][]byte, more int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.paths, l.more
}
