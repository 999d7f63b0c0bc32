package bucketcmd

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/gateways"
	"holdfast/internal/format/prose"
	"holdfast/internal/gateway"
	"holdfast/internal/gateway/bucketpast"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
)

// rewindMessage is printed by bucket rewind when it is done, or at the end of a dry run.
type rewindMessage struct {
	Bucket   string    `json:"bucket"`
	Prefix   string    `json:"prefix,omitempty"` // if only the keys below it are rewound
	To       cli.Time  `json:"to,omitzero"`
	Existed  bool      `json:"existed"`          // at that time; if not, the bucket is removed, or the prefix is emptied
	Remade   bool      `json:"remade,omitempty"` // with a prefix: the bucket was deleted and made again since
	Back     count     `json:"back"`             // objects that come back
	Changed  count     `json:"changed"`          // objects that get their earlier content or metadata
	Gone     count     `json:"gone"`             // objects that did not exist then
	Others   int64     `json:"others"`           // old versions, delete markers, parts, uploads and settings that change
	Locked   int64     `json:"locked"`           // locked versions that go, or get a weaker lock
	Access   bool      `json:"access"`           // the bucket's policy, public access block or public ACL changes
	Complete bool      `json:"complete"`         // no write before that time can be missing
	Undo     *cli.Time `json:"undo_to,omitzero"` // the value of --to that undoes it
	DryRun   bool      `json:"dry_run"`
}

func (rewindMessage) MessageType() string { return "bucket_rewind" }

type count struct {
	Objects int64 `json:"objects"`
	Bytes   int64 `json:"bytes"`
}

// rewind is one run of the command.
type rewind struct {
	gateway.Rewinding
	name, prefix, to string
	yes, dry         bool
}

func rewindCommand(a *cli.App) *cobra.Command {
	var r rewind
	c := &cobra.Command{
		Use: "rewind NAME[/PREFIX/] --to TIME", Short: "bring a bucket, or one prefix, back as it was at an earlier time", Args: cli.Exactly(1),
		Long: "Shows what would change, and asks. Any second within the vault's retention can be chosen, whether\n" +
			"or not the bucket has versioning. A rewind deletes nothing, so another rewind undoes it. Clients\n" +
			"cannot write to the bucket meanwhile. Run it on the machine of the gateway that writes.\n\n" +
			"With a prefix, which ends in a slash, only the keys below it come back. Other keys can be written\n" +
			"meanwhile, and the bucket keeps its settings.",
		Example:           "  holdfast bucket rewind photos --to 2h\n  holdfast bucket rewind shops/12/ --to '2026-03-01 14:30:00' --yes",
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) (err error) {
			if r.name, r.prefix, err = bucketAndPrefix(args[0]); err != nil {
				return err
			}
			r.Bucket = r.name + prose.Mark(r.prefix != "", "/"+r.prefix)
			if r.to == "" {
				return exit.Usagef("--to is needed: a time, or a duration before now")
			}
			if r.To, err = typed.ParsePast(r.to, a.Clock()); err != nil {
				return exit.Usagef("--to: %w", err)
			}
			return r.run(c.Context(), a)
		},
	}
	c.Flags().StringVar(&r.to, "to", "", "a `time`, such as '2026-03-01 14:30:00', or a duration before now, such as 2h")
	c.Flags().BoolVar(&r.yes, "yes", false, "do not ask for confirmation")
	c.Flags().BoolVarP(&r.dry, "dry-run", "n", false, "only show what would change")
	c.Flags().BoolVar(&r.DropLocked, "drop-locked", false, "also remove versions that are locked now; holds keep their data")
	c.Flags().BoolVar(&r.Incomplete, "allow-incomplete", false, "go on although nodes that may have writes from before that time do not answer")
	return c
}

func (r rewind) run(ctx context.Context, a *cli.App) error {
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
	}
	p, err := r.do(ctx, a, gateway.Rewind())
	refused := p.Began.IsZero() || errors.Is(err, bucketpast.ErrLocked) || errors.Is(err, bucketpast.ErrIncomplete)
	if err != nil && (!refused || ctx.Err() != nil || errors.Is(err, gateway.ErrBrokenOff)) {
		return exit.WithHint(err, exit.Explain(err).Exit, "the "+r.noun()+" may be partly rewound; to finish: "+r.again())
	}
	if err == nil {
		r.print(a, p, false)
	}
	return err
}

