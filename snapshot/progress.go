package snapshot

import "sync/atomic"

// Counters are read while an Archiver or a Restorer works, for progress bars.
type Counters struct {
	Files, Dirs, Others atomic.Int64 // done
	Bytes               atomic.Int64 // of files: read, or written
	Skipped             atomic.Int64 // files that were the same already
	SkippedBytes        atomic.Int64
	Spared              atomic.Int64 // bytes that need no work: holes, and further names of a file
	Failed              atomic.Int64 // listed as unread, or not restored
}

// Passed returns how much of the files' sizes is done. It reaches the sum of all sizes.
func (c *Counters) Passed() int64 {
	return c.Bytes.Load() + c.SkippedBytes.Load() + c.Spared.Load()
}

// Action says what became of an item.
type Action int

// What can become of an item.
const (
	Started   Action = iota + 1 // a file is about to be read or written
	Done                        // stored, or restored
	Unchanged                   // the same as before: not read, or not written
	Excluded                    // left out by a rule
	Failed                      // listed; Err says why
	Vanished                    // removed since its folder was listed
	Deleted                     // from the target: it is not in the snapshot
	Compared                    // with archiver.Options.Compare; Change has the result
)

// Event tells of one item. Path is its path in the snapshot.
type Event struct {
	Path   string
	Type   Type
	Action Action
	Size   int64
	Err    error
	Change Change
	At     string // its path on the disk, if a restore deletes it or is a dry run
	// Kept goes with Unchanged in a restore: what is there is not the snapshot's, and Overwrite spares it.
	Kept   bool
	KeptAt string // its path on the disk
	// KeptSet says that KeptAt is a folder which stays as a whole, because its files must fit together.
	KeptSet bool
	// Reason goes with Excluded in a backup, and names the rule for a person.
	Reason string
}

// Failure is one path that was not restored, or not entirely.
type Failure struct {
	Path string // in the snapshot
	Err  error
	At   string // on the disk, in a dry run and of what is in the way
}

// MaxFailures is how many failures are named; all are counted.
const MaxFailures = 1000
