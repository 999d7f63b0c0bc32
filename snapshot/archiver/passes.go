package archiver

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync/atomic"

	"holdfast/internal/syncmap"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// This file decides how often a backup walks its sources. A pass that meets nothing newer than its own start has read
// the sources as they were at that start. Otherwise it marks the folders concerned, and another pass walks all sources
// again. Walking only the marked folders would pair their new state with an old state of the rest.
//
// SPEC: A snapshot is the source at one moment, and every exception is named.

const (
	maxPasses = 4
	maxReread = 8 << 20
	// maxJournal is the size up to which a file counts as a server's journal; see isServersJournal.
	maxJournal = 128 << 20
	// smallSource is the number of files and folders up to which a further pass costs next to nothing.
	smallSource = 10_000
)

// passLimits bound the cost of later passes.
type passLimits struct {
	passes   int
	fileSize int64 // up to which a file that was written during the backup is read again
	bytes    int64 // of such files, that all later passes may read beyond a tenth of what the first has read
}

func usualLimits() passLimits {
	return passLimits{passes: maxPasses, fileSize: maxReread, bytes: 64 << 20}
}

// pass is what one walk over the sources knows of its place among the others.
type pass struct {
	number  int // from 1
	limits  passLimits
	start   moment
	first   moment     // the start of pass 1
	earlier *archiving // the pass before, while this one runs; nil in pass 1
	log     *walkLog   // nil in a dry run, and for streams

	unreadAt map[string][]snapshot.Unread // its unread sources by path, for the next pass

	origins       []*origin   // the walk's: the given folders and the disks that it has entered
	witnesses     []witness   // the walk's: see checkClock
	fileWitnesses int         // how many of those are files
	sawCoarse     atomic.Bool // a recent change had stamps of whole seconds
	wrongClock    bool        // time stamps cannot be compared with this machine's clock
	allowance     int64       // the walk's: how many bytes may still be read a second time
	disturbed     atomic.Bool // it has made a mark that another pass may avoid
	setIsTorn     atomic.Bool // such a mark concerns a fileSet

	missesMoves   atomic.Bool             // a name may have left its folder ahead of the walk, so a file may have got past it
	passedOver    syncmap.Map             // the loggedNumber of each file that is not saved, because its name keeps the earlier reading
	unsavedCopies syncmap.Map             // the name of each log with an old part that is not saved
	dropsNewFile  bool                    // the walk's, then the merger's: a file that is not saved may be the copy of a deleted one
	dropsGrowth   atomic.Bool             // what was appended to a file is not saved
	drained       map[string]bool         // the folders that noteDrained has named, in this pass or an earlier one
	bornBefore    map[loggedNumber]bool   // the walk's: see noteBirth
	discarded     map[filesys.Stamps]bool // of what this pass has read and the merger has replaced; the next pass may see them again
}

// passes runs the first pass and those that it calls for. It returns the one that makes the snapshot.
func (a *Archiver) passes(ctx context.Context, first *archiving, given []string) (*archiving, error) {
	last := first
	defer func() { last.log.close() }()
	if _, err := first.paths(ctx, first.given); err != nil {
		return first, err
	}
	if a.limits != nil {
		first.limits = *a.limits
	}
	first.first, first.allowance = first.start, first.limits.bytes+first.count.Bytes.Load()/10
	for last.needsAnotherPass() {
		next, err := last.walkAgain(ctx, given)
		if err != nil {
			return last, err
		}
		if next == nil {
			break
		}
		err = next.tellStored(a.Options, last)
		last.log.close()
		last = next
		if err != nil {
			return last, err
		}
		a.run.Store(last) // until here, a checkpoint has the whole pass before
	}
	if last != first {
		last.correctCounters()
	}
	last.findTorn()
	return last, nil
}

// needsAnotherPass gives a large source with a busy log two passes. The second finds the files that the first has
// missed because they were moved.
func (r *archiving) needsAnotherPass() bool {
	if r.sink == nil || r.number == r.limits.passes || !r.disturbed.Load() {
		return false
	}
	isSmall := r.files.Load()+r.dirs.Load() <= smallSource
	hasTornSet := r.setIsTorn.Load() && r.notes.torn.count() > 0
	return r.number == 1 || isSmall || hasTornSet
}

