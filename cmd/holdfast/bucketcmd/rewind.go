package bucketcmd

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/gateway/bucketpast"
	"holdfast/internal/remedy"
)

// rewind is one run of the command.
type rewind struct {
	gateway.Rewinding
	name, prefix, to string
	since, until     string
	keys             []string
	listFile         string
	yes, dry         bool
}

func rewindCommand(a *cli.App) *cobra.Command {
	var r rewind
	c := &cobra.Command{
		Use: "rewind NAME[/PREFIX/] --to TIME | --since TIME", Short: "bring a bucket, or one prefix, back as it was at an earlier time", Args: cli.Exactly(1),
		Long: "Shows what would change, and asks. Any second within the vault's retention can be chosen, whether\n" +
			"or not the bucket has versioning. A rewind deletes nothing, so another rewind undoes it. Clients\n" +
			"cannot write to the bucket meanwhile. Run it on the machine of the gateway that writes.\n\n" +
			"A rewind opens nothing: of the policies, access blocks and ACLs of then and now, only what both\n" +
			"allow stays. It prints the command that reopens the rest.\n\n" +
			"With a prefix, which ends in a slash, only the keys below it come back. Other keys can be written\n" +
			"meanwhile, and the bucket keeps its settings.\n\n" +
			"With --since, it undoes only the changes of a span of time, or of one access key in it, and all\n" +
			"clients go on writing. An object that was changed again stays, and is listed as a conflict.\n" +
			"holdfast history --bucket NAME --by key finds the key and the times.",
		Example: "  holdfast bucket rewind photos --to 2h\n  holdfast bucket rewind shops/12/ --to '2026-03-01 14:30:00' --yes\n" +
			"  holdfast bucket rewind shops --since 2d --key export --dry-run --list\n  holdfast bucket rewind shops --to 20d --missing",
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			if err := r.read(a, args[0]); err != nil {
				return err
			}
			return a.Written(r.run(c.Context(), a), remedy.Stepf("free some space; to list the conflicts again: %v", r.again().With("--dry-run")))
		},
	}
	r.addFlags(c)
	return c
}

func (r rewind) run(ctx context.Context, a *cli.App) error {
	if r.Undo != nil && len(r.keys) > 0 {
		r.Undo.Present = presentKeys(a)
	}
	if r.dry || !r.yes {
		p, err := r.do(ctx, a, gateway.PlanRewind())
		if err != nil {
			return err
		}
		r.print(a, p, true)
		if r.dry || p.Empty() {
			return nil
		}
		if err := r.confirm(ctx, a); err != nil {
			return err
		}
		r.List = false // the plan has listed them
	}
	p, err := r.do(ctx, a, gateway.Rewind())
	isRefusal := errors.Is(err, bucketpast.ErrLocked) || errors.Is(err, bucketpast.ErrIncomplete) || errors.Is(err, bucketpast.ErrExposes)
	refused := p.Began.IsZero() || isRefusal
	if err != nil && (!refused || ctx.Err() != nil || errors.Is(err, gateway.ErrBrokenOff)) {
		return exit.WithRemedy(err, exit.Explain(err).Exit, remedy.Stepf("the %s may be partly rewound; to finish: %v", r.noun(), r.again()))
	}
	if err == nil {
		r.print(a, p, false)
	}
	return err
}

func (r rewind) do(ctx context.Context, a *cli.App, t gateway.Task[gateway.Rewinding, bucketpast.Plan]) (p bucketpast.Plan, err error) {
	err = gateways.WithBelow(ctx, a, t.Writes, r.Place(), func(c *gateway.Client) (err error) {
		lines, done := printLines(a, r.printItems)
		defer done()
		p, err = t.Do(ctx, c, r.Rewinding, gateway.Streams{Output: lines})
		return err
	})
	return p, err
}

func (r rewind) confirm(ctx context.Context, a *cli.App) error {
	if !a.IsInteractive() {
		return exit.WithRemedy(errors.New("nothing was changed, since the rewind was not confirmed"), exit.Usage, remedy.Stepf("run %v", r.again().With("--yes")))
	}
	if r.keepsLaterWork() || len(r.Prefixes) > 0 {
		return ask(ctx, a, "make these changes? [y/N]", "to see each object, add --list")
	}
	return ask(ctx, a, "rewind the "+r.noun()+"? [y/N]", "to see another time, run the command with another --to")
}

// ask returns an error with a hint unless the answer is yes.
func ask(ctx context.Context, a *cli.App, question, otherwise string) error {
	answer, err := a.AskLine(ctx, question)
	if word := strings.ToLower(answer); err == nil && word != "y" && word != "yes" {
		return exit.WithHint(errors.New("nothing was changed"), exit.Failed, otherwise)
	}
	return err
}

func (r rewind) noun() string {
	if r.prefix != "" {
		return "prefix"
	}
	return "bucket"
}
