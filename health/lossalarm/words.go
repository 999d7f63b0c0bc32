package lossalarm

import (
	"fmt"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/snapshot/loss"
)

// The kinds of concern.
const (
	SuddenLoss      concern.Kind = "sudden_loss" // in a source of backups
	ForeignSnapshot concern.Kind = "foreign_snapshot"
	BucketLoss      concern.Kind = "bucket_loss"  // also of pins
	TrusteeLoss     concern.Kind = "trustee_loss" // a read-only gateway on this machine has found it
	LocksDropped    concern.Kind = "locks_dropped"
	DropAccepted    concern.Kind = "drop_accepted" // a note that follows LocksDropped
	FolderGone      concern.Kind = "folder_gone"   // news of a source
	PrefixGone      concern.Kind = "prefix_gone"   // news of a bucket
	LogSilent       concern.Kind = "log_silent"    // a database's log has got no record for five minutes
)

func plural(n int64, noun string) string { return prose.Plural(int(n), noun) }

// happened says what has become of a place that holds items of some kind.
func happened(place, noun string, c loss.Change) string {
	before := fmt.Sprintf("%s (%s)", plural(c.Before.Items, noun), prose.FormatSize(c.Before.Bytes))
	switch {
	case c.Kind() == loss.Emptied:
		return fmt.Sprintf("%s was emptied of %s", place, before)
	case c.Kind() == loss.Shrunk:
		return fmt.Sprintf("%s shrank from %s to %s", place, prose.FormatSize(c.Before.Bytes), prose.FormatSize(c.After.Bytes))
	}
	gone := fmt.Sprint(c.Gone)
	if c.Before.Items > loss.SampleSize {
		gone = "about " + gone
	}
	text := fmt.Sprintf("%s had %s of its %s deleted or replaced", place, gone, before)
	if c.GoneBytes > 0 && c.GoneBytes < c.Before.Bytes {
		text += ", which took " + prose.FormatSize(c.GoneBytes)
	}
	return text
}

// keeping says whether a state is kept, and what that costs.
func keeping(state string, kept bool, bytes int64) string {
	if !kept {
		return state + " expires as usual, since other states are kept"
	}
	return fmt.Sprintf("%s is kept until you decide, which takes about %s plus redundancy", state, prose.FormatSize(bytes))
}
