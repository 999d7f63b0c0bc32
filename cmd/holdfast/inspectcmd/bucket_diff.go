package inspectcmd

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"holdfast/bucket/changes"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
)

func (f bucketFlags) diff(a *cli.App, c *cobra.Command, times []string) error {
	if err := f.read(a, c); err != nil {
		return err
	}
	if _, err := f.comparison(times, a.Clock()); err != nil {
		return err
	}
	return f.report(c.Context(), a, func(source changes.Source, r *changeReport) (changes.Coverage, error) {
		states, err := f.comparison(times, source.Ledger.Now()) // by the members' clocks
		if err != nil {
			return changes.Coverage{}, err
		}
		r.since, r.until = states.From, states.To
		known, err := source.Diff(c.Context(), states, r.add)
		if err == nil && !known.From.IsZero() {
			a.Say("the times and keys of changes before %s are no longer kept", typed.FormatTime(known.From))
		}
		return known, err
	})
}

func (f bucketFlags) comparison(times []string, now time.Time) (c changes.Comparison, err error) {
	if len(times) < 1 || len(times) > 2 {
		return c, exit.WithRemedy(errors.New("with --bucket, give one or two times"), exit.Usage,
			remedy.Stepf("for example: %v", remedy.Command{"diff", "--bucket", f.name, "2d", "1d"}))
	}
	both := [2]time.Time{1: now}
	for i, text := range times {
		if text == "now" || text == "latest" {
			both[i] = now
		} else if both[i], err = typed.ParsePast(text, now); err != nil {
			return c, exit.Usagef("%w", err)
		}
	}
	c = changes.Comparison{Place: f.where(), From: both[0], To: both[1], Stamps: f.by == ""}
	if c.To.After(now) { // the end of today, for example
		c.To = now
	}
	if c.To.Unix() < c.From.Unix() {
		return c, exit.Usagef("the first time must be in the past, and not after the second")
	}
	return c, nil
}
