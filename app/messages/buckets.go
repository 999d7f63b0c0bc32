package messages

// Rewind is printed by bucket rewind when it is done, or at the end of a dry run.
type Rewind struct {
	Bucket   string `json:"bucket"`
	Prefix   string `json:"prefix,omitempty"` // if only the keys below it are rewound
	To       Time   `json:"to,omitzero"`      // the time to which the bucket returns
	Existed  bool   `json:"existed"`          // at that time; if not, the bucket is removed, or the prefix is emptied
	Remade   bool   `json:"remade,omitempty"` // with a prefix: the bucket was deleted and made again since
	Back     Count  `json:"back"`             // objects that come back
	Changed  Count  `json:"changed"`          // objects that get their earlier content or metadata
	Gone     Count  `json:"gone"`             // objects that did not exist then
	Others   int64  `json:"others"`           // old versions, delete markers, parts, uploads and settings that change
	Locked   int64  `json:"locked"`           // locked versions that go, or get a weaker lock
	Access   bool   `json:"access"`           // the bucket's policy, public access block or ACL changes
	Complete bool   `json:"complete"`         // no write before that time can be missing
	Undo     *Time  `json:"undo_to,omitzero"` // the value of --to that undoes it
	DryRun   bool   `json:"dry_run"`

	Closed  *ClosedAccess `json:"left_closed,omitzero"` // what stays less open than it was then
	Exposed int64         `json:"exposed,omitzero"`     // versions that come back under settings which are more open than those of then

	Prefixes  int   `json:"prefixes,omitempty"`  // in the list
	Since     *Time `json:"since,omitzero"`      // in place of to
	Until     *Time `json:"until,omitzero"`      // with --since: later changes are left alone
	Conflicts int64 `json:"conflicts"`           // each has had a line of its own
	UndoSince *Time `json:"undo_since,omitzero"` // after --since or --missing: with undo_until and --key :rewind, it undoes this
	UndoUntil *Time `json:"undo_until,omitzero"` // the end of the span that undo_since begins

	IdleKeys       []string `json:"unmatched_keys,omitempty"`  // values of --key that match no change
	FurtherKeys    []string `json:"further_keys,omitempty"`    // values of --key for what else that key's holder could have done
	FurtherBuckets []string `json:"further_buckets,omitempty"` // where that key has made changes that this rewind does not look at

	HeldStates []RewindHold `json:"held_states,omitempty"` // that have versions which the rewind removes
}

// RewindHold is a monthly or yearly state of all buckets.
type RewindHold struct {
	ID    string `json:"id"`             // for bucket forget --state
	Time  Time   `json:"time,omitzero"`  // of the state
	Until Time   `json:"until,omitzero"` // the end of its hold
}

// MessageType implements Message.
func (Rewind) MessageType() string { return "bucket_rewind" }

type Count struct {
	Objects int64 `json:"objects"` // how many there are
	Bytes   int64 `json:"bytes"`   // their size
}

// ClosedAccess is what a rewind does not open again.
type ClosedAccess struct {
	Policy  bool   `json:"policy"`              // the bucket's policy stays less open
	Block   bool   `json:"public_access_block"` // its public access block stays stricter
	ACL     bool   `json:"bucket_acl"`          // or the bucket's owner
	Objects int64  `json:"objects"`             // versions and unfinished uploads with a narrower ACL
	Reopen  string `json:"reopen,omitempty"`    // the command that opens it, unless the rewind is still to come

	Opens []string `json:"opens"` // what that command would do, also to what the owner has closed
}

// RewindKey is printed by bucket rewind for each conflict, and with --list for each object or setting that changes.
type RewindKey struct {
	Bucket   string `json:"bucket"`
	Key      string `json:"key"`                       // of the object
	Setting  bool   `json:"setting,omitempty"`         // key is the name of a setting
	Action   string `json:"action"`                    // back, changed, gone, other or none
	Conflict string `json:"conflict,omitempty"`        // changed_again, changed_between or irreversible
	Time     *Time  `json:"time,omitzero"`             // with --since: of the conflicting change, or else of the last one that is undone
	KeyID    string `json:"access_key_id,omitempty"`   // of that change
	KeyName  string `json:"access_key_name,omitempty"` // unless the key is a derived one
}

// MessageType implements Message.
func (RewindKey) MessageType() string { return "bucket_rewind_key" }
