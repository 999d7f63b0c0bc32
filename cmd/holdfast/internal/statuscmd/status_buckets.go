package statuscmd

import (
	"fmt"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/guardiancmd"
	"holdfast/cmd/holdfast/internal/prose"
	"holdfast/internal/vault/bucketview"
)

const hintGateway = "run holdfast serve s3 on the gateway's machine; if that is gone: holdfast serve s3 --take-over --phrase-file KIT"

// bucketSummary says who writes the buckets, and what is not committed; empty for a vault without any.
func bucketSummary(b *bucketview.State) string {
	if b == nil {
		return ""
	}
	if b.Deleted {
		return "all commits were deleted"
	}
	text := fmt.Sprintf("last commit %s ago by %s", guardiancmd.Age(b.Commit.Time, b.Asked), b.Writer)
	switch {
	case b.Blind:
		return text + "; this device may not check later writes"
	case b.Err != nil:
		return text
	case b.Running:
		text += ", which is running"
	default:
		text += ", which is not running"
	}
	return text + prose.Mark(b.Uncommitted > 0, "; "+prose.FormatSize(b.Uncommitted)+" written since")
}

// BucketAlarm words the alarm of the buckets, and the step that ends it. Both are empty if there is none.
func BucketAlarm(b *bucketview.State) (text, next string) {
	switch b.Alarm() {
	case bucketview.Unusable:
		return "the buckets cannot be read: their newest commit was deleted, or is damaged", "holdfast trash list shows whether it can be brought back"
	case bucketview.Unchecked:
		return "cannot check the buckets: " + prose.Cut(prose.OneLine(b.Err.Error()), 200), "try again when more operators answer"
	case bucketview.Thin:
		text, next = "the newest writes to the buckets are not on enough operators that answer", hintGateway
		if b.Running || !b.Restartable {
			next = "bring back the nodes that are away; if one is gone for good, and a quorum of members is left: holdfast serve s3 --without OPERATOR"
		}
	case bucketview.Old:
		text = fmt.Sprintf("%s written to the buckets has waited for a commit for more than a day, and is neither audited nor repaired", prose.FormatSize(b.Uncommitted))
		if next = hintGateway; b.Running {
			next = "see why the gateway on " + b.Writer + " cannot commit: its log gives the reason"
		}
	}
	return text, next
}

func printBucketAlarm(a *cli.App, b *bucketview.State) {
	if text, next := BucketAlarm(b); text != "" {
		a.PrintHint("ATTENTION: %s; next: %s", text, next)
	}
}

// bucketAttention is what --exit-code makes of the buckets.
func bucketAttention(b *bucketview.State) error {
	if text, next := BucketAlarm(b); text != "" {
		return exit.WithHint(fmt.Errorf("%w: %s", ErrAttention, text), exit.Attention, next)
	}
	return nil
}

type bucketState struct {
	Writer      string           `json:"writer"` // the device that made the newest commit
	Commit      string           `json:"commit"`
	Time        cli.Time         `json:"time,omitzero"` // of that commit
	Checked     bool             `json:"checked"`       // the nodes were asked for later writes; else the following say nothing
	Running     bool             `json:"running"`       // nodes have heard the writer in the last ten seconds
	Uncommitted int64            `json:"uncommitted_bytes"`
	Since       *cli.Time        `json:"uncommitted_since,omitzero"`
	Alarm       bucketview.Alarm `json:"alarm,omitempty"` // unusable, unchecked, thin or old
}

func bucketStateOf(b *bucketview.State) *bucketState {
	if b == nil || b.Deleted {
		return nil
	}
	return &bucketState{
		Writer: b.Writer, Commit: b.Commit.Entry.Hex(), Time: cli.Time(b.Commit.Time), Checked: !b.Blind && b.Err == nil,
		Running: b.Running, Uncommitted: b.Uncommitted, Since: cli.TimeIfSet(b.Since), Alarm: b.Alarm(),
	}
}
