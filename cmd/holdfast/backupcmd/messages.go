package backupcmd

import (
	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault/backuprun"
)

// totals are the fields that the summaries of a backup and of its dry run share.
type totals struct {
	DryRun   bool     `json:"dry_run"`
	Files    int64    `json:"total_files_processed"` // files in the sources, changed or not
	Bytes    int64    `json:"total_bytes_processed"` // their size
	Start    cli.Time `json:"backup_start,omitzero"` // when the backup began
	End      cli.Time `json:"backup_end,omitzero"`   // when it ended
	Duration float64  `json:"total_duration"`        // in seconds
	*snaps.Changes

	Ignored             int64    `json:"ignored,omitempty"`                    // files and folders that ignore files have left out
	Unmatched           []string `json:"unmatched,omitempty"`                  // patterns that matched nothing
	Mounts              []string `json:"mounts_left_out,omitempty"`            // by --one-file-system
	MountsBase64        []string `json:"mounts_left_out_b64,omitempty"`        // the same in base64, if one is not UTF-8
	SystemMounts        []string `json:"system_mounts_left_out,omitempty"`     // such as /proc
	SystemMountsBase64  []string `json:"system_mounts_left_out_b64,omitempty"` // the same in base64, if one is not UTF-8
	LiveMounts          []string `json:"mounts_read_live,omitempty"`           // with --read-from
	LiveMountsBase64    []string `json:"mounts_read_live_b64,omitempty"`       // the same in base64, if one is not UTF-8
	UnshownMounts       []string `json:"mounts_not_in_snapshot,omitempty"`     // with --read-from; they are not backed up
	UnshownMountsBase64 []string `json:"mounts_not_in_snapshot_b64,omitempty"` // the same in base64, if one is not UTF-8
	Mixed               []string `json:"mixed_folders,omitempty"`              // they changed during the backup, and may mix earlier and later files
	MixedBase64         []string `json:"mixed_folders_b64,omitempty"`          // the same in base64, if one is not UTF-8
	Keys                []string `json:"keys_left_out,omitempty"`              // this machine's key folders, and the vault's kit
	KeysBase64          []string `json:"keys_left_out_b64,omitempty"`          // the same in base64, if one is not UTF-8
}

func totalsOf(s snapshot.Stats, n archiver.Notes, changes *snapshot.Changes) totals {
	t := totals{Files: s.Files, Bytes: s.Bytes, Changes: snaps.ChangesOf(changes), Unmatched: n.Unmatched, Ignored: n.Ignored}
	t.Mounts, t.MountsBase64 = cli.PathsOf(n.Mounts)
	t.SystemMounts, t.SystemMountsBase64 = cli.PathsOf(n.Kernel)
	t.LiveMounts, t.LiveMountsBase64 = cli.PathsOf(n.ReadLive)
	t.UnshownMounts, t.UnshownMountsBase64 = cli.PathsOf(n.Unshown)
	t.Mixed, t.MixedBase64 = cli.PathsOf(n.Mixed)
	var keys [][]byte
	for _, path := range n.Keys {
		keys = append(keys, []byte(path))
	}
	t.Keys, t.KeysBase64 = cli.PathsOf(keys)
	return t
}

