package offsitecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/app/setup"
	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/fromcopy"
	"holdfast/cmd/holdfast/internal/notifying"
	"holdfast/internal/format/prose"
	"holdfast/internal/system/shell"
	"holdfast/internal/vault/keptkit"
	"holdfast/internal/vault/offsite"
	"holdfast/internal/vault/offsite/destination"
	"holdfast/internal/vault/offsite/remote"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// adding is one run of offsite add.
type adding struct {
	*cli.App
	key                          keyFile
	yes, noLocks, noCopy, dryRun bool
	upload                       cli.LineRate
	overdue                      time.Duration
}

func addCommand(a *cli.App) *cobra.Command {
	add := &adding{App: a}
	c := &cobra.Command{
		Use: "add ADDRESS", Short: "add a bucket or a disk, and make the first copy", Args: cli.Exactly(1),
		Long: "ADDRESS is a folder, s3:https://HOST/BUCKET[/FOLDER] or s3:https://BUCKET.HOST.\n" +
			"Make the bucket with object lock enabled. The command proves that a lock refuses\n" +
			"a deletion, and says what locks cost. The key file may be a console's CSV or\n" +
			"JSON, or rclone's configuration. A private certificate authority is taken from\n" +
			"the file in $" + remote.EnvAuthority + ", and is kept. For a copy that is known, the command\n" +
			"changes the key or the settings that you give.",
		Example: "  holdfast offsite add s3:https://s3.example.com/shop-copy --key-file key.txt\n  holdfast offsite add /media/usb-monday --no-locks",
		RunE:    add.run,
	}
	add.key.define(c)
	f := c.Flags()
	f.BoolVarP(&add.yes, "yes", "y", false, "agree to the cost of locks")
	f.BoolVar(&add.noLocks, "no-locks", false, "accept a copy without locks, which is safe from fire, and not from root")
	f.BoolVar(&add.noCopy, "no-copy", false, "leave the first copy to the next run")
	f.BoolVarP(&add.dryRun, "dry-run", "n", false, "only try the storage and say the cost; a bucket keeps one small object")
	f.Var(&add.upload, "limit-upload", "upload limit per second for all runs, such as 2MB or 10Mbit (default: no limit)")
	cli.SpanFlag(c, &add.overdue, "overdue-after", 0, "raise an alarm when the copy is this old (default: 10d for a bucket, 17d for a disk)")
	return c
}

func (a *adding) run(cmd *cobra.Command, args []string) error {
	ctx := cmd.Context()
	wanted, err := a.addition(cmd, args[0])
	if err != nil {
		return err
	}
	c, err := configOf(a.App)
	if err != nil {
		return err
	}
	if !a.keepsKey(c, wanted.Address) {
		if err := checkLeftOut(c.Home, wanted.Address); err != nil && wanted.Address.IsBucket() {
			return exit.WithHint(err, exit.Usage, "then run this command again")
		}
		if wanted.Key, err = a.key.read(ctx, a.App, wanted.Address); err != nil {
			return err
		}
	} else if wanted.Key, err = fromcopy.WithAuthority(wanted.Key, wanted.Address); err != nil {
		return err
	}
	defer afterBackground(ctx, a.App, c)()
	trial, err := offsite.Try(ctx, c, wanted)
	if err == nil && !trial.Known {
		a.describe(ctx, c, trial)
		err = a.consent(ctx, trial)
	}
	if err == nil && !a.dryRun {
		err = trial.Accept(ctx)
	}
	if err != nil || a.dryRun {
		return explain(err, wanted.Address)
	}
	if a.tellAdded(c, trial); a.noCopy {
		return nil
	}
	first := &running{App: a.App, config: c, asked: true}
	if known, _ := c.Book().List(); len(known) == 1 { // other copies still have to follow
		a.Stored.Followed(c.Profile.Vault)
	}
	first.commitFirst(ctx)
	return first.each(ctx, []destination.Record{trial.Record}, nil)
}

func (a *adding) addition(c *cobra.Command, address string) (wanted offsite.Addition, err error) {
	wanted.NoLocks = a.noLocks
	if c.Flags().Changed("limit-upload") {
		wanted.Upload = (*int64)(&a.upload)
	}
	if c.Flags().Changed("overdue-after") {
		wanted.OverdueAfter = &a.overdue
	}
	wanted.Address, err = parseAddress(address)
	return wanted, err
}

// keepsKey reports whether a known bucket has a key, and no other is given.
func (a *adding) keepsKey(c offsite.Config, at remote.Address) bool {
	known, _ := c.Book().List() // Try does without those that cannot be read
	return a.key == "" && os.Getenv(remote.EnvAccessKey) == "" && slices.ContainsFunc(known, func(r destination.Record) bool {
		_, err := c.Book().Credentials(r)
		return r.Address == at && err == nil && r.Failure.Cause != destination.Refused
	})
}

// paragraph writes what a person must read before the question. A program that asks for JSON gets it on standard error.
func (a *adding) paragraph(text string) {
	if a.JSON {
		a.Say("%s", text)
		return
	}
	for _, line := range prose.Fold(text, "", cli.DefaultWidth-1) {
		a.Printf("%s\n", line)
	}
}

