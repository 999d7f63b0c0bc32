package bucketcmd

import (
	"context"

	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/gateway/bucketpast"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
)

func idsOf(states []tablestore.State) []string {
	ids := []string{}
	for _, s := range states {
		ids = append(ids, s.Entry.Hex())
	}
	return ids
}

func printNamed(a *cli.App, states []tablestore.State) {
	for _, s := range states {
		a.Printf("the held state %.8s of %s can go\n", s.Entry.Hex(), typed.FormatTime(s.At))
	}
}

func printStaying(a *cli.App, done bucketpast.Forgotten) {
	a.Printf("a rewind can then reach any time from %s on,\n", typed.FormatTime(done.Earliest))
	a.Printf("and %s before that, from %s on\n", prose.Plural(len(done.Staying), "held state"), typed.FormatTime(done.Staying[0].At))
	a.Say("%v shows the held states, and --state ID gives one up", remedy.Command{"hold", "list"})
}

func compactLogs(ctx context.Context, a *cli.App, say func(format string, args ...any)) error {
	return gateways.With(ctx, a, true, func(c *gateway.Client) error {
		done, err := gateway.CompactHeld().Do(ctx, c, struct{}{}, gateway.Streams{})
		if err == nil {
			say("compacted %s of %s; that space returns when all states from before now have gone",
				prose.Plural(done.Logs, "log"), prose.FormatSize(done.Bytes))
		}
		return err
	})
}
