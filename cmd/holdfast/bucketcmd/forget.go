package bucketcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/cmd/holdfast/ordering"
	"holdfast/gateway/bucketpast"
	"holdfast/gateway/bucketvault"
	"holdfast/health/newstext"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/snapshot/loss"
	"holdfast/vault/replica"
)

// forgetMessage is printed by bucket forget.
type forgetMessage struct {
	Before   cli.Time  `json:"before,omitzero"`   // states from before this time are given up
	Commits  int       `json:"commits"`           // that no later time needs
	Held     int       `json:"held"`              // further ones that holds keep
	Earliest *cli.Time `json:"earliest,omitzero"` // to which a bucket can be rewound without them
	Waiting  []string  `json:"waiting"`           // the IDs of requests that have not passed
	Deleted  int       `json:"deleted"`           // commits that were released now
	Segments int       `json:"segments"`          // that were released now
	DryRun   bool      `json:"dry_run"`

	States  []string `json:"states"`      // the IDs of the held states that --state has named
	Staying []string `json:"held_states"` // those of the earlier held states that stay
}

func (forgetMessage) MessageType() string { return "bucket_forget" }

func forgetCommand(a *cli.App) *cobra.Command {
	var f bucketpast.Forgetting
	var older, phrase string
	var apply, compact, erasing bool
	var now ordering.Flags
	c := &cobra.Command{
		Use: "forget --older-than AGE | --state ID | --erase", Short: "request the deletion of the buckets' old states, to free space", Args: cli.Exactly(0),
		Long: "Deleted and overwritten objects take space for as long as a commit has them. This requests the\n" +
			"deletion of the commits that no later time needs, those of a replaced gateway too. It concerns\n" +
			"all buckets, and never their present content. Afterwards they cannot be rewound beyond that time,\n" +
			"except to the held monthly and yearly states. Those go only when --state names them.\n\n" +
			"Deleted data also stays for as long as live data shares its log. --erase copies that live data, so\n" +
			"the deleted data goes with the states from before now. Run it on the machine of the gateway that writes.\n\n" +
			"Without --apply it only shows what it would request. The request takes the steps of any deletion.\n" +
			"In a store of your own, --now with the kit compacts, asks, deletes for good, and frees the space today.",
		Example: "  holdfast bucket forget --older-than 30d\n  holdfast bucket forget --older-than 30d --apply\n" +
			"  holdfast bucket forget --state 9e07c1aa --apply\n  holdfast bucket forget --erase\n" +
			"  holdfast bucket forget --older-than 0s --now --phrase-file kit.txt",
		RunE: func(c *cobra.Command, _ []string) (err error) {
			if now.Now {
				return forgettingNow{f, older, phrase, erasing, now.Yes}.run(c.Context(), a)
			}
			f.DryRun = f.DryRun || !apply
			namesNothing := older == "" && len(f.States) == 0 && !f.Locked
			if erasing && namesNothing {
				return erase(c.Context(), a, f.DryRun, false)
			}
			if f.Before, err = forgetBefore(f, older, a.Clock()); err != nil {
				return err
			}
			if erasing {
				if err := erase(c.Context(), a, f.DryRun, older != ""); err != nil {
					return err
				}
				f.Before, _ = forgetBefore(f, older, a.Clock()) // an age counts from the end of the copying
			}
			if compact && !f.DryRun {
				if err := compactLogs(c.Context(), a, a.Say); err != nil {
					return err
				}
			}
			return gateways.Explain(forget(c.Context(), a, f, phrase))
		},
	}
	c.Flags().StringVar(&older, "older-than", "", "give up the states that are older than this `age`, such as 30d, or than a time")
	c.Flags().StringArrayVar(&f.States, "state", nil, "give up the held state with this `ID`, or those of a day, month or year in UTC; can be repeated")
	c.Flags().BoolVar(&compact, "compact", false, "first copy live data out of mostly deleted logs, also those of held states")
	c.Flags().BoolVar(&erasing, "erase", false, "first copy live data out of every log with deleted content")
	c.Flags().BoolVar(&apply, "apply", false, "make the request")
	c.Flags().BoolVarP(&f.DryRun, "dry-run", "n", false, "only show what would be requested, even with --apply")
	c.Flags().BoolVar(&f.Locked, "drop-locked", false, "also name commits that are held for governance mode or a legal hold")
	c.Flags().StringVar(&f.Reason, "reason", "", "why, for those who approve or veto")
	c.Flags().StringVar(&phrase, "phrase-file", "", "ask as the owner: file with the kit or the 24 words; - for standard input")
	now.Define(c.Flags())
	return c
}

