package carrycmd

import (
	"fmt"
	"slices"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/vault/carry"
	"holdfast/vault/carry/compact"
	"holdfast/vault/carry/restic"
	"holdfast/vault/datakind"
)

// copyMessage is printed by copy for each snapshot that it copies.
type copyMessage struct {
	ID       string   `json:"id"`            // of the snapshot in the source
	NewID    string   `json:"new_id"`        // empty in a dry run
	Time     cli.Time `json:"time,omitzero"` // of the snapshot
	Hostname string   `json:"hostname"`
}

func (copyMessage) MessageType() string { return "copy" }

// copySummaryMessage is printed by copy at the end.
type copySummaryMessage struct {
	DryRun       bool  `json:"dry_run"`
	Copied       int   `json:"copied"`        // snapshots of this run
	CopiedBefore int   `json:"copied_before"` // snapshots that an earlier run has copied
	DeletedThere int   `json:"deleted_there"` // earlier copies that the destination has deleted
	Skipped      int   `json:"skipped"`       // snapshots that could not be copied
	BytesRead    int64 `json:"bytes_read"`    // from the source

	Kinds datakind.Report `json:"kinds"` // what the copy covers, and what it has left out
}

func (copySummaryMessage) MessageType() string { return "summary" }

// copyBucketMessage is printed by copy --buckets for each bucket that it copies.
type copyBucketMessage struct {
	Bucket  string `json:"bucket"`
	Written int64  `json:"written"` // versions and delete markers that were new or different
	Removed int64  `json:"removed"` // those that the source no longer has
	Lost    int64  `json:"lost"`    // versions whose content cannot be read
	Bytes   int64  `json:"bytes"`   // of content that was sent
}

func (copyBucketMessage) MessageType() string { return "copy_bucket" }

// importMessage is printed by import restic for each snapshot of the repository.
type importMessage struct {
	State      restic.State   `json:"state"`                 // what became of the snapshot
	ResticID   string         `json:"restic_id"`             // its ID in the repository
	SnapshotID string         `json:"snapshot_id,omitempty"` // in the vault
	Time       cli.Time       `json:"time,omitzero"`         // of the snapshot
	Hostname   string         `json:"hostname"`
	Paths      []string       `json:"paths"` // that it has backed up
	Tags       []string       `json:"tags"`
	Error      *importFailure `json:"error,omitempty"` // why it could not be imported
}

func (importMessage) MessageType() string { return "snapshot" }

type importFailure struct {
	Message string `json:"message"`
}

// importSummaryMessage is printed by import restic at the end.
type importSummaryMessage struct {
	DryRun      bool  `json:"dry_run"`
	Imported    int   `json:"imported"`     // snapshots of this run
	Present     int   `json:"present"`      // imported before
	Pending     int   `json:"pending"`      // that a dry run would import
	Failed      int   `json:"failed"`       // snapshots that could not be imported
	BytesRead   int64 `json:"bytes_read"`   // from the repository
	BytesPlaced int64 `json:"bytes_placed"` // given to the nodes, with redundancy
}

func (importSummaryMessage) MessageType() string { return "summary" }

// rewriteMessage is printed by rewrite for each snapshot that holds excluded files or their content.
type rewriteMessage struct {
	Action            carry.Action `json:"action"`                     // what is done with the snapshot
	ID                string       `json:"id"`                         // of the snapshot
	NewID             string       `json:"new_id"`                     // empty until it is replaced
	Time              cli.Time     `json:"time,omitzero"`              // of the snapshot
	Matches           int          `json:"matches"`                    // paths that the patterns match
	Files             int64        `json:"files"`                      // in those paths
	Bytes             int64        `json:"bytes"`                      // their size
	SharesSegment     bool         `json:"shares_segment"`             // with an excluded file
	Paths             []string     `json:"paths"`                      // the first matches
	PathsBase64       []string     `json:"paths_b64,omitempty"`        // if one of them is not UTF-8
	SameContent       []string     `json:"same_content"`               // paths under which the content stays
	SameContentBase64 []string     `json:"same_content_b64,omitempty"` // if one of them is not UTF-8
	Request           string       `json:"request,omitempty"`          // that asks for its deletion
	Reason            string       `json:"reason,omitempty"`           // why it is not deleted
	Error             string       `json:"error,omitempty"`            // why it could not be read
}

func (rewriteMessage) MessageType() string { return "rewrite" }

