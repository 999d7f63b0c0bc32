package restorer

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"holdfast/internal/system/directio"
	"holdfast/internal/system/diskfault"
	"holdfast/internal/system/linkguard"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/filetarget"
	"holdfast/snapshot/treepath"
)

// Overwrite says what to do where something is in the target already.
type Overwrite int

// What to do with what is there. A directory that is to be restored where there
// is one already is merged in every case; for a directory in the way of something else,
// and the reverse, see intheway.go. A link to a folder stays where a directory is only on the way, or was backed up by name,
// which goes through links: all that lies behind it would be gone from there.
const (
	IfOutdated Overwrite = iota // replace only what an earlier snapshot has; see Options.Past
	Always                      // replace
	Never                       // leave what is there
	IfNewer                     // replace only what is older than in the snapshot
	IfChanged                   // replace what differs
)

var overwriteNames = [...]string{IfOutdated: "default", Always: "always", Never: "never", IfNewer: "if-newer", IfChanged: "if-changed"}

// String returns the word of the command line.
func (o Overwrite) String() string {
	if o < 0 || int(o) >= len(overwriteNames) {
		return "unknown"
	}
	return overwriteNames[o]
}

// ParseOverwrite reads that word. The default has none: it is what a missing flag means.
func ParseOverwrite(s string) (Overwrite, error) {
	i := slices.Index(overwriteNames[:], s)
	if i <= int(IfOutdated) {
		return 0, fmt.Errorf("overwrite %q: not one of if-changed, always, never, if-newer", s)
	}
	return Overwrite(i), nil
}

// Options say what to restore, where to, and how.
type Options struct {
	// Target is the folder to restore into; it is made if it is not there.
	// Nothing is written outside of it, whatever the snapshot or the target say.
	// If it is an existing file, exactly one file must be asked for, and takes its place. A single file also gets
	// a new path that has its name or its extension, unless that path ends with a separator. A file that Include
	// picks replaces only one of its own name. A link in the file's place gives way only to Always, or to a link.
	Target string
	// NoLink refuses a Target that is a link, with ErrTargetLink: the user did not name it.
	NoLink bool
	// Include, unless empty, restores only what it matches, and Exclude leaves
	// out what it matches. Paths begin with a slash at the target.
	Include, Exclude *snapshot.Matcher
	// Only, unless nil, restores no other paths of the snapshot.
	Only snapshot.Only
	// Leave are paths in the snapshot that are not restored, nor is what lies in them.
	Leave     map[string]bool
	Overwrite Overwrite
	// Past has the earlier snapshots, whose files IfOutdated replaces. That needs Check. With nil, there are none.
	Past *Past
	// MadeHere says that this machine has made the snapshot. Where it was made, Past does not count.
	MadeHere bool
	// WholeSets updates the folder of a database or repository as IfOutdated does, whatever Overwrite is.
	WholeSets bool
	// KeepOlder makes IfOutdated leave whatever differs.
	KeepOlder bool
	// KeepClosed lets nothing that exists gain access for other users, as with IfOutdated, whatever Overwrite is.
	// Delete overrides both.
	KeepClosed bool
	// Paths are what was backed up. Folders above them are only on the way: those that
	// are in the target already keep mode, owner and times.
	Paths []string
	// Omitted is Snapshot.Omitted.
	Omitted *snapshot.Omitted
	// Beside are the scopes of other snapshots that go into the same target. A link does not
	// replace data at a path that one of them names.
	Beside []snapshot.Scope
	// Shared, if set, is the same for the restores of all these snapshots. What an earlier one has
	// put in place is replaced, also by a file with an earlier time; given Check, it is compared by
	// content if it seems the same.
	Shared *Shared
	// NumericIDs restores owners by their numbers. Without it a user or group that has
	// the same name here gets what it had.
	NumericIDs bool
	// Delete removes what is in restored folders of the target and not in the snapshot,
	// unless it is outside the backup's Scope, Exclude matches it, or Unread names it. It comes
	// last, and only if nothing has failed. See prune.
	//
	// A Source that a vault has opened supplies Paths, Omitted, Unread and Own itself. With any
	// other, also one that wraps it, pass the options through Limit: without Paths the
	// tree counts as a backup of everything. A snapshot that does not allow it is ErrDeleteUnsafe.
	Delete bool
	// NothingExcluded is the user's word for a snapshot that does not record that; see CheckExclusions.
	NothingExcluded bool
	// Own are the folders that hold this machine's keys. Those that exist below Target are neither
	// written to nor deleted.
	Own []string
	// Unread are the paths that the backup could not read.
	Unread []string
	// Partial reads on where the source fails, and writes what there is of the file: see Damage.
	// Lost, if set, tells which of the source's errors are final.
	Partial bool
	Lost    func(error) bool
	// Early, if set, is the same for all early passes and full restores into the target. First is
	// the pattern of an early pass, and nil otherwise: see EarlyPass. Turn is the snapshot's place
	// in the order in which several are restored there.
	Early *Early
	First *snapshot.Matcher
	Turn  int
	// DryRun writes nothing, and counts and reports what would be done.
	DryRun bool
	// Verify reads every file again before it gets its name, large ones from the
	// disk where the system allows that, and checks it with Check.
	Verify bool
	// NoVerify takes an existing file for unchanged if it has the snapshot's size and time. Otherwise
	// it is compared with Check, also in a dry run. A nil Check has the same effect.
	NoVerify bool
	Check    func(kind seal.Kind, id seal.ChunkID, plain []byte) error
	// Reuse, if set, are the keys with which the source's files were cut and their chunks named. The chunks
	// that a replaced file has are then taken from it, and not from the source.
	Reuse *seal.Keys
	// WouldFetch, if set, is told in a dry run of each data chunk that would come from the source, one call at a time.
	WouldFetch func(seal.ChunkID)
	// Sparse makes holes of long runs of zeros, besides the holes that the backup has recorded.
	Sparse bool
	// Sync makes the return of Restore mean that everything is on the disk, and a file
	// that is left for seeming the same one that is there. Without it a power failure may
	// leave files that have their size and time and not all of their data.
	Sync bool
	// Workers is how many files are written at once; 0 is 4.
	Workers int
	// Counters, if set, count on from zero while the work goes on.
	Counters *snapshot.Counters
	// Progress, if set, is told of every item, one call at a time.
	Progress func(snapshot.Event)

	of    *snapshot.Snapshot // set by Limit
	asked *snapshot.Scope    // the caller's own Paths and Omitted, where the source has replaced them
	as    string             // the name of the one file that is restored, if the target was its path
}