func (r rewind) do(ctx context.Context, a *cli.App, t gateway.Task[gateway.Rewinding, bucketpast.Plan]) (p bucketpast.Plan, err error) {
	err = gateways.With(ctx, a, t.Writes, func(c *gateway.Client) (err error) {
		p, err = t.Do(ctx, c, r.Rewinding, gateway.Streams{})
		return err
	})
	return p, err
}

func (r rewind) confirm(ctx context.Context, a *cli.App) error {
	if !a.CanAsk() || a.JSON {
		return exit.WithHint(errors.New("nothing was changed, since the rewind was not confirmed"), exit.Usage, "run "+r.again()+" --yes")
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

func (r rewind) command(to time.Time) string {
	return "holdfast bucket rewind " + shell.Quote(r.Bucket) + " --to " + to.Local().Format(time.RFC3339)
}

// again returns this command with a time that does not move.
func (r rewind) again() string {
	return r.command(r.To) + prose.Mark(r.DropLocked, " --drop-locked") + prose.Mark(r.Incomplete, " --allow-incomplete")
}

func (r rewind) print(a *cli.App, p bucketpast.Plan, dry bool) {
	// --to means the end of its second, and the changes begin with Began.
	undo := p.Began.Add(-time.Second)
	if dry || p.Empty() {
		undo = time.Time{}
	}
	when := typed.FormatTime(r.To)
	switch {
	case a.JSON:
		a.Emit(rewindMessage{
			r.name, r.prefix, cli.Time(r.To.Truncate(time.Second)), p.Existed, p.Remade, count(p.Back), count(p.Changed), count(p.Gone),
			p.Others, p.Locked, p.Access, p.Complete, cli.TimeIfSet(undo), dry,
		})
	case p.Blank:
		a.Printf("prefix %s has no objects, and had none at %s\n", r.Bucket, when)
		a.PrintHint("to list the prefixes: holdfast bucket du %s", r.name)
	case p.Empty():
		a.Printf("%s %s is already as it was at %s\n", r.noun(), r.Bucket, when)
	case dry:
		a.Printf("rewinding %s %s to %s would change:\n", r.noun(), r.Bucket, when)
		r.printChanges(a, p)
	default:
		a.Printf("%s %s is as it was at %s:\n", r.noun(), r.Bucket, when)
		r.printChanges(a, p)
		a.PrintHint("to undo this: %s", r.command(undo))
		if p.Locked > 0 {
			a.PrintHint("holds keep %s; to list them: holdfast bucket locked %s", prose.Plural(int(p.Locked), "locked version"), r.name)
		}
	}
	if !p.Complete {
		a.Warn("writes from shortly before that time may be missing, since nodes do not answer%s", prose.Mark(dry && !r.Incomplete, "; the rewind needs --allow-incomplete"))
	}
	if p.Locked > 0 && dry && !r.DropLocked {
		a.Warn("it would remove or unlock %s, so the rewind needs --drop-locked", prose.Plural(int(p.Locked), "locked version"))
	}
}

func (r rewind) printChanges(a *cli.App, p bucketpast.Plan) {
	for _, row := range []struct {
		what string
		bucketpast.Count
	}{{"brought back", p.Back}, {"set back", p.Changed}, {"removed", p.Gone}} {
		a.Printf("  %-12s  %s, %s\n", row.what, prose.Plural(int(row.Objects), "object"), prose.FormatSize(row.Bytes))
	}
	others, absent := "old versions, uploads and settings", "it is removed"
	if r.prefix != "" {
		others, absent = "old versions and uploads", "the prefix is emptied"
	}
	if p.Others > 0 {
		a.Printf("  %-12s  %d among %s\n", "others", p.Others, others)
	}
	if p.Access {
		a.Printf("  the policy, the ACL and the public access block of that time apply again; they can make objects public\n")
	}
	if p.Remade {
		a.Printf("  the bucket was deleted and made again since; its present owner and policy apply to the objects\n")
	}
	if !p.Existed {
		a.Printf("  the bucket did not exist then, so %s\n", absent)
	} else if !p.Exists {
		a.Printf("  the bucket was deleted since, so it is made again\n")
	}
}