// forgetBefore reads --older-than. The time is zero if states are named instead.
func forgetBefore(f bucketpast.Forgetting, older string, now time.Time) (before time.Time, err error) {
	switch named := len(f.States) > 0; {
	case named && (older != "" || f.Locked):
		return before, exit.Usagef("--state excludes --older-than and --drop-locked")
	case named:
		return before, nil
	case older == "":
		return before, exit.Usagef("--older-than is needed: a duration such as 30d, or a time")
	}
	if before, err = typed.ParsePast(older, now); err != nil {
		return before, exit.BadValue("older-than", err)
	}
	if before.After(now.Add(time.Second)) {
		return before, exit.BadValuef("older-than", "%s is not over yet", typed.FormatTime(before))
	}
	return before, nil
}

func forget(ctx context.Context, a *cli.App, f bucketpast.Forgetting, phrase string) error {
	c, err := gateways.Config(a)
	if err == nil && phrase != "" {
		f.Owner, err = gateways.Owner(a, c, phrase)
	}
	if err != nil {
		return err
	}
	v, err := bucketvault.Open(ctx, bucketvault.Config{Home: c.Home, Name: c.Name, Options: c.Options, Program: c.Program})
	if err != nil {
		return err
	}
	defer v.Close() // it writes caches only
	warnOfLosses(ctx, a, v, f.Before)
	done, err := bucketpast.Forget(ctx, v, f)
	if (errors.Is(err, replica.ErrNoRight) || errors.Is(err, ledger.ErrForbidden)) && phrase == "" {
		return exit.WithHint(err, exit.NoRight, "to ask as the owner, add --phrase-file KIT")
	}
	if err != nil && done.Deleted.Commits == 0 && len(done.Deleted.Asked) == 0 {
		return err
	}
	printForgotten(a, f, done)
	if len(done.Commits) > 0 {
		deleting.SayWhatCopiesKeep(a)
	}
	if f.DryRun && len(done.Commits) > 0 {
		a.Say("nothing was changed; next: run the same command with --apply")
	}
	return cmp.Or(err, waiting(a, done.Deleted, v.Charter()))
}

// warnOfLosses names the states that are kept for a sudden loss, and would go. What cannot be read stops Forget too.
func warnOfLosses(ctx context.Context, a *cli.App, v *bucketvault.Vault, before time.Time, named ...tablestore.State) {
	newest, _ := tablestore.Inspect(ctx, v)
	book, _ := loss.ParseBook(newest.Notice)
	for _, l := range book.Losses {
		if since := time.UnixMilli(l.Since); l.Kept && since.Before(before) {
			a.Warn("this gives up the state of %s, from before the sudden loss in bucket %s; see %v", typed.FormatTime(since), l.Bucket, remedy.Command{"loss", "list"})
		}
		for _, state := range named {
			if state.At.UnixMilli() <= l.Since {
				a.Warn("state %.8s is from before the sudden loss in bucket %s; see %v", state.Entry.Hex(), l.Bucket, remedy.Command{"loss", "list"})
			}
		}
	}
}

func printForgotten(a *cli.App, f bucketpast.Forgetting, done bucketpast.Forgotten) {
	d, before := done.Deleted, typed.FormatTime(f.Before)
	a.ReportFunc(func() cli.Message {
		m := forgetMessage{
			cli.Time(f.Before.Truncate(time.Second)), len(done.Commits), done.Held, cli.TimeIfSet(done.Earliest), []string{}, d.Commits, d.Segments, f.DryRun,
			idsOf(done.Named), idsOf(done.Staying),
		}
		for _, k := range d.Waiting {
			m.Waiting = append(m.Waiting, k.ID())
		}
		return m
	}, func() {
		if len(done.Named) > 0 {
			printNamed(a, done.Named)
		} else if len(done.Commits) == 0 {
			a.Printf("no commit can go without losing a state after %s\n", before)
		} else {
			a.Printf("%s can go, with states from before %s\n", prose.Plural(len(done.Commits), "commit"), before)
			if len(done.Staying) > 0 {
				printStaying(a, done)
			} else if !done.Earliest.IsZero() {
				a.Printf("the earliest possible rewind is then to %s\n", typed.FormatTime(done.Earliest))
			}
		}
		if done.Held > 0 {
			a.Printf("holds keep %s more\n", prose.Plural(done.Held, "commit"))
		}
		if d.Commits+d.Segments > 0 {
			a.Printf("deleted %s and %s; the space returns after the trash time\n", prose.Plural(d.Commits, "commit"), prose.Plural(d.Segments, "segment"))
		}
	})
}

// waiting ends the command as forget does while its request has not passed.
func waiting(a *cli.App, d bucketvault.Deleted, ch ledger.Charter) error {
	if len(d.Waiting) == 0 {
		return nil
	}
	k := d.Waiting[0]
	state := cli.Waiting{Err: fmt.Errorf("deletion requested (%.8s); %s", k.ID(), newstext.WaitsFor(k, ch))}
	return exit.WithRemedy(state, exit.Forbidden,
		remedy.Stepf("the gateway that writes carries it out within a day after it has passed; or then run %v", remedy.Command{"release", "run", fmt.Sprintf("%.8s", k.ID())}))
}
