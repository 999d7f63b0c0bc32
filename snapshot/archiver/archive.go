package archiver

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"holdfast/internal/system/inuse"
	"holdfast/internal/system/priority"
	"holdfast/internal/system/stall"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// Options say what to leave out and how to work. The zero value takes
// everything.
type Options struct {
	// Exclude leaves out what it matches, by paths in the snapshot. What was
	// given by name is never left out, also in a directory that is.
	Exclude *snapshot.Matcher
	// AsTyped, if set, has the patterns of Exclude in the order in which they were typed. What only
	// Exclude matches was wanted: it is left out, and listed as unread.
	AsTyped *snapshot.Matcher
	// ExcludeCaches leaves out what is in directories with a valid CACHEDIR.TAG,
	// except the tag.
	ExcludeCaches bool
	// ExcludeIfPresent leaves out what is in directories that hold such a file,
	// except that file. A rule is a name, or a name, a colon and the bytes that
	// the file must begin with; anything else is an ErrPattern.
	ExcludeIfPresent []string
	// IgnoreFile, if set, is the name of files whose patterns leave out what is in and below their folder, by git's rules.
	// Those above a given path do not apply in it. A name with a folder is an ErrPattern.
	IgnoreFile string
	// Network is the one that takes the backup. If it is a store on this machine, its folders are left out.
	Network string
	// Home and Node are this user's HOLDFAST_HOME and node folder. The store, off-site copies and volumes that belong
	// to them are left out, unless they are given by name. Both may be empty.
	Home, Node string
	// Keys are left out, and recorded in Omitted.
	Keys Keys
	// Excludes are further rules.
	Excludes []func(path string, n *snapshot.Node) bool
	// ExcludesReason names those rules for a person.
	ExcludesReason string
	// Listed are those of the given paths, absolute and clean, that come from a list. A link
	// among them stays a link if its folder is listed too.
	Listed []string
	// ReadFrom maps a live folder to the folder that is read in its place, such as a snapshot of its file system.
	// Both are absolute and clean, and the live one is at or above a given path. All else sees only the live paths.
	// A disk that is mounted below the live folder is read live, unless the snapshot shows it.
	ReadFrom map[string]string
	// OneFileSystem stays on the file systems of the given paths. A mount point
	// is kept as an empty directory.
	OneFileSystem bool
	// WasMounted, if set, is asked about folders that hold no file but empty ones, or cannot be read; see Mounted.
	WasMounted func(path string) bool
	// NewRules says that WasMounted answers from a backup with other exclusions.
	NewRules bool
	// MountPoints are earlier results of Mounted. WasMounted is also asked about those that no longer exist.
	MountPoints []string
	// AtMount, if set, is told of each lasting mount point below the given paths, before Stored is told of its files.
	AtMount func(path string)
	// Unchanged is given the path and fresh metadata of a file. If it returns
	// true, size, content and extents of the node that it returns are taken over
	// and the file is not read. It is called from one goroutine, in the order of
	// the walk. See Previous.
	Unchanged func(ctx context.Context, path string, n *snapshot.Node) (*snapshot.Node, bool)
	// Compare, if set, is the tree against which Paths counts Changes. Unchanged may use it too.
	Compare *Previous
	// Predecessor, if set, lets Notes name what has dropped out or has been altered.
	Predecessor Predecessor
	// Traced, if set, is told the Trace of each path that is stored, by several goroutines. A later pass tells it again.
	Traced func(path string, t Trace)
	// LinkOutside, if set, is told of each link to a folder outside the given paths. Both are paths in the file system.
	LinkOutside func(link, target string)
	// CopyDatabase, if set, makes a consistent copy of the SQLite database that info describes, which is stored in its
	// place and without its journals. Done closes and removes the copy. After an error the files are stored as they are.
	CopyDatabase func(ctx context.Context, path string, info fs.FileInfo) (copied *os.File, done func(), err error)
	// DatabaseAtRest, if set, reports that no program is writing to a database, and that its journals hold no data.
	// Such a database is read in place, and goes to CopyDatabase only if it changes meanwhile.
	DatabaseAtRest func(ctx context.Context, path string, info fs.FileInfo) bool
	// AcceptTorn, if set, reports whether the backup is a success although a database may be torn.
	AcceptTorn func(TornDatabase) bool
	// KeepLocks keeps the POSIX locks of this process on SQLite's files, which closing such a file would end. A file that
	// the rest of the process has open stays open too, until a later backup finds that it is no longer used.
	KeepLocks bool
	// Scratch is the folder for a file in which a large backup remembers its folders; empty is the system's own.
	Scratch string
	// Seen, if set, is told of each regular file that the walk takes, by its folder in the file system and its name.
	Seen func(folder, name string)
	// Stalled, if set, is told at the end of Paths, also after an error, of each mount that did not answer.
	Stalled func(path string)
	// TryOpen has a dry run open each file, to list those that a backup could not read.
	TryOpen bool
	// Workers is how many files are read at once; 0 is 4.
	Workers int
	// Counters, if set, count on while the work goes on.
	Counters *snapshot.Counters
	// Progress, if set, is told of every item, one call at a time. Later passes tell only of what is new or is read again.
	Progress func(snapshot.Event)
	// Stored, if set, is told of every file that Paths has put into the tree, by several goroutines. The node is valid during the call.
	Stored func(path string, n *snapshot.Node)
	// RowsListed, if set, is told the rows of each file that was read and has got chunk lists, before Stored is told of
	// it. Several goroutines call it. Its arguments are valid during the call.
	RowsListed func(n *snapshot.Node, rows []byte)
	// ResetStored, if set, is called when a later pass has replaced the tree. Stored is then told of all files of the
	// new tree. Without it, Stored is told only of the files that such a pass adds or changes.
	ResetStored func()
	// Now is the clock for what has no time of its own; nil is time.Now.
	Now func() time.Time
}