// Restorer turns a tree into files.
type Restorer struct {
	Source  snapshot.Source
	Options Options
}

// Restore writes what is at subpath into the target: what is in a directory, or
// one file under its own name. Files are written under temporary names (they begin
// with .holdfast-) and renamed when they are complete, metadata included: a crash
// or a full disk leaves no half file under a real name, and the same call
// continues where it stopped. Owners are restored only by root, groups also by their members, setuid and setgid
// bits of files only together with their owners.
//
// A path that cannot be restored is listed in the summary and the rest goes on.
// The error is for what ends the work: ErrFull, the context, a snapshot whose root
// or subpath cannot be read, a target that cannot be used.
func (r *Restorer) Restore(ctx context.Context, root seal.ChunkID, subpath string) (Summary, error) {
	if r.Options.Verify && r.Options.Check == nil {
		return Summary{}, errors.New("restore: nothing to verify with")
	}
	switch {
	case r.Options.NoLink:
	case filetarget.IsFile(r.Options.Target):
		return r.ontoFile(ctx, root, subpath)
	case filetarget.IsLink(r.Options.Target):
		return r.ontoLinkedFolder(ctx, root, subpath)
	case filetarget.NewName(r.Options.Target) != "":
		return r.toNewPath(ctx, root, subpath)
	}
	return r.intoFolder(ctx, root, subpath)
}

