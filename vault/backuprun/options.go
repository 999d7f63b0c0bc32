package backuprun

import (
	"io"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
)

// Backup says what to back up and how to call it.
type Backup struct {
	Paths []string // for files and folders

	Name   string    // for a stream: the file that it becomes
	Stream io.Reader // nil for paths

	Objects []archiver.NamedStream // `put` of several files: each is an object of its own

	Carry *Carry // for a tree that comes from another snapshot

	Host        string // os.Hostname if empty
	Tags        []string
	Object      bool // `put`: Stream is an object, named by the CID of its plaintext
	Program     string
	Force       bool        // read all files, also those that seem unchanged since the last snapshot
	SmallChunks SmallChunks // for the changes in databases
	// CountChanges records Snapshot.Changes, if files are compared with the previous snapshot or there is none.
	CountChanges bool
	// AllowEmpty takes a stream without a byte, which is an ErrEmptyStream otherwise, and
	// paths that hold no files any more, which are listed in Snapshot.Emptied otherwise.
	AllowEmpty bool
	Settings   snapshot.Settings // of this machine; the snapshot carries them unless a recent one has the same
	Archive    archiver.Options
	Count      *object.Counters // for progress bars; may be nil

	// A checkpoint is made when so much time has passed or so much was stored since
	// the last one, whichever comes first; 0 is 5 minutes, and 4 GiB.
	CheckpointEvery time.Duration
	CheckpointBytes int64
	// KeepBytes is what a last checkpoint is made for when the context ends; 0 is 64 MiB.
	KeepBytes int64

	Checkpoint func(catalog.Snapshot) // told of each checkpoint, by another goroutine; may be nil
	Continues  func(catalog.Snapshot) // told of the checkpoint of an earlier run that this one goes on from; may be nil
	// Expects, if set, is told before the sources are read what their last complete backup has counted, as an estimate for
	// progress bars. That is zero if there is none, or if it had other rules.
	Expects func(snapshot.Stats)

	retag  []snapshot.Retag // makes it a tag record
	dryRun bool             // it leaves no notes
	source [16]byte         // of the run's entries, if it stores objects
}

// Defaults of Backup, and how long the work may go on when the context has ended.
const (
	checkpointEvery = 5 * time.Minute
	checkpointBytes = 4 << 30
	keepBytes       = 64 << 20
	keepLimit       = 20 * time.Second
)

func (b Backup) withDefaults() Backup {
	if b.CheckpointEvery <= 0 {
		b.CheckpointEvery = checkpointEvery
	}
	if b.CheckpointBytes <= 0 {
		b.CheckpointBytes = checkpointBytes
	}
	if b.KeepBytes <= 0 {
		b.KeepBytes = keepBytes
	}
	if b.Checkpoint == nil {
		b.Checkpoint = func(catalog.Snapshot) {}
	}
	if b.Continues == nil {
		b.Continues = func(catalog.Snapshot) {}
	}
	return b
}
