package inspectcmd

import (
	"holdfast/bucket/changes"
	"holdfast/cmd/holdfast/cli"
)

// bucketChangeMessage is printed by history --bucket for each change, and by diff --bucket for each key that differs.
type bucketChangeMessage struct {
	Bucket  string    `json:"bucket"`
	Key     string    `json:"key"`                       // of the object, or the name of the setting
	Change  string    `json:"change"`                    // added, replaced, deleted, metadata, versions or setting
	Bytes   int64     `json:"bytes"`                     // of the object afterwards, or of the deleted one
	Time    *cli.Time `json:"time,omitzero"`             // in a diff: of the last change, if that is still kept
	KeyID   string    `json:"access_key_id,omitempty"`   // as the gateway has recorded it; or :lifecycle or :rewind
	KeyName string    `json:"access_key_name,omitempty"` // unless the key is a derived one
}

func (bucketChangeMessage) MessageType() string { return "bucket_change" }

// changeCounts sums changes in a bucket.
type changeCounts struct {
	Added     int64     `json:"added"`               // objects that are new
	Replaced  int64     `json:"replaced"`            // objects that were overwritten
	Deleted   int64     `json:"deleted"`             // objects that were removed
	Others    int64     `json:"others"`              // changes of metadata, older versions and settings
	First     *cli.Time `json:"first,omitzero"`      // the time of the first change
	Last      *cli.Time `json:"last,omitzero"`       // the time of the last change
	FirstLoss *cli.Time `json:"first_loss,omitzero"` // the first replacement or deletion
}

func countsOf(s changes.Sum) changeCounts {
	return changeCounts{s.Added, s.Replaced, s.Deleted, s.Others, cli.TimeIfSet(s.First), cli.TimeIfSet(s.Last), cli.TimeIfSet(s.FirstLoss)}
}

// bucketChangeSumMessage is printed by diff and history with --bucket and --by, for each group.
type bucketChangeSumMessage struct {
	Bucket  string    `json:"bucket"`
	Prefix  string    `json:"prefix"`                    // with --by prefix; it leaves out longer prefixes that have their own lines
	KeyID   string    `json:"access_key_id,omitempty"`   // with --by key
	KeyName string    `json:"access_key_name,omitempty"` // unless the key is a derived one
	Period  *cli.Time `json:"period,omitzero"`           // the beginning of the minute, hour or day
	changeCounts
}

func (bucketChangeSumMessage) MessageType() string { return "bucket_change_sum" }

// bucketChangesMessage is printed by diff and history with --bucket at their end.
type bucketChangesMessage struct {
	Bucket string   `json:"bucket"`
	Prefix string   `json:"prefix,omitempty"` // only the keys below it were compared
	Since  cli.Time `json:"since,omitzero"`   // later than was asked for, if earlier changes are no longer kept
	Until  cli.Time `json:"until,omitzero"`   // the end of the span
	changeCounts
	Complete bool `json:"complete"` // no change between these times can be missing
}

func (bucketChangesMessage) MessageType() string { return "bucket_changes" }
