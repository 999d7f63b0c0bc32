package statuscmd

import (
	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/statustext"
)

// warnJobs is for a status that cannot reach the vault, as its jobs probably could not.
func warnJobs(a *cli.App) {
	for _, s := range statustext.JobAlarms(statustext.JobsHere("")) {
		a.Warn("%s", statustext.JobText(s))
	}
}
