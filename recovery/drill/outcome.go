package drill

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/content"
	"holdfast/vault/datakind"
	"holdfast/vault/drillbook"
	"holdfast/vault/object"
	"holdfast/vault/replica"
)

// Outcome is what a drill found. Only Result, Took and Estimate go into the report.
type Outcome struct {
	Result     ledger.DrillResult
	NotEntered error // why the report is not in the ledger; nil if it is
	Standing   poll.Standing

	Snapshots              []catalog.Snapshot
	Buckets                []string
	Logs                   []Log
	Kinds                  datakind.Report // what the files were chosen from; nil if the drill ended before that
	Files, Bytes           int64           // restored
	TotalFiles, TotalBytes int64           // of the snapshots and buckets

	Took     time.Duration
	Estimate time.Duration // for restoring all of the snapshots on a new machine; 0 unless it passed

	Failed   int64
	Failures []Failure // the first snapshot.MaxFailures
	Failing  []string  // operators that did not send a shard that they were asked for

	failed []drillbook.FileID
	worst  error
}

// Failure is a path that could not be restored; "/" is a whole snapshot, or the rest of it.
type Failure struct {
	Snapshot string // its ID
	Device   string
	Path     string
	Err      error
	Bucket   string // in place of Snapshot; AllBuckets if they cannot be opened
}

// Progress counts while a drill reads.
type Progress struct {
	snapshot.Counters
	Total atomic.Int64 // bytes that are to be read, as far as that is known
	Line  Line
}

// Line is the drill's way to the nodes.
type Line struct {
	*replica.Line
	fetcher *content.Fetcher
}

// Hanging names the operators whose nodes were asked for bytes and send nothing.
func (l Line) Hanging() []string { return l.fetcher.Hanging() }

// fail notes a path that could not be read.
func (o *Outcome) fail(snap catalog.Snapshot, path string, err error) {
	if o.Failed++; o.Kinds != nil {
		o.Kinds.Of(kindAt(snap, path)).Damaged = true
	}
	if len(o.Failures) < snapshot.MaxFailures {
		f := Failure{Device: snap.Device, Path: path, Err: err, Bucket: snap.Bucket}
		if snap.Bucket == "" {
			f.Snapshot = snap.ID()
		}
		o.Failures = append(o.Failures, f)
	}
	ofSource := func(err error) bool { return errors.As(err, new(*DatabaseError)) }
	if o.worst == nil || errors.Is(err, object.ErrLost) || ofSource(o.worst) && !ofSource(err) {
		o.worst = err
	}
}

// unread is the error of a drill that could not read something; nil if it could.
func (o *Outcome) unread() error {
	if o.Failed == 0 {
		return nil
	}
	return resultError{ledger.DrillData, fmt.Errorf("not all files can be restored: %w", o.worst)}
}

// resultError is an error with the result that the report gives for it.
type resultError struct {
	result ledger.DrillResult
	error
}

func (f resultError) Unwrap() error { return f.error }

func resultOf(err error) ledger.DrillResult {
	var f resultError
	switch {
	case err == nil:
		return ledger.DrillPassed
	case errors.As(err, &f):
		return f.result
	case errors.Is(err, poll.ErrNetwork), errors.Is(err, poll.ErrNoQuorum):
		return ledger.DrillNetwork
	}
	return ledger.DrillError
}
