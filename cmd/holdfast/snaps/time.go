package snaps

import (
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/typed"
)

// TimeText is a time in a row of a list. restic's form has no zone.
func TimeText(a *cli.App, t time.Time) string {
	if a.LikeRestic() {
		return t.Local().Format(time.DateTime)
	}
	return typed.FormatTime(t)
}
