package restoring

import (
	"errors"

	"holdfast/cmd/holdfast/cli"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
)

// summaryMessage is printed by restore and recover after each snapshot or bucket.
type summaryMessage struct {
	SnapshotID string   `json:"snapshot_id"` // empty for a bucket
	Bucket     string   `json:"bucket,omitempty"`
	Stale      bool     `json:"stale,omitempty"` // the bucket may have objects that could not be found
	Device     string   `json:"device"`          // the name of the device that made the snapshot
	Lane       string   `json:"lane"`            // that device's key
	Hostname   string   `json:"hostname"`
	Time       cli.Time `json:"time,omitzero"`         // of the snapshot
	ReplacedBy string   `json:"replaced_by,omitempty"` // in a restore of all hosts: the device that claims to have taken this one's place

	FilesRestored int64 `json:"files_restored"` // with --compat restic, folders and links too
	DirsRestored  int64 `json:"dirs_restored"`  // folders
	FilesSkipped  int64 `json:"files_skipped"`  // were there already
	FilesKept     int64 `json:"files_kept"`     // of files_skipped, those that differ from the snapshot's
	FilesClosed   int64 `json:"files_closed"`   // existing files and folders that did not get the snapshot's wider permissions
	FilesFailed   int64 `json:"files_failed"`   // that could not be restored
	FilesRenamed  int64 `json:"files_renamed"`  // the target does not allow their names
	FilesNewer    int64 `json:"files_newer"`    // were newer in the target than in the snapshot
	FilesDeleted  int64 `json:"files_deleted"`  // that were removed from the target
	TotalFiles    int64 `json:"total_files"`    // that were asked for
	BytesRestored int64 `json:"bytes_restored"` // the size of the restored files
	BytesSkipped  int64 `json:"bytes_skipped"`  // the size of the skipped files
	TotalBytes    int64 `json:"total_bytes"`    // the size of all that was asked for
	BytesReused   int64 `json:"bytes_reused"`   // of bytes_restored, what was taken from the files that were replaced
	BytesFetched  int64 `json:"bytes_fetched"`  // read from the nodes or the copy, compressed and encrypted

	SecondsElapsed float64 `json:"seconds_elapsed"` // whole seconds with --compat restic
	DryRun         bool    `json:"dry_run"`
	Decoded        int64   `json:"decoded"`   // segments that were rebuilt from parity shards
	Freshness      string  `json:"freshness"` // how sure it is that no newer snapshot exists
}

func (summaryMessage) MessageType() string { return "summary" }

// firstMessage is printed by restore and recover after the files of each --first pattern, except in a dry run.
type firstMessage struct {
	Pattern        string  `json:"pattern"`      // the value of --first
	Ready          bool    `json:"ready"`        // a program can be started on the files
	Files          int64   `json:"files"`        // that it matches
	Bytes          int64   `json:"bytes"`        // their size
	FilesFailed    int64   `json:"files_failed"` // that could not be restored
	SecondsElapsed float64 `json:"seconds_elapsed"`
}

func (firstMessage) MessageType() string { return "first" }

// wouldDeleteMessage is printed by restore --delete --dry-run for each item that would be removed.
type wouldDeleteMessage struct {
	Action string `json:"action"` // deleted
	Item   string `json:"item"`   // its path in the target
	cli.Path
	Size int64 `json:"size"` // in bytes
}

func (wouldDeleteMessage) MessageType() string { return "verbose_status" }

// failureMessage is printed by restore and recover on standard error for each item that was not restored.
type failureMessage struct {
	Error  failureCause `json:"error"`  // why it was not restored
	During string       `json:"during"` // restore
	Item   string       `json:"item"`   // its path
	cli.Path
	*damage
}

func (failureMessage) MessageType() string { return "error" }

type failureCause struct {
	Message string `json:"message"`
}

// damage is what --partial adds about a file that lacks data.
type damage struct {
	Missing []gap `json:"missing"` // the ranges that could not be read
	Written bool  `json:"written"` // the file is in the target, with zeros in these ranges
}

type gap struct {
	Length int64 `json:"length"` // in bytes
	Lost   bool  `json:"lost"`   // false if it is only out of reach
	Offset int64 `json:"offset"` // in bytes, from the start of the file
}

// damageOf returns nil if err names no byte ranges.
func damageOf(err error) *damage {
	var found *restorer.Damage
	if !errors.As(err, &found) {
		return nil
	}
	d := &damage{Missing: make([]gap, len(found.Gaps)), Written: found.Unwritten == nil}
	for i, g := range found.Gaps {
		d.Missing[i] = gap{Offset: g.Offset, Length: g.Length, Lost: g.Lost}
	}
	return d
}

// reportMessage is printed by restore and recover when they have written a report.
type reportMessage struct {
	cli.Path
	States map[fileState]int64 `json:"states"` // the number of items in each state
}

func (reportMessage) MessageType() string { return "report" }

// reportSnapshotsMessage is written by recover and restore --all-hosts at the start of a report.
type reportSnapshotsMessage struct {
	SnapshotIDs []string `json:"snapshot_ids"` // all that were restored into the folder, now or before
	Folder      string   `json:"folder"`       // in the target
}

func (reportSnapshotsMessage) MessageType() string { return "snapshots" }

// reportFileMessage is written by restore and recover into a report, for each file and for each folder that fails.
type reportFileMessage struct {
	cli.Path
	Size       *int64        `json:"size,omitempty"` // in bytes
	State      fileState     `json:"state"`          // restored, unchanged, kept, deleted, outdated, lost, out_of_reach or failed
	Type       snapshot.Type `json:"type"`           // of the item
	SnapshotID string        `json:"snapshot_id"`
	Target     string        `json:"target"`          // the folder into which the snapshot was restored
	Error      *string       `json:"error,omitempty"` // why it was not restored
	*damage
}

func (reportFileMessage) MessageType() string { return "file" }

// reportRenamedMessage is written by restore and recover into a report, for each item that did not get its own name.
type reportRenamedMessage struct {
	cli.Path
	Name       string `json:"name"` // in the target
	SnapshotID string `json:"snapshot_id"`
	Target     string `json:"target"` // the folder into which the snapshot was restored
}

func (reportRenamedMessage) MessageType() string { return "renamed" }

// reportUnreadMessage is written by restore and recover into a report, for each wanted item that the backup could not read.
type reportUnreadMessage struct {
	cli.Path
	Error      string `json:"error"` // why the backup could not read it
	SnapshotID string `json:"snapshot_id"`
	Target     string `json:"target"` // the folder into which the snapshot was restored
}

func (reportUnreadMessage) MessageType() string { return "unread" }

// reportEndMessage is written by restore and recover as the last line of a report. One without it was cut short.
type reportEndMessage struct {
	ExitCode int                 `json:"exit_code"` // of the command
	States   map[fileState]int64 `json:"states"`    // the number of items in each state
	Checksum string              `json:"checksum"`  // the SHA-256 of all earlier lines, in hex
}

func (reportEndMessage) MessageType() string { return "summary" }
