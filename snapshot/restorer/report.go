package restorer

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// Summary says what a restore did.
type Summary struct {
	Files, Dirs, Others   int64              // restored
	Bytes                 int64              // written
	Reused                int64              // of Bytes, what was taken from the files that were replaced
	Skipped, SkippedBytes int64              // files that were there already
	Failed                int64              // their data is missing, or not all in its place
	Failures              []snapshot.Failure // by path

	Renamed int64     // in place under another name than their own
	Renames []Renamed // by path

	// Unset is the metadata that the target did not take, most frequent first. The data
	// is there.
	Unset []Unset

	Kept      int64    // of Skipped, those that differ from the snapshot's
	KeptPaths []string // the first of them, on the disk
	KeptSet   bool     // some of them lie in a folder whose files must fit together

	// Closed counts existing files and folders that did not get all the permissions that the snapshot
	// gives to other users. ClosedPath is the first of them, on the disk.
	Closed     int64
	ClosedPath string

	// Newer counts files that were changed after the snapshot's and replaced, or with
	// IfNewer or IfOutdated left; NewerPath is the first of them, on the disk.
	Newer     int64
	NewerPath string

	Deleted   int64 // by Delete
	Undeleted int64 // what Delete has left, for something that was to be restored is missing

	Own []string // paths in the snapshot where one of Options.Own was left as it is

	// Backups are the first folders of the target that hold backups which the restore has spared.
	Backups []string

	// Runtime are /dev and /run, if the target has them mounted and the restore has left them as they are.
	Runtime []string

	// Room is what a dry run would take up on each file system, by a folder that lies on it.
	Room map[string]int64

	Changed []string // the first files and folders that had changed while the backup read them; see Node.Changed
	Mixed   []string // the first folders that have Node.Mixed
	Aside   []string // the first new names of old journals that lay beside restored databases

	Link string // where subpath leads to, if it is a link itself: nothing else was restored

	Patterns Patterns

	// Unknown are the owners that this machine does not know by name. What is theirs has
	// the numbers of the snapshot.
	Unknown []string
}

// Unset is metadata of one kind that was refused for one reason.
type Unset struct {
	What  string
	Err   error
	Count int64  // of files and folders
	Path  string // the first
}

// maxUnset bounds the kinds that are told apart.
const maxUnset = 50

// fail lists a path. A full disk ends the run.
func (r *restoring) fail(path string, t snapshot.Type, err error) {
	if errors.Is(err, snapshot.ErrFull) {
		r.cancel(fmt.Errorf("write %q: %w", path, err))
	}
	r.count.Failed.Add(1)
	r.report.Tell(snapshot.Event{Path: path, Type: t, Action: snapshot.Failed, Err: err})
	failure := snapshot.Failure{Path: path, Err: err}
	if r.options.DryRun || errors.Is(err, snapshot.ErrInTheWay) { // people are told to move that away
		failure.At = r.onDisk(path)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sum.Failed++
	if len(r.sum.Failures) < snapshot.MaxFailures {
		r.sum.Failures = append(r.sum.Failures, failure)
	}
}

// setMeta gives a thing the metadata of a node, and lists what fails under path.
func (r *restoring) setMeta(h handle, n *snapshot.Node, path string) {
	r.applyMeta(h, n, func(what string, err error) { r.miss(path, what, err) })
}

// miss notes metadata that could not be set.
func (r *restoring) miss(path, what string, err error) {
	if err == nil {
		return
	}
	err = filesys.Cause(err)
	key := what + "\x00" + err.Error()
	r.mu.Lock()
	defer r.mu.Unlock()
	i, known := r.unset[key]
	if !known {
		if len(r.unset) >= maxUnset {
			return
		}
		i = len(r.sum.Unset)
		r.unset[key] = i
		r.sum.Unset = append(r.sum.Unset, Unset{What: what, Err: err, Path: path})
	}
	r.sum.Unset[i].Count++
}

// countNewer counts the newer file in a job's place, once that is replaced or left on purpose. A failure counts nothing.
func (r *restoring) countNewer(j *restoreJob) {
	if !j.overNewer {
		return
	}
	j.overNewer = false
	r.newer(j.path())
}

// newer notes a file that was changed after the one in the snapshot.
func (r *restoring) newer(path string) {
	path = r.onDisk(path)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sum.Newer++; r.sum.Newer == 1 || path < r.sum.NewerPath {
		r.sum.NewerPath = path
	}
}

func (r *restoring) summary() Summary {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.sum
	s.Files, s.Dirs, s.Others = r.count.Files.Load(), r.count.Dirs.Load(), r.count.Others.Load()
	s.Bytes = r.count.Bytes.Load()
	s.Skipped, s.SkippedBytes = r.count.Skipped.Load(), r.count.SkippedBytes.Load()
	slices.SortStableFunc(s.Failures, func(a, b snapshot.Failure) int { return strings.Compare(a.Path, b.Path) })
	slices.SortStableFunc(s.Renames, func(a, b Renamed) int { return strings.Compare(a.Path, b.Path) })
	s.Changed, s.Aside = slices.Sorted(slices.Values(s.Changed)), slices.Sorted(slices.Values(s.Aside))
	s.Unset = slices.Clone(s.Unset) // a later pass goes on with the original
	slices.SortStableFunc(s.Unset, func(a, b Unset) int { return int(b.Count - a.Count) })
	s.Unknown = r.owners.unknown()
	s.Patterns, s.Room = r.patterns(), r.room.needed()
	return s
}

// isUntouched reports whether nothing at all was restored, or should have been.
func isUntouched(c *snapshot.Counters) bool {
	return c.Files.Load()+c.Dirs.Load()+c.Others.Load()+c.Skipped.Load()+c.Failed.Load() == 0
}