// describe says what a new destination is good for, and what it costs.
func (a *adding) describe(ctx context.Context, c offsite.Config, t *offsite.Trial) {
	r := t.Record
	switch {
	case r.Locked:
		a.paragraph("The locks hold: the provider has refused to delete a locked object.")
	case t.Unproved != nil:
		a.paragraph("A copy there is safe from fire, and not from root, because " + t.Unproved.Error() + ".")
	case r.Address.IsBucket():
		a.paragraph("Without locks, the copy is safe from fire, and not from root.")
	default:
		a.paragraph("A folder has no locks. The copy is safe from fire while its disk is elsewhere, and not from root while it is plugged in.")
	}
	need, err := offsite.Estimate(ctx, c)
	if err == nil {
		a.paragraph(fmt.Sprintf("It takes about %s now, in %s.", prose.FormatSize(need.Bytes), prose.Plural(int(need.Objects), "object")))
	}
	if r.Locked {
		a.paragraph("Locks cannot be undone, not even by you. The provider keeps and bills all that is copied for at least 90 days, " +
			"deleted data for up to 90 more, and held states until their hold ends, up to 13 months ahead. " +
			"Renewing takes one request for each object each month.")
	}
	if r.SameDisk {
		a.Warn("%s is on this machine's own disk, so it is lost with it", r.Address)
	}
	if err := checkLeftOut(c.Home, r.Address); err != nil {
		a.Warn("%v", err)
	}
	if !t.MayDelete {
		a.Warn("the bucket refused to delete an object without a lock, so deleted data may stay and be billed; check the key's rights and the bucket's default lock")
	}
}

// checkLeftOut finds a job that would store a bucket's key, as one of an earlier release may, or the copy itself,
// which would then double each night.
func checkLeftOut(h local.Home, at remote.Address) error {
	what, dir := "the copy itself", at.Folder()
	if at.IsBucket() {
		what, dir = "the bucket's key", cli.Absolute(destination.Dir(h))
	}
	config, _ := jobs.Load(cmp.Or(os.Getenv(notifying.EnvConfig), filepath.Join(h.Dir, jobs.FileName))) // many machines have no jobs
	for _, j := range config.Jobs {
		if setup.SourcesOfJob(j).CheckKit(dir) != nil {
			return fmt.Errorf("job %s would back up %s; leave it out with: holdfast config change %s --add-exclude %s", j.Name, what, j.Name, shell.Quote(dir))
		}
	}
	return nil
}

func (a *adding) consent(ctx context.Context, t *offsite.Trial) error {
	given, question, hint := a.yes, "add this copy, with locks? [y/N]", "to agree to the locks, add --yes"
	if !t.Record.Locked {
		given, question, hint = a.noLocks, "add this copy without locks? [y/N]", "to accept a copy without locks, add --no-locks"
	}
	if t.Unproved != nil {
		hint = "make a new bucket with object lock enabled; or, to do without locks, add --no-locks"
	}
	if given || a.dryRun {
		return nil
	}
	if !a.CanAsk() || a.JSON {
		what := prose.Mark(t.Record.Locked, "locks need") + prose.Mark(!t.Record.Locked, "a copy without locks needs")
		return exit.WithHint(fmt.Errorf("nothing was added: %s your consent", what), exit.Usage, hint)
	}
	answer, err := a.AskLine(ctx, question)
	if word := strings.ToLower(strings.TrimSpace(answer)); err == nil && word != "y" && word != "yes" {
		return exit.WithHint(errors.New("nothing was added"), exit.Failed, hint)
	}
	return err
}

// addedMessage is printed by offsite add, before the first copy.
type addedMessage struct {
	ID       string   `json:"id"`
	Address  string   `json:"address"`
	Locked   bool     `json:"locked"`    // the provider's locks were proved
	Known    bool     `json:"known"`     // the vault had this copy already
	KitLines []string `json:"kit_lines"` // to add to the recovery kit
}

func (addedMessage) MessageType() string { return "offsite_added" }

func (a *adding) tellAdded(c offsite.Config, t *offsite.Trial) {
	r, lines := t.Record, kitLines(t.Record)
	renewed, err := keptkit.Find(c.Home, c.Profile.Vault).AddPlaces()
	if err != nil {
		a.Warn("the kit's files on this machine do not name the copy: %v", err)
	}
	if a.JSON {
		a.Emit(addedMessage{r.ID, r.Address.String(), r.Locked, t.Known, lines})
		return
	}
	if t.Known {
		a.Printf("%s is a copy of this vault already.\n", r.Address)
		return
	}
	a.Printf("\nAdd these lines to your recovery kit:\n\n")
	for _, line := range lines {
		a.Printf("  %s\n", line)
	}
	a.Printf("\n")
	if len(renewed) > 0 {
		a.paragraph("The kit's files on this machine name the copy now. To print them again: holdfast vault paper")
	} else if slices.Contains(keptkit.NotOnPaper(c.Home, c.Profile).Copies, r.Address.String()) {
		a.paragraph("When the paper has them, run: holdfast vault paper --noted")
	}
	if r.Locked {
		a.paragraph("Keep the provider's login off this machine. An intruder can stop the renewals and fake the status, so run this each week on another machine:")
		a.Printf("\n  holdfast offsite check %s --vault %.16s\n\n", shell.Quote(r.Address.String()), c.Profile.Vault.Hex())
	}
}

// kitLines have no key. Anyone who finds the paper could otherwise reach the data too.
func kitLines(r destination.Record) []string {
	address := r.Address.String()
	return []string{"copy: " + address, "holdfast recover --phrase-file KIT --target DIR --offsite " + shell.Quote(address)}
}