// intoFolder is Restore for a target that is a folder, or is to become one.
func (r *Restorer) intoFolder(ctx context.Context, root seal.ChunkID, subpath string) (Summary, error) {
	n, err := snapshot.Find(ctx, r.Source, root, subpath)
	if err != nil {
		return Summary{}, fmt.Errorf("restore: %w", err)
	}
	journals, err := journalsAt(ctx, r.Source, root, subpath, n)
	if err != nil {
		return Summary{}, fmt.Errorf("restore: %w", err)
	}
	guarded, err := r.guarded(ctx, root, subpath)
	if err != nil {
		return Summary{}, fmt.Errorf("restore: %w", err)
	}
	found, missing := r.targetInfo(), r.missingFolders(ctx, root, subpath, n)
	target, err := r.openTarget()
	if err != nil {
		return Summary{}, fmt.Errorf("restore: open target: %w", err)
	}
	if found == nil && target != nil && isNamedFolder(n) {
		_ = target.Self().Chmod(unfinishedMode) // it gets its own mode in any case
	}
	run := newRestoring(r.Source, guarded)
	defer run.releaseDisks()
	defer guarded.Past.endPass()
	ctx, run.cancel = context.WithCancelCause(ctx)
	defer run.cancel(nil)
	run.base = treepath.Join(subpath)
	if n.Type != snapshot.Dir {
		run.base = strings.TrimSuffix(run.base, "/"+string(n.Name))
	}
	if run.isOrigin(n) {
		run.options.Past, run.atOrigin = nil, true
	}
	run.way = run.ways(ctx, root)
	run.anchorExcludes(ctx, root)
	run.chooseOwners(ctx, root, subpath)
	if run.deletesAround(found != nil, n) {
		target.Release()
		return Summary{}, fmt.Errorf("restore %q into %q: %w", run.base, r.Options.Target, snapshot.ErrDeleteAround)
	}
	if err := run.begin(target, found, n); err != nil {
		target.Release()
		return Summary{}, fmt.Errorf("restore: open target: %w", err)
	}
	if n.Type == snapshot.Dir { // the target stands for it
		run.noteChanged(run.base, n)
	}
	run.beginFolders(missing)
	err = run.all(ctx, n, journals)
	run.finishFolders(missing)
	if found == nil && target != nil && (!r.Options.Include.Empty() || r.Options.First != nil) && isUntouched(run.count) {
		_ = linkguard.Remove(strings.TrimRight(r.Options.Target, "/")) // it was made for nothing; what is in it keeps it
	}
	run.endEarly()
	run.src, run.copies.files, run.search = nil, nil, olderSearch{} // Early may keep the run
	sum := run.summary()
	sum.Link = string(n.Target)
	return sum, err
}

// restoring is one call of Restore.
type restoring struct {
	src     snapshot.Source
	options Options
	count   *snapshot.Counters
	report  snapshot.Reporter
	asRoot  bool
	alone   bool // no other restore into the same target goes on
	top     *place
	wanted  *snapshot.Node // what is restored: a directory, or a single file
	base    string         // path in the snapshot of what the target stands for
	links   restoredLinks
	seen    *seenLinks
	copies  restoredCopies
	search  olderSearch
	temp    string
	temps   atomic.Int64
	cancel  context.CancelCauseFunc
	jobs    chan *restoreJob
	ahead   *semaphore.Weighted // of the jobs that wait
	back    *directio.WriteBack // nil if the restore does not flush
	deep    sync.Mutex          // held by the file that has manyBuffers
	times   restoredTimes
	owners  localOwners

	early [][16]byte // what this pass has added to Early, under its lock

	surplus []surplus // the walk's: what Delete removes in the end
	spared  int64     // the walk's: failures that do not keep Delete from its work
	buf     []byte    // the walk's: for verifying
	lastDir *place    // the walk's: of the job before

	atOrigin bool // see isOrigin

	runtime []string  // see runtimeIn
	room    roomTally // the walk's: in a dry run

	scope  snapshot.Scope
	way    snapshot.Scope    // see ways
	own    []fs.FileInfo     // of options.Own
	unread map[string]bool   // paths in the snapshot that the backup could not read
	typed  *snapshot.Matcher // Exclude before anchorExcludes
	tops   []string          // full paths that the target stands for: base, and its own

	example    string // see Patterns
	exampleDir bool

	mu    sync.Mutex
	disks []*disk
	sum   Summary
	unset map[string]int // places in sum.Unset
}

func newRestoring(src snapshot.Source, o Options) *restoring {
	var random [4]byte
	rand.Read(random[:])
	r := &restoring{
		src: src, options: o, count: o.Counters,
		asRoot: os.Geteuid() == 0,
		temp:   tempPrefix + hex.EncodeToString(random[:]) + "-",
		jobs:   make(chan *restoreJob, aheadRoom),
		ahead:  semaphore.NewWeighted(aheadRoom),
		links:  restoredLinks{files: map[[32]byte]*restoredLink{}},
		seen:   &seenLinks{files: map[[2]uint64]*seenLink{}},
		unset:  map[string]int{},
	}
	r.report = snapshot.NewReporter(r.withPlaces(o.Progress))
	r.owners.numeric, r.own = o.NumericIDs, existing(o.Own)
	r.scope, r.unread = snapshot.NewScope(o.Paths, o.Omitted), snapshot.PathSet(o.Unread)
	if r.count == nil {
		r.count = new(snapshot.Counters)
	}
	r.followEarly()
	return r
}