// backupSummaryMessage is printed by backup when its snapshot is acknowledged.
type backupSummaryMessage struct {
	SnapshotID string `json:"snapshot_id"`
	totals
	Dirs            int64 `json:"total_dirs_processed"` // folders in the sources
	FilesChanged    int64 `json:"files_changed"`        // while they were read; with --compat restic, since the previous snapshot
	FilesUnmodified int64 `json:"files_unmodified"`     // and not read again
	FilesVanished   int64 `json:"files_vanished"`       // before they were read
	Unread          int64 `json:"unread"`               // items that could not be read

	Vanished       []string `json:"vanished,omitempty"`     // the first paths of files_vanished
	VanishedBase64 []string `json:"vanished_b64,omitempty"` // the same in base64, if one is not UTF-8

	BytesRead       int64 `json:"bytes_read"`            // from the sources
	DataAdded       int64 `json:"data_added"`            // bytes that were not stored before
	DataAddedPacked int64 `json:"data_added_packed"`     // the same after compression
	BytesPlaced     int64 `json:"bytes_placed"`          // given to the nodes, with redundancy
	BytesBuilt      int64 `json:"bytes_built,omitempty"` // of these, built by nodes instead of sent
	DataBlobs       int64 `json:"data_blobs"`            // new chunks of files
	TreeBlobs       int64 `json:"tree_blobs"`            // new chunks of folders
	Segments        int   `json:"segments"`              // that were written

	Outcome       backuprun.Outcome    `json:"outcome"`                      // how well the snapshot is stored
	Complete      bool                 `json:"complete"`                     // all shards are placed, and all members have the certificate
	Durability    backuprun.Durability `json:"durability"`                   // how the segments are spread
	SafeShards    int                  `json:"safe_shards"`                  // of each segment, for a safe margin
	Members       int                  `json:"members"`                      // of the vault
	MembersAcked  int                  `json:"members_acked"`                // members that have acknowledged the snapshot
	Law           []string             `json:"law"`                          // holders with more shards than may be lost together
	Emptied       []string             `json:"emptied"`                      // paths that held files before and hold none now
	EmptiedBase64 []string             `json:"emptied_b64,omitempty"`        // the same in base64, if one is not UTF-8
	Torn          []string             `json:"torn_databases,omitempty"`     // they may be torn, and are neither dumped nor declined
	TornBase64    []string             `json:"torn_databases_b64,omitempty"` // the same in base64, if one is not UTF-8
}

// MessageType implements cli.Message.
func (backupSummaryMessage) MessageType() string { return "summary" }

// dryRunSummaryMessage is printed by backup --dry-run at its end.
type dryRunSummaryMessage struct {
	totals
	Emptied       []string `json:"emptied,omitempty"`     // paths that held files before and hold none now
	EmptiedBase64 []string `json:"emptied_b64,omitempty"` // the same in base64, if one is not UTF-8
}

// MessageType implements cli.Message.
func (dryRunSummaryMessage) MessageType() string { return "summary" }

// backupStatusMessage is printed by backup while it runs.
type backupStatusMessage struct {
	messages.Status
	FilesDone    int64    `json:"files_done"`    // so far
	TotalFiles   int64    `json:"total_files"`   // 0 while it is not known
	ErrorCount   int64    `json:"error_count"`   // items that could not be read so far
	CurrentFiles []string `json:"current_files"` // the paths that are being read
}

// MessageType implements cli.Message.
func (backupStatusMessage) MessageType() string { return "status" }

// checkpointMessage is printed by backup for each checkpoint that it saves.
type checkpointMessage struct {
	SnapshotID string `json:"snapshot_id"`
	Files      int64  `json:"files"`      // in the checkpoint
	Bytes      int64  `json:"bytes"`      // their size
	DataAdded  int64  `json:"data_added"` // bytes that were not stored before
}

// MessageType implements cli.Message.
func (checkpointMessage) MessageType() string { return "checkpoint" }

// continueMessage is printed by backup if it continues from the checkpoint of an earlier run.
type continueMessage struct {
	SnapshotID string `json:"snapshot_id"`
	Files      int64  `json:"files"` // in the checkpoint
}

// MessageType implements cli.Message.
func (continueMessage) MessageType() string { return "continue" }

// scanFinishedMessage is printed by backup -vv --compat restic when it has measured its sources.
type scanFinishedMessage struct {
	Action     string  `json:"action"`      // scan_finished
	Item       string  `json:"item"`        // empty
	Duration   float64 `json:"duration"`    // in seconds
	DataSize   int64   `json:"data_size"`   // the bytes in the sources
	TotalFiles int64   `json:"total_files"` // in the sources
}

// MessageType implements cli.Message.
func (scanFinishedMessage) MessageType() string { return "verbose_status" }

// excludedMessage is printed by backup -vv, and by backup --dry-run -v, for each item that a rule leaves out.
type excludedMessage struct {
	Item string `json:"item"` // its path
	cli.Path
	Reason string `json:"reason"` // the rule, for a person
}

// MessageType implements cli.Message.
func (excludedMessage) MessageType() string { return "excluded_item" }
