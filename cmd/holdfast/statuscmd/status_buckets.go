package statuscmd

import (
	"fmt"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/vault/buckets/bucketview"
)

// bucketSummary says who writes the buckets, and what is not committed; empty for a vault without any.
func bucketSummary(b *bucketview.State) string {
	if b == nil {
		return ""
	}
	if b.Deleted {
		return "all commits were deleted"
	}
	text := fmt.Sprintf("last commit %s ago by %s", prose.Age(b.Commit.Time, b.Asked), b.Writer)
	switch {
	case b.LacksKey:
		return text + "; this device lacks the vault's new key"
	case b.Blind:
		return text + "; this device may not check later writes"
	case b.Err != nil:
		return text
	case b.Running:
		text += ", which is running"
	case b.Restartable: // while too few seats answer, a gateway may run unheard
		text += ", which is not running"
	}
	return text + prose.Mark(b.Uncommitted > 0, "; "+prose.FormatSize(b.Uncommitted)+" written since")
}

type bucketState struct {
	Writer      string           `json:"writer"`                     // the device that made the newest commit
	Commit      string           `json:"commit"`                     // the ID of the newest commit
	Time        cli.Time         `json:"time,omitzero"`              // of that commit
	Checked     bool             `json:"checked"`                    // the nodes were asked for later writes; else the following say nothing
	Running     bool             `json:"running"`                    // nodes have heard the writer in the last ten seconds
	Uncommitted int64            `json:"uncommitted_bytes"`          // written since that commit
	Since       *cli.Time        `json:"uncommitted_since,omitzero"` // since when writes have waited for a commit
	Alarm       bucketview.Alarm `json:"alarm,omitempty"`            // unusable, unchecked, thin or old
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
