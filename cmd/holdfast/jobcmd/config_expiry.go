package jobcmd

import (
	"context"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/jobs"
)

// previewExpiry asks forget how many snapshots a job's keep rules let go, and when the oldest that they keep was made.
func (w Work) previewExpiry(ctx context.Context, a *cli.App, j jobs.Job) (expiring int, oldest time.Time, _ error) {
	step := a.ForStep("")
	step.DiscardResults()
	choice, err := w.previewRules(ctx, step, j)
	expiring, oldest = countExpiry(choice)
	return expiring, oldest, err
}

// countExpiry leaves out a snapshot whose deletion was refused, since the rules do not request it again.
func countExpiry(c forget.Choice) (expiring int, oldest time.Time) {
	for _, snap := range c.Leave {
		_, refused := c.Refused[snap.Link.CID]
		_, asked := c.Asked[snap.Link.CID]
		if asked || !refused {
			expiring++
		}
	}
	for _, g := range c.Groups {
		for _, d := range g.Decisions {
			isOlder := oldest.IsZero() || d.Time.Before(oldest)
			if d.Stays() && !d.Time.IsZero() && isOlder {
				oldest = d.Time
			}
		}
	}
	return expiring, oldest
}