// Archiver turns files into a tree. Without a Sink it only walks and counts: a
// dry run.
type Archiver struct {
	Sink    snapshot.Sink
	Options Options

	run      atomic.Pointer[archiving] // the last call of Paths
	patience time.Duration             // for a call to a mount; 0 is stall.Limit
	limits   *passLimits               // nil is usualLimits
}

// waiting is how many nodes may wait for an earlier one of their directory.
const waiting = 1024

func workers(n int) int {
	if n > 0 {
		return n
	}
	return filesys.MaxWorkers
}

// Paths stores the given paths and returns the root's tree object (zero in a dry
// run). Relative paths are taken from the working directory. Symbolic links are
// stored as such, but for one that was given: what it leads to is stored under its
// name, unless that is in the backup as well. A source that cannot be read is listed
// and counted, and the rest goes on; if that is true of all that was given, the
// error is ErrNoSource. Any other error comes from the Sink or the context, and
// nothing is to be kept then.
func (a *Archiver) Paths(ctx context.Context, paths []string) (seal.ChunkID, snapshot.Stats, []snapshot.Unread, error) {
	abs, err := snapshot.AbsolutePaths(paths)
	if err != nil {
		return seal.ChunkID{}, snapshot.Stats{}, nil, err
	}
	run := newArchiving(a.Sink, a.Options)
	run.systems.SetWatch(stall.NewWatch(cmp.Or(a.patience, stall.Limit)))
	if run.tags, err = snapshot.TagRules(a.Options.ExcludeIfPresent, a.Options.ExcludeCaches); err != nil {
		return seal.ChunkID{}, snapshot.Stats{}, nil, err
	}
	if run.ignores, err = newIgnoreFiles(a.Options.IgnoreFile); err != nil {
		return seal.ChunkID{}, snapshot.Stats{}, nil, err
	}
	ctx, run.cancel = context.WithCancelCause(ctx)
	defer run.cancel(nil)
	defer context.AfterFunc(ctx, run.systems.Watch().Hurry)()
	run.setSources(abs)
	if err := run.redirect(); err != nil {
		return seal.ChunkID{}, snapshot.Stats{}, nil, err
	}
	run.options.Exclude, run.options.AsTyped = a.Options.Exclude.OnDisk(run.given.volumes()), a.Options.AsTyped.OnDisk(run.given.volumes())
	run.keys = newKeyRule(a.Options.Keys, run.systems)
	run.prepare()
	a.run.Store(run)
	run, err = a.passes(ctx, run, abs)
	var root seal.ChunkID
	if err == nil {
		root = run.root.id
	}
	run.missUnseen(abs)
	run.noteUnshown(abs)
	run.tellStalled()
	unread := run.unread.list()
	if err == nil && run.found.Load() == 0 {
		err = noSource(unread, run.stats().Unread)
	}
	return root, run.stats(), unread, err
}

