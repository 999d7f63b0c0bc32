package restorer

import (
	"maps"
	"sync"

	"github.com/zeebo/blake3"

	"holdfast/snapshot"
)

// This file holds the rule of how some files are restored before the others.
//
// SPEC: An early pass restores the files that its pattern matches, and reports nothing. The full pass reports them
// as its own and does not touch them again, since they may be in use by then. It tries again whatever an early
// pass did not put in place.

// Early records what early passes have put into one target. The passes and the full restores
// run one after another.
type Early struct {
	mu    sync.Mutex
	items map[[16]byte]earlyItem // by the hash of the path in the target
	runs  map[int]*restoring     // the last early pass of each turn
}

type earlyItem struct {
	turn    int
	written bool    // and not found there
	renamed bool    // the name is not its own
	left    verdict // toLeave or toSpare if it stayed untouched
}

// NewEarly returns an empty record, for one target.
func NewEarly() *Early {
	return &Early{items: map[[16]byte]earlyItem{}, runs: map[int]*restoring{}}
}

// EarlyPass returns the options of an early pass for a pattern. o.Early must be set.
func (o Options) EarlyPass(first *snapshot.Matcher) Options {
	o.First, o.Delete, o.Partial = first, false, false
	return o
}

func earlyKey(at string) [16]byte {
	sum := blake3.Sum256([]byte(at))
	return [16]byte(sum[:16])
}

// find returns what is at a path, if it is from this turn or a later one.
func (e *Early) find(at string, turn int) (earlyItem, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	item, ok := e.items[earlyKey(at)]
	return item, ok && item.turn >= turn
}

// isDue reports whether this pass restores a selected path.
func (r *restoring) isDue(rel string) bool {
	return r.options.First == nil || r.options.First.Match(rel)
}

// leadsToDue reports whether this pass may restore something in a folder.
func (r *restoring) leadsToDue(rel string) bool { return r.isDue(rel) || r.options.First.Below(rel) }

// passOver keeps the place of a name that a later pass restores, on a disk that folds names.
func (d *place) passOver(name string) {
	if d.given == nil {
		d.given = map[string]bool{}
	}
	d.given[foldName(name)] = true
}

// inPlaceNow counts and reports something that was written, or found there.
func (r *restoring) inPlaceNow(j *restoreJob, written bool) {
	r.renamed(j.path(), j.spot)
	if written {
		j.outcome = toWrite
		r.countNewer(j)
		r.done(j.path(), &j.node)
	} else {
		j.outcome = toKeep
		r.same(j.path(), &j.node)
	}
	r.noteEarly(j, earlyItem{written: written})
}

// noteEarly records what an early pass has done with a job.
func (r *restoring) noteEarly(j *restoreJob, item earlyItem) {
	if e := r.options.Early; r.options.First != nil {
		item.turn, item.renamed = r.options.Turn, j.spot.why != nil
		e.mu.Lock()
		defer e.mu.Unlock()
		key := earlyKey(j.at())
		e.items[key], r.early = item, append(r.early, key)
	}
}

// forgetEarly has the full pass judge a job again.
func (r *restoring) forgetEarly(j *restoreJob) {
	if e := r.options.Early; r.options.First != nil {
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(e.items, earlyKey(j.at()))
	}
}

// endEarly takes back what an early pass has recorded if a flush has failed: the data may not be on the disk.
func (r *restoring) endEarly() {
	if r.times.failures.Load() > 0 {
		for _, key := range r.early {
			delete(r.options.Early.items, key)
		}
	}
	r.early = nil
}

// takenEarly reports whether an early pass has given the job's place to another name: see reserve.
func (r *restoring) takenEarly(j *restoreJob) bool {
	if r.options.Early == nil {
		return false
	}
	item, ok := r.options.Early.find(j.at(), r.options.Turn)
	return ok && item.renamed != (j.spot.why != nil)
}

// cameEarly reports whether an early pass has restored the job, and then counts it.
func (r *restoring) cameEarly(j *restoreJob) bool {
	if r.options.Early == nil {
		return false
	}
	item, ok := r.options.Early.find(j.at(), r.options.Turn)
	switch {
	case !ok:
		return false
	case item.left != 0:
		r.stays(j, item.left)
	case item.written:
		r.count.Bytes.Add(j.node.Size)
		r.done(j.path(), &j.node)
	default:
		r.same(j.path(), &j.node)
	}
	r.renamed(j.path(), j.spot)
	return true
}

// followEarly takes over what the last early pass of this turn has to report, and its files with
// several names, unless another snapshot has replaced them.
func (r *restoring) followEarly() {
	e := r.options.Early
	if e == nil {
		return
	}
	if last := e.runs[r.options.Turn]; last != nil {
		r.unset, r.sum.Unset = last.unset, last.sum.Unset
		r.sum.Newer, r.sum.NewerPath = last.sum.Newer, last.sum.NewerPath
		r.sum.Closed, r.sum.ClosedPath = last.sum.Closed, last.sum.ClosedPath
		r.sum.Reused, r.seen = last.sum.Reused, last.seen
		r.owners.users, r.owners.groups, r.owners.missing = last.owners.users, last.owners.groups, last.owners.missing
		r.links.files = last.links.files
		maps.DeleteFunc(r.links.files, func(_ [32]byte, l *restoredLink) bool {
			item, ok := e.find(l.first, r.options.Turn)
			return !l.known || !ok || item.turn != r.options.Turn
		})
	}
	delete(e.runs, r.options.Turn)
	if r.options.First != nil {
		e.runs[r.options.Turn] = r
	}
}
