package messages

// Status is printed by commands that move data, four times a second unless --quiet is given.
type Status struct {
	Stage            string   `json:"stage"` // what bytes_done counts: read, place or fetch
	SecondsElapsed   int64    `json:"seconds_elapsed"`
	SecondsRemaining *int64   `json:"seconds_remaining,omitempty"` // an estimate
	BytesDone        int64    `json:"bytes_done"`                  // so far, in this stage
	TotalBytes       int64    `json:"total_bytes"`                 // 0 while it is not known
	PercentDone      *float64 `json:"percent_done,omitempty"`      // from 0 to 1
	BytesPlaced      *int64   `json:"bytes_placed,omitempty"`      // of shards that nodes have acknowledged
	Waiting          string   `json:"waiting,omitempty"`           // why nothing moves
	Hanging          []string `json:"hanging,omitempty"`           // operators that have stopped answering
}

// MessageType implements cli.Message.
func (Status) MessageType() string { return "status" }

// RestoreStatus is printed by restore and recover while they write files.
type RestoreStatus struct {
	Status
	FilesRestored int64 `json:"files_restored"` // so far
	TotalFiles    int64 `json:"total_files"`    // to restore
	BytesRestored int64 `json:"bytes_restored"` // so far
	FilesSkipped  int64 `json:"files_skipped"`  // that were there already
	BytesSkipped  int64 `json:"bytes_skipped"`  // of those files
}

// MessageType implements cli.Message.
func (RestoreStatus) MessageType() string { return "status" }
