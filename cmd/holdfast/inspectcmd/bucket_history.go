package inspectcmd

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/bucket/changes"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
)

// usualSpan is how far the history of a bucket goes back without --since. Its time grows with the writes of the span.
const usualSpan = "7d"

func (f bucketFlags) history(a *cli.App, c *cobra.Command, args, keys []string) error {
	if len(args) > 1 || len(args) == 1 && args[0] == "" {
		return exit.Usagef("with --bucket, give at most one KEY or PREFIX/; times go into --since and --until")
	} else if len(args) == 1 {
		f.place = strings.TrimSuffix(f.place, "/") + "/" + args[0]
	}
	since, until := c.Flag("since").Value.String(), c.Flag("until").Value.String()
	if since == "" && until != "" {
		return exit.Usagef("with --bucket, --until needs --since")
	}
	since = cmp.Or(since, usualSpan)
	_, err := gateways.ReadChoice(since, until, keys, a.Clock())
	if err = cmp.Or(f.read(a, c), err); err != nil {
		return err
	}
	return f.report(c.Context(), a, func(source changes.Source, r *changeReport) (changes.Coverage, error) {
		chosen, err := gateways.ReadChoice(since, until, keys, source.Ledger.Now()) // by the members' clocks
		if err != nil {
			return changes.Coverage{}, err
		}
		r.since, r.until = chosen.Since, chosen.Until
		known, err := source.History(c.Context(), f.where(), chosen, r.add)
		if !known.From.IsZero() {
			r.since = known.From
			a.Warn("the vault has single changes only from %s on; for earlier states: %v", typed.FormatTime(known.From), remedy.Command{"diff", "--bucket", "NAME", "TIME"})
		}
		if known.Unnamed > 0 {
			a.Warn("--key passes over %s for which no access key is recorded", prose.Plural(int(known.Unnamed), "change"))
		}
		return known, err
	})
}