// Bare returns those of the given paths in which the last call of Paths has stored no file, and
// those in which it has stored none but empty ones, the bare ones among them. It may be called
// while that works.
func (a *Archiver) Bare() (bare, blank []string) {
	run := a.run.Load()
	if run == nil {
		return nil, nil
	}
	bare = run.given.without(func(s *sources) int64 { return s.files.Load() })
	return bare, run.given.without(func(s *sources) int64 { return s.sized.Load() })
}

// HasData reports whether the last call of Paths has stored a file that is not empty. It may be called
// while that works.
func (a *Archiver) HasData() bool {
	run := a.run.Load()
	return run != nil && run.given.sized.Load() > 0
}

// Read returns from when to when the last call of Paths has read files, as the clock has
// shown it; the zero Span if it has read none. It may be called while that works.
func (a *Archiver) Read() snapshot.Span {
	run := a.run.Load()
	if run == nil {
		return snapshot.Span{}
	}
	return run.clock.span()
}

// Answers reports whether the mount of a path in the file system answers, as far as the last call of Paths needs to
// know. It does not wait again for one that was given up. It may be called while Paths works.
func (a *Archiver) Answers(path string) bool {
	run := a.run.Load()
	if run == nil {
		return true
	}
	_, on, _ := run.systems.Follow(path)
	return !on.Mount().HasHung()
}

// archiving is one pass of a call of Paths.
type archiving struct {
	pass

	given   *sources
	targets realPaths
	mounts  mounts
	notes   notes
	omitted snapshot.Omissions
	private atomic.Bool
	clock   *clock
	sink    snapshot.Sink
	options Options
	tags    []snapshot.TagRule
	ignores *ignoreFiles // nil without options.IgnoreFile
	owners  *filesys.Owners
	links   archivedLinks
	unread  unreadList
	count   *snapshot.Counters
	report  snapshot.Reporter
	changes changeTally

	recorded *snapshot.Matcher // options.Exclude as a reader of the snapshot will understand it
	systems  *filesys.FileSystems
	maps     func() inuse.Maps
	progress *snapshot.Counters // the count of the first pass, which takes the bytes that any pass reads
	gone     goneNames
	live     liveMounts

	keys      *keyRule
	altered   *alteredFiles
	databases *databaseWatch

	files, dirs, others, bytes, added atomic.Int64 // for Stats
	changed, vanished                 atomic.Int64
	found                             atomic.Int64 // what was given, or in it, and stored

	root   *pendingDir
	cancel context.CancelCauseFunc // ends the run; the context is handed down
	jobs   chan fileJob
	window chan struct{}    // nodes that wait for an earlier one
	beside chan *pendingDir // the walk's: see writeBeside; may be nil
}