// all walks in one goroutine and writes in a few others.
func (r *restoring) all(ctx context.Context, n *snapshot.Node, journals []snapshot.Node) error {
	workers := r.options.Workers
	if workers <= 0 {
		workers = filesys.MaxWorkers
	}
	var group errgroup.Group
	for range workers {
		group.Go(func() error {
			r.work(ctx)
			return nil
		})
	}
	synced := r.syncing()
	var err error
	if n.Type == snapshot.Dir {
		r.top.judgeSet(ctx)
		err = r.walk(ctx, r.top, n.Tree, 0)
	} else {
		r.see("/"+string(n.Name), n.Type)
		r.leaf(ctx, r.top, n, journals)
	}
	close(r.jobs)
	group.Wait() // the workers return no error: failures are listed or cancel the run
	r.links.abandon()
	if failed := synced(); err == nil {
		err = failed
	}
	r.removeSurplus(ctx, err == nil && ctx.Err() == nil)
	r.top.done()
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	return nil
}

// syncing begins to bring what is written to the disk, if that is wanted. The
// function that it returns waits until all of it is there.
func (r *restoring) syncing() (wait func() error) {
	if !r.options.Sync || r.options.DryRun || r.top.folder == nil {
		return func() error { r.top.finishTop(); return nil }
	}
	r.back = directio.NewWriteBack(r.settleTimes)
	var group errgroup.Group
	group.Go(r.back.Run)
	return func() error {
		r.back.Close()
		if err := group.Wait(); err != nil {
			return err
		}
		r.top.finishTop()
		return r.syncDisks() // the times that were set last
	}
}

// onTarget prepares an error of writing into the target for the listing.
func onTarget(err error) error {
	err = filesys.Cause(err)
	if diskfault.Of(err).LacksRoom() {
		return fmt.Errorf("%w: %w", snapshot.ErrFull, err)
	}
	return err
}

// done counts what was restored.
func (r *restoring) done(path string, n *snapshot.Node) {
	r.lookUpOwner(n)
	r.noteChanged(path, n)
	switch n.Type {
	case snapshot.File:
		r.count.Files.Add(1)
	case snapshot.Dir:
		r.count.Dirs.Add(1)
	default:
		r.count.Others.Add(1)
	}
	r.report.Tell(snapshot.Event{Path: path, Type: n.Type, Action: snapshot.Done, Size: n.Size})
}

// same counts what was there already.
func (r *restoring) same(path string, n *snapshot.Node) {
	r.noteChanged(path, n)
	r.skip(snapshot.Event{Path: path, Type: n.Type, Size: n.Size})
}

// spare counts what differs from the snapshot's, and stays.
func (r *restoring) spare(j *restoreJob) {
	place := filepath.Join(r.options.Target, j.at())
	if j.dir.folder == nil { // it is missing from a set that is kept
		place = filepath.Join(r.options.Target, j.rel)
	}
	r.mu.Lock()
	r.sum.Kept++
	r.sum.KeptSet = r.sum.KeptSet || j.dir.inKeptSet()
	r.mu.Unlock()
	r.list(&r.sum.KeptPaths, place)
	e := snapshot.Event{Path: j.path(), Type: j.node.Type, Size: j.node.Size, Kept: true, KeptAt: place}
	if j.dir.inKeptSet() {
		e.KeptAt, e.KeptSet = j.dir.set.keptAt, true
	}
	r.skip(e)
}

// stays is same or spare.
func (r *restoring) stays(j *restoreJob, why verdict) {
	if why == toSpare {
		r.spare(j)
	} else {
		r.same(j.path(), &j.node)
	}
}

// skip counts something that is not written.
func (r *restoring) skip(e snapshot.Event) {
	e.Action = snapshot.Unchanged
	r.count.Skipped.Add(1)
	r.count.SkippedBytes.Add(e.Size)
	r.report.Tell(e)
}

func (r *restoring) releaseDisks() {
	for _, d := range r.disks {
		d.folder.Release()
	}
}

func (r *restoring) tempName() string {
	return fmt.Sprintf("%s%x", r.temp, r.temps.Add(1))
}
