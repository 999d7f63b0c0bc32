package recovercmd

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/recovery/offline"
	"holdfast/snapshot"
)

// disksMessage is printed by recover --offline and recover missing when they have searched the disks.
type disksMessage struct {
	Vault      string `json:"vault"`
	Volumes    int    `json:"volumes"`               // that were found
	Ledgers    int    `json:"ledgers"`               // volumes with ledger files of this vault
	Members    int    `json:"members"`               // of the newest charter; 0 if no charter is intact
	ShardFiles int    `json:"shard_files"`           // of this vault, on those volumes
	Segments   int    `json:"segments"`              // that the shards belong to
	Snapshots  int    `json:"snapshots"`             // that were found
	HasBuckets bool   `json:"has_buckets,omitempty"` // the vault has buckets

	EntriesDamaged      int `json:"entries_damaged"`      // no volume has a readable file of them
	EntriesAbsent       int `json:"entries_absent"`       // are missing below a later one
	SegmentsUnexplained int `json:"segments_unexplained"` // have too few shards, and no entry names them
	SegmentsUnclaimed   int `json:"segments_unclaimed"`   // hold data that no snapshot here owns
	SnapshotsForeign    int `json:"snapshots_foreign"`    // no known device has signed them
}

func (disksMessage) MessageType() string { return "disks" }

// copiedMessage is printed by recover --offline and recover missing after the copying of --copy-to.
type copiedMessage struct {
	Files        int64 `json:"files"`         // that this run has copied
	Bytes        int64 `json:"bytes"`         // their size
	FilesSkipped int64 `json:"files_skipped"` // an earlier run has copied them
	FilesDamaged int64 `json:"files_damaged"` // could not be read whole
}

func (copiedMessage) MessageType() string { return "copied" }

// diskSnapshotMessage is printed by recover --offline --list for each snapshot on the disks.
type diskSnapshotMessage struct {
	snaps.Message
	Proof     string `json:"proof"`     // how much the disks prove about it
	Released  bool   `json:"released"`  // it was deleted, but its shards may still be there
	Abandoned bool   `json:"abandoned"` // its backup had failed, and the device went on without it
	Revoked   bool   `json:"revoked"`   // its device is revoked

	Branch   string    `json:"branch,omitzero"`   // the ID of its branch, unless that is the one that was taken
	Uploaded *cli.Time `json:"uploaded,omitzero"` // with --offsite: when the copy received it
}

// diskBucketMessage is printed by recover --offline --list for each bucket on the disks.
type diskBucketMessage struct {
	Name     string   `json:"name"`          // of the bucket
	Objects  int64    `json:"objects"`       // the current ones
	Bytes    int64    `json:"bytes"`         // their size
	Device   string   `json:"device"`        // that wrote the buckets
	Time     cli.Time `json:"time,omitzero"` // of the last change that was read, in any bucket
	Complete bool     `json:"complete"`      // the disks show that no acknowledged write is missing from the list
}

func (diskBucketMessage) MessageType() string { return "bucket" }

// missingMessage is printed by recover missing for each file, folder or object that the disks lack data of.
type missingMessage struct {
	cli.Path
	SnapshotID   string        `json:"snapshot_id"`
	Type         snapshot.Type `json:"type"`          // of the item
	Size         int64         `json:"size"`          // in bytes
	BytesMissing int64         `json:"bytes_missing"` // of that size
}

func (missingMessage) MessageType() string { return "missing" }

// inspectedMessage is printed by recover missing after each snapshot or bucket.
type inspectedMessage struct {
	SnapshotID   string        `json:"snapshot_id"` // empty for a bucket
	Bucket       string        `json:"bucket,omitempty"`
	Hostname     string        `json:"hostname"`
	Proof        offline.Proof `json:"proof"`         // certified, signed or no-entry
	DataRead     bool          `json:"data_read"`     // --read-data was given
	TotalFiles   int64         `json:"total_files"`   // in the snapshot or bucket
	TotalBytes   int64         `json:"total_bytes"`   // their size
	FilesMissing int64         `json:"files_missing"` // that lack data
	DirsMissing  int64         `json:"dirs_missing"`  // folders that cannot be read
	BytesMissing int64         `json:"bytes_missing"` // that the files lack
}

func (inspectedMessage) MessageType() string { return "summary" }

// neededMessage is printed by recover --offline and recover missing if the disks lack data.
type neededMessage struct {
	Segments  int              `json:"segments"`  // that are short of shards
	Shards    int              `json:"shards"`    // the most that one of them lacks
	Operators []neededOperator `json:"operators"` // whose disks would help, the most helpful first
}

func (neededMessage) MessageType() string { return "needed" }

type neededOperator struct {
	Name     string `json:"name"`     // of the operator
	Operator string `json:"operator"` // its key
	Segments int    `json:"segments"` // of which it was given missing shards; 0 if that is unknown
	Given    bool   `json:"given"`    // one of its disks was read, but is too old or damaged
}

// earlierMessage is printed by recover --offline and recover missing for an incomplete snapshot, if an earlier one seems whole.
type earlierMessage struct {
	SnapshotID string   `json:"snapshot_id"`
	InsteadOf  string   `json:"instead_of"`    // the ID of the incomplete one
	Time       cli.Time `json:"time,omitzero"` // of the earlier snapshot
}

func (earlierMessage) MessageType() string { return "earlier" }
