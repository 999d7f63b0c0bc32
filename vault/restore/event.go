package restore

import (
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
)

// Event is one of the types in this file.
type Event interface{ event() }

// Item says what has become of a path of a snapshot that goes into Target.
type Item struct {
	Snapshot catalog.Snapshot
	Target   string
	snapshot.Event
}

// Ended follows the full pass over a snapshot.
type Ended struct {
	Snapshot catalog.Snapshot
	Path     string
	Options  restorer.Options
	Summary  restorer.Summary
	Err      error // what has ended the pass early

	Took      time.Duration
	Decoded   int64              // see object.Counters
	Fetched   int64              // the same, with the early passes
	Overwrite restorer.Overwrite // that the pass has used, which Delete or the user's answer may have decided
	Nothing   bool               // Include has selected nothing in it
}

// Ready follows an early pass over all snapshots.
type Ready struct {
	Index                int // in Config.First
	Files, Bytes, Failed int64
	Took                 time.Duration

	Unmatched bool  // the pattern has matched nothing
	Lacking   bool  // a snapshot lacks files that may match, or sources disagree
	Outdated  int64 // deleted items that are in the target, and snapshots that could not be checked for them
	Mixed     bool  // see Outcome.Mixed
	Kept      int   // files in the target that differ from a snapshot's, and stay
}

// Usable reports whether a program can be started on the files.
func (e Ready) Usable() bool {
	return e.Failed+e.Outdated == 0 && e.Kept == 0 && !e.Unmatched && !e.Lacking && !e.Mixed
}

// Chosen begins a restore of all hosts. Others are those of Config.Earlier that are not among IDs.
type Chosen struct{ IDs, Others []string }

// Begun comes before the full pass over one of the snapshots of all hosts.
type Begun struct {
	Snapshot catalog.Snapshot
	Target   string
}

// PassedOver says that a source has no snapshot to restore. Why is ErrClosed, ErrUnfinished, or what
// Run.Lose was given.
type PassedOver struct {
	Snapshot catalog.Snapshot
	Why      error
}

// Wider names a snapshot with fewer exclusions than the newest of its source. It is not restored.
type Wider struct{ Snapshot catalog.Snapshot }

// Trashed names snapshots that would have been restored if they were not in the trash.
type Trashed struct{ Snapshots []catalog.Snapshot }

// SourceFailed says in a sentence that one source was not restored, and that the others go on.
type SourceFailed struct {
	Text string
}

// Conflict names a path on which a snapshot and a newer source disagree.
type Conflict struct {
	Snapshot catalog.Snapshot
	Path     string
	Why      error
}

// Uncompared says that a snapshot cannot be compared with the newer sources of its host. With Spares it
// replaces no newer file for that; without, it may bring back deleted files.
type Uncompared struct {
	Snapshot catalog.Snapshot
	Why      error
	Spares   bool
}

// Leftover names a file or folder on the disk that is ErrOutdated.
type Leftover struct{ Name string }

// LeftOut names what a snapshot has and a newer one shows as deleted, by path. Err is ErrOutdated in
// the events of those that are in the target all the same.
type LeftOut struct {
	Snapshot catalog.Snapshot
	Target   string
	Items    []snapshot.Event
}

// Superseded names older snapshots that may have versions of the files that are missing.
type Superseded struct{ Snapshots []catalog.Snapshot }

func (Item) event()         {}
func (Ended) event()        {}
func (Ready) event()        {}
func (Chosen) event()       {}
func (Begun) event()        {}
func (PassedOver) event()   {}
func (Wider) event()        {}
func (Trashed) event()      {}
func (SourceFailed) event() {}
func (Conflict) event()     {}
func (Uncompared) event()   {}
func (Leftover) event()     {}
func (LeftOut) event()      {}
func (Superseded) event()   {}