// walkAgain runs the next pass. It returns nil if this pass has to stand: a source or a disk that it has read has gone
// since, or there is no room for the logs.
func (r *archiving) walkAgain(ctx context.Context, given []string) (*archiving, error) {
	r.notes.notListedAgain = r.log.failure()
	if r.notes.notListedAgain != nil || !r.hasAllOrigins() {
		return nil, nil
	}
	r.awaitNextStamp(ctx)
	stalled := len(r.systems.Watch().Stalled())
	next := r.nextPass(given)
	_, err := next.paths(ctx, next.given)
	if err == nil && next.log.failure() == nil {
		err = next.merge(ctx)
	}
	next.earlier = nil
	r.notes.notListedAgain = cmp.Or(r.log.readError, next.log.failure(), next.log.readError)
	isComplete := err == nil && r.notes.notListedAgain == nil && next.found.Load() > 0
	if isComplete && len(r.systems.Watch().Stalled()) == stalled && r.hasAllOrigins() {
		return next, nil
	}
	next.log.close()
	return nil, err
}

func (r *archiving) hasAllOrigins() bool {
	return !slices.ContainsFunc(r.origins, func(o *origin) bool { return !r.isThere(o) })
}

// nextPass has the rules and the mounts of this pass, and its own tree, counts and notes.
func (r *archiving) nextPass(given []string) *archiving {
	r.unreadAt = map[string][]snapshot.Unread{}
	for _, u := range r.unread.list() {
		r.unreadAt[string(u.Path)] = append(r.unreadAt[string(u.Path)], u)
	}
	options := r.options
	options.Counters, options.Unchanged, options.Stored = nil, nil, nil
	next := newArchiving(r.sink, options)
	next.number, next.first, next.earlier = r.number+1, r.first, r
	next.wrongClock, next.limits, next.allowance = r.wrongClock, r.limits, r.allowance
	next.drained = map[string]bool{}
	maps.Copy(next.drained, r.drained)
	next.report.KeepToReading()
	next.bornBefore, next.discarded = map[loggedNumber]bool{}, map[filesys.Stamps]bool{}
	next.cancel, next.clock, next.progress, next.owners, next.maps = r.cancel, r.clock, r.progress, r.owners, r.maps
	next.systems, next.targets.systems, next.tags, next.live = r.systems, r.systems, r.tags, r.live
	next.ignores, next.keys, next.databases = r.ignores, r.keys, r.databases
	next.altered = r.altered
	next.private.Store(r.private.Load())
	next.notes.narrowed.paths, _ = r.notes.narrowed.list()
	next.added.Store(r.added.Load())
	next.vanished.Store(r.vanished.Load())
	next.gone.copyFrom(&r.gone)
	next.setSources(given)
	next.followSnapshots()
	next.prepare()
	next.root.earlier = r.log.open(r.root.logged, nil)
	return next
}

// correctCounters replaces what the first pass has counted for the caller.
func (r *archiving) correctCounters() {
	r.progress.Files.Store(r.count.Files.Load())
	r.progress.Dirs.Store(r.count.Dirs.Load())
	r.progress.Others.Store(r.count.Others.Load())
	r.progress.Failed.Store(r.count.Failed.Load())
	r.progress.Skipped.Store(min(r.progress.Skipped.Load(), r.count.Skipped.Load()))
}

// tellStored tells the caller of this pass's files. A caller who cannot forget those of the pass before hears only of
// the files that differ.
func (r *archiving) tellStored(o Options, before *archiving) error {
	if o.Stored == nil {
		return nil
	}
	var told *logCursor
	if o.ResetStored != nil {
		o.ResetStored()
	} else {
		told = before.log.open(before.root.logged, nil)
	}
	r.log.open(r.root.logged, nil).eachFile("", told, o.Stored)
	return r.log.readError
}

// isServersJournal reports whether a file is read again whatever the allowance. One checkpoint of an idle MongoDB
// changes a file of 100 MiB, and the server would be torn without its new state.
//
// SPEC: MongoDB's journal is read again beyond these limits.
func (j *fileJob) isServersJournal() bool {
	if j.dir.set == nil || j.dir.set.server == nil {
		return false
	}
	return j.node.Size <= maxJournal && matchesAny(j.dir.set.server.Journal(), j.name)
}