func rewriteMessageOf(f *carry.Finding) rewriteMessage {
	m := rewriteMessage{
		Action: f.Action, ID: f.Snapshot.ID(), NewID: f.New, Time: cli.Time(f.Snapshot.When()),
		Matches: f.Matches, Files: f.Files, Bytes: f.Bytes, SharesSegment: f.Shares,
	}
	m.Paths, m.PathsBase64 = pathsOf(f.Paths)
	m.SameContent, m.SameContentBase64 = pathsOf(f.Copies)
	if f.Request.Defined() {
		m.Request = f.Request.Hex()
	}
	if f.Spared != nil {
		m.Reason = f.Spared.Error()
	}
	if f.Err != nil {
		m.Error = prose.OneLine(f.Err.Error())
	}
	return m
}

func pathsOf(paths []string) (texts, coded []string) {
	var raw [][]byte
	for _, p := range paths {
		raw = append(raw, []byte(p))
	}
	return cli.PathsOf(raw)
}

// rewriteSummaryMessage is printed by rewrite at the end.
type rewriteSummaryMessage struct {
	DryRun       bool `json:"dry_run"`
	Snapshots    int  `json:"snapshots"`     // that are replaced or dropped
	ContentStays bool `json:"content_stays"` // in another path or snapshot
	*waits
}

func (rewriteSummaryMessage) MessageType() string { return "summary" }

// waits is how long it takes until replaced snapshots are erased. It is left out if none are replaced.
type waits struct {
	RetainedUntil cli.Time `json:"retained_until,omitzero"` // when the retention of the old snapshots ends
	Cooling       float64  `json:"cooling_off_seconds"`     // for which the request waits
	Trash         float64  `json:"trash_seconds"`           // for which the snapshots then stay in the trash
}

func waitsOf(retained time.Time, cooling, trash time.Duration) *waits {
	return &waits{RetainedUntil: cli.Time(retained), Cooling: cooling.Seconds(), Trash: trash.Seconds()}
}

// waitsText names the first day with all waits counted. Retention and cooling-off run side by side.
func waitsText(now, retained time.Time, cooling, trash time.Duration) string {
	deleted := slices.MaxFunc([]time.Time{retained, now.Add(cooling)}, time.Time.Compare)
	return fmt.Sprintf("not before %s: after retention (until %s), approval and cooling-off (%s), and then the trash (%s)",
		deleted.Add(trash).Local().Format(time.DateOnly), typed.FormatTime(retained), prose.FormatSpan(cooling), prose.FormatSpan(trash))
}

// compactMessage is printed by compact for each snapshot that uses a segment to repack.
type compactMessage struct {
	Action  carry.Action `json:"action"`            // what is done with the snapshot
	ID      string       `json:"id"`                // of the snapshot
	NewID   string       `json:"new_id,omitempty"`  // of its replacement
	Time    cli.Time     `json:"time,omitzero"`     // of the snapshot
	Device  string       `json:"device"`            // the name of the device that made it
	Request string       `json:"request,omitempty"` // that asks for its deletion
	Reason  string       `json:"reason,omitempty"`  // why it is not replaced
}

func (compactMessage) MessageType() string { return "compact" }

// gain is what repacking costs and brings.
type gain struct {
	Segments     int   `json:"segments"`       // to repack
	Snapshots    int   `json:"snapshots"`      // that get new IDs
	SegmentBytes int64 `json:"segment_bytes"`  // the size of those segments
	BytesToRead  int64 `json:"bytes_to_read"`  // from the nodes
	BytesToSend  int64 `json:"bytes_to_send"`  // with redundancy
	BytesToErase int64 `json:"bytes_to_erase"` // on the nodes, once the old snapshots are deleted
	BytesFreed   int64 `json:"bytes_freed"`    // on the nodes
}

func gainOf(g compact.Gain) gain {
	return gain{
		Segments: g.Segments, Snapshots: g.Snapshots, SegmentBytes: g.Size,
		BytesToRead: g.Read, BytesToSend: g.Send, BytesToErase: g.Release, BytesFreed: g.Freed(),
	}
}

// compactDeviceMessage is printed by compact for each other device that could free space.
type compactDeviceMessage struct {
	Device  string `json:"device"`  // its name
	Revoked bool   `json:"revoked"` // the device is revoked
	gain
}

func (compactDeviceMessage) MessageType() string { return "compact_device" }

// compactSummaryMessage is printed by compact after the list of snapshots.
type compactSummaryMessage struct {
	DryRun bool `json:"dry_run"`
	gain
	BytesFreedLater int64 `json:"bytes_freed_later,omitempty"` // by further runs; the nodes have no room for that part now
	*waits
}

func (compactSummaryMessage) MessageType() string { return "summary" }

// compactPendingMessage is printed by compact if deleted snapshots still take up space.
type compactPendingMessage struct {
	Bytes      int64     `json:"bytes"`                // that are not released yet
	TrashUntil *cli.Time `json:"trash_until,omitzero"` // until when snapshots in the trash keep old segments
}

func (compactPendingMessage) MessageType() string { return "compact_pending" }