func newArchiving(sink snapshot.Sink, o Options) *archiving {
	r := &archiving{
		sink:    sink,
		options: o,
		owners:  filesys.NewOwners(),
		count:   o.Counters,
		report:  snapshot.NewReporter(o.Progress),
		systems: filesys.NewFileSystems(o.KeepLocks),
		maps:    sync.OnceValue(inuse.ReadMaps),
		window:  make(chan struct{}, waiting),
		clock:   new(clock),

		keys:      new(keyRule),
		altered:   new(alteredFiles),
		databases: newDatabaseWatch(),
	}
	if r.count == nil {
		r.count = new(snapshot.Counters)
	}
	r.number, r.progress, r.limits = 1, r.count, usualLimits()
	if r.options.Now == nil {
		r.options.Now = time.Now
	}
	r.links.files, r.links.most = map[[2]uint64]*archivedLink{}, maxLinked
	r.targets.systems = r.systems
	r.root = newPendingDir(r, nil, snapshot.Node{})
	return r
}

func (r *archiving) setSources(abs []string) {
	r.given = newSources(abs)
	r.given.list(r.options.Listed)
	r.root.source = r.given
}

// prepare begins the records of a pass whose rules are set.
func (r *archiving) prepare() {
	r.omitted.Rules(r.options.Exclude, r.tags)
	r.recorded = r.options.Exclude.AsRecorded()
	r.mounts.unseen = snapshot.PathSet(r.options.MountPoints)
	if r.sink != nil {
		r.log = newWalkLog(r.options.Scratch)
		r.root.logParts()
	}
}

// paths walks the sources once.
func (r *archiving) paths(ctx context.Context, src *sources) (seal.ChunkID, error) {
	if r.sink != nil {
		r.start = newMoment()
	}
	if r.options.KeepLocks {
		defer inuse.CloseIdle()
	}
	r.withReaders(ctx, func() { r.walkSources(ctx, src, r.root) })
	r.links.files = nil // the next pass needs the memory
	if ctx.Err() != nil {
		return seal.ChunkID{}, fmt.Errorf("archive: %w", context.Cause(ctx))
	}
	if r.sink != nil {
		r.checkClock()
	}
	return r.root.id, nil
}

// withReaders walks in this goroutine, and reads files in a few others. It returns when all are read.
func (r *archiving) withReaders(ctx context.Context, walk func()) {
	r.jobs = make(chan fileJob, workers(r.options.Workers))
	var readers errgroup.Group
	for range workers(r.options.Workers) {
		readers.Go(func() error {
			priority.Lower(ctx)
			for j := range r.jobs {
				r.read(ctx, j)
			}
			return nil
		})
	}
	written := r.writeBeside(ctx)
	walk()
	written()
	close(r.jobs)
	readers.Wait() // they return no error: failures go through r.fail
}

func (r *archiving) tellStalled() {
	if r.options.Stalled == nil {
		return
	}
	for _, path := range r.systems.Watch().Stalled() {
		r.options.Stalled(path)
	}
}

// fail ends the run.
func (r *archiving) fail(err error) { r.cancel(err) }

// skip lists a source that could not be read.
func (r *archiving) skip(path string, t snapshot.Type, err error) {
	err = filesys.Cause(err)
	r.unread.add(path, err, false)
	r.count.Failed.Add(1)
	isNew := r.earlier == nil || r.earlier.unreadAt[path] == nil
	r.report.TellOf(isNew, snapshot.Event{Path: path, Type: t, Action: snapshot.Failed, Err: err})
}

// stored counts a node that is in the tree.
func (r *archiving) stored(s *slot) {
	if !s.way {
		r.found.Add(1)
	}
	switch s.node.Type {
	case snapshot.File:
		r.files.Add(1)
		r.bytes.Add(s.node.Size)
	case snapshot.Dir:
		r.dirs.Add(1)
	default:
		r.others.Add(1)
	}
}

func (r *archiving) stats() snapshot.Stats {
	unread, attributes := r.unread.count()
	return snapshot.Stats{
		Files:  r.files.Load(),
		Dirs:   r.dirs.Load(),
		Others: r.others.Load(),
		Bytes:  r.bytes.Load(),
		Added:  r.added.Load(),
		Unread: unread, Attributes: attributes, Changed: r.changed.Load(), Vanished: r.vanished.Load(),
		Torn: r.notes.torn.count(),
	}
}
