package offsitecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/messages"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/recovery/keptkit"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// Add adds a copy to the app's vault, as holdfast offsite add does.
func Add(ctx context.Context, a *cli.App, o fromcopy.AddOptions) error {
	add := &adding{App: a, AddOptions: o}
	return a.Advised(ctx, "offsite add", add.run(ctx))
}

// adding is one run of offsite add.
type adding struct {
	*cli.App
	fromcopy.AddOptions
	dryRun bool
	calls  callFlags

	reusesKey  bool // the key is TypedKey, which may be one that only reads
	toldOfHalf bool // the pairing has warned that the offer has no room for two copies
}

func addCommand(a *cli.App) *cobra.Command {
	add := &adding{App: a}
	var upload cli.LineRate
	var overdue time.Duration
	c := &cobra.Command{
		Use: "add LINE|ADDRESS|NAME", Short: "add a friend, a bucket or a disk, and make the first copy", Args: cli.Exactly(1),
		Long: "LINE is what a friend's holdfast offsite keep has printed, a file that has it,\n" +
			"or - for standard input. This machine must not be able to log in to his, or to\n" +
			"write to that disk. A later line gives the same copy a new key or address.\n" +
			"Commands on this machine take a friend's NAME in place of his address.\n" +
			"NAME@HOST:PORT is the same friend at another host.\n\n" +
			"ADDRESS is a folder, s3:https://HOST/BUCKET[/FOLDER] or s3:https://BUCKET.HOST.\n" +
			"Make the bucket with object lock enabled. The command proves that a lock refuses\n" +
			"a deletion, and says what locks cost. The key file may be a console's CSV or\n" +
			"JSON, or rclone's configuration. A private certificate authority is taken from\n" +
			"the file in $" + remote.EnvAuthority + ", and is kept. For a copy that is known, the command\n" +
			"changes the key or the settings that you give.",
		Example: "  holdfast offsite add line.txt --name ben\n  holdfast offsite add s3:https://s3.example.com/shop-copy --key-file key.txt\n  holdfast offsite add /media/usb-monday --no-locks",
		RunE: func(c *cobra.Command, args []string) error {
			add.Address = args[0]
			if _, err := destination.ParseName(add.Name); err != nil && c.Flags().Changed("name") {
				return exit.BadValue("name", err)
			}
			if c.Flags().Changed("limit-upload") {
				add.Upload = (*int64)(&upload)
			}
			if c.Flags().Changed("overdue-after") {
				add.OverdueAfter = &overdue
			}
			return add.run(c.Context())
		},
	}
	(*keyFile)(&add.KeyFile).define(c)
	add.calls.define(c)
	f := c.Flags()
	f.StringVar(&add.Name, "name", "", "what to call a friend; given again, it renames him (default: such as friend-3f2a)")
	f.BoolVarP(&add.Yes, "yes", "y", false, "agree to the cost of locks")
	f.BoolVar(&add.NoLocks, "no-locks", false, "accept a copy without locks, which is safe from fire, and not from root")
	f.BoolVar(&add.NoCopy, "no-copy", false, "leave the first copy to the next run")
	f.BoolVarP(&add.dryRun, "dry-run", "n", false, "only try the storage and say the cost; a bucket keeps one small object")
	f.Var(&upload, "limit-upload", "upload limit per second for all runs, such as 2MB or 10Mbit (default: no limit)")
	cli.SpanFlag(c.Flags(), &overdue, "overdue-after", 0, "raise an alarm when the copy is this old (default: 10d for a bucket, 17d for a disk or a friend, 3d while a friend cannot be reached)")
	return c
}

func (a *adding) run(ctx context.Context) error {
	wanted, err := a.addition()
	if err != nil {
		return err
	}
	c, err := configOf(a.App)
	if err != nil {
		return err
	}
	if err := a.findKey(ctx, c, &wanted); err != nil {
		return err
	}
	defer afterBackground(ctx, a.App, c)()
	trial, err := a.try(ctx, c, wanted)
	if err == nil && !a.dryRun {
		err = trial.Accept(ctx)
	}
	if err != nil || a.dryRun {
		return explain(err, wanted.Address)
	}
	a.tellAdded(c, trial)
	isOnlyRenamed := trial.IsRenamed() && !trial.IsReachedAnew()
	if a.NoCopy || isOnlyRenamed {
		return nil
	}
	defer afterBackground(ctx, a.App, c)() // before a vault's first copy, there was no lock to take
	first := &running{App: a.App, config: c, asked: true, toldOfHalf: a.toldOfHalf}
	if known, _ := c.Book().List(); len(known) == 1 { // other copies still have to follow
		a.Stored.Followed(c.Profile.Vault)
	}
	first.commitFirst(ctx)
	return first.untilStopped(ctx, func(ctx context.Context) error { return first.each(ctx, []destination.Record{trial.Record}, nil) })
}

// findKey comes before anything is tried, and refuses to keep a new key where a job would back it up.
func (a *adding) findKey(ctx context.Context, c offsite.Config, wanted *offsite.Addition) (err error) {
	if a.keepsKey(c, wanted.Address) {
		wanted.Key, err = fromcopy.WithAuthority(wanted.Key, wanted.Address)
		return err
	}
	if err := checkLeftOut(c.Home, wanted.Address); err != nil {
		return exit.WithHint(err, exit.Usage, "then run this command again")
	}
	if wanted.Address.IsFriend() {
		return a.completeFriend(ctx, c, wanted)
	}
	if key, found := a.TypedKey.For(wanted.Address); found && a.KeyFile == "" {
		a.reusesKey, err = a.mayKeepTypedKey(ctx, wanted.Address)
		if err != nil {
			return err
		}
		if a.reusesKey {
			wanted.Key, err = fromcopy.WithAuthority(key, wanted.Address)
			return err
		}
	}
	wanted.Key, err = keyFile(a.KeyFile).read(ctx, a.App, wanted.Address)
	return err
}

// try describes a new destination, and gets the consent that it needs. A friend's line is his consent, and costs nothing.
func (a *adding) try(ctx context.Context, c offsite.Config, wanted offsite.Addition) (*offsite.Trial, error) {
	switch {
	case wanted.Address.IsFriend() && a.dryRun: // a trial would use the line up
		a.describeFriend(ctx, c, remote.SpaceState{})
		return new(offsite.Trial), nil
	case wanted.Address.IsFriend():
		trial, err := a.pair(ctx, c, wanted)
		if err == nil && !trial.Known {
			a.describeFriend(ctx, c, trial.Space)
		}
		return trial, err
	}
	trial, err := offsite.Try(ctx, c, wanted)
	if a.reusesKey && errors.Is(err, remote.ErrRefused) {
		a.Tell("That key may not write to the bucket. The copy needs one that may.")
		if wanted.Key, err = keyFile("").read(ctx, a.App, wanted.Address); err == nil {
			trial, err = offsite.Try(ctx, c, wanted)
		}
	}
	if err == nil && !trial.Known {
		a.describe(ctx, c, trial)
		err = a.consent(ctx, trial)
	}
	return trial, err
}

func (a *adding) addition() (wanted offsite.Addition, err error) {
	wanted.NoLocks, wanted.Upload, wanted.OverdueAfter, wanted.Name = a.NoLocks, a.Upload, a.OverdueAfter, a.Name
	if wanted.Address, wanted.Line, err = fromcopy.ReadAddress(a.Address, a.In); err != nil {
		return wanted, exit.UsageError(exit.AboutInput(err, "ADDRESS"))
	}
	switch isFriend := wanted.Address.IsFriend(); {
	case isFriend && a.NoLocks:
		return wanted, exit.BadValue("no-locks", errors.New("a friend's machine locks every copy"))
	case !isFriend && a.Name != "":
		return wanted, exit.WithRemedy(exit.InFlag("name", fmt.Errorf("a name is for a copy at a friend, and %s is none", wanted.Address)), exit.Usage, remedy.Stepf("to see the copies: %v",
			remedy.Command{"offsite", "list"}))
	case !isFriend && a.calls != callFlags{}:
		return wanted, exit.Usagef("--listen, --announce, --host-name and --router are for a copy at a friend")
	}
	return wanted, nil
}

// keepsKey reports whether a known bucket has a key, and no other is given.
func (a *adding) keepsKey(c offsite.Config, at remote.Address) bool {
	known, _ := c.Book().List() // Try does without those that cannot be read
	return a.KeyFile == "" && os.Getenv(remote.EnvAccessKey) == "" && slices.ContainsFunc(known, func(r destination.Record) bool {
		_, err := c.Book().Credentials(r)
		isUsable := err == nil && r.Failure.Cause != destination.Refused
		return r.Address == at && !at.IsFriend() && isUsable
	})
}

// paragraph writes what a person must read before the question.
func (a *adding) paragraph(text string) {

	for _, line := range prose.Fold(text, "", cli.DefaultWidth-1) {
		a.Annotatef("%s\n", line)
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
		a.WarnAs(messages.WarnCopyNearby, "%s is on this machine's own disk, so it is lost with it", r.Address)
	}
	if err := checkLeftOut(c.Home, r.Address); err != nil {
		a.Warn("%v", err)
	}
	if !t.MayDelete {
		a.Warn("the bucket refused to delete an object without a lock, so deleted data may stay and be billed; check the key's rights and the bucket's default lock")
	}
}

// checkLeftOut finds a job that would store a bucket's key, because its patterns do not leave that out.
// A folder has no key, and backups leave the copy's own entries out by themselves.
func checkLeftOut(h local.Home, at remote.Address) error {
	if at.IsFolder() {
		return nil
	}
	what, dir := "the "+prose.Mark(at.IsBucket(), "bucket's")+prose.Mark(at.IsFriend(), "copy's")+" key", cli.Absolute(destination.Dir(h))
	config, _ := jobs.Load(cmp.Or(os.Getenv(unattended.EnvConfig), filepath.Join(h.Dir, jobs.FileName))) // many machines have no jobs
	for _, j := range config.Jobs {
		if setup.SourcesOfJob(j).CheckKit(dir) != nil {
			return fmt.Errorf("job %s would back up %s; leave it out with: holdfast config change %s --add-exclude %s", j.Name, what, j.Name, shell.Quote(dir))
		}
	}
	return nil
}

func (a *adding) consent(ctx context.Context, t *offsite.Trial) error {
	flag := "yes"
	given, question, hint := a.Yes, "add this copy, with locks? [y/N]", "to agree to the locks, add --yes"
	if !t.Record.Locked {
		flag = "no-locks"
		given, question, hint = a.NoLocks, "add this copy without locks? [y/N]", "to accept a copy without locks, add --no-locks"
	}
	if t.Unproved != nil {
		hint = "make a new bucket with object lock enabled; or, to do without locks, add --no-locks"
	}
	if given || a.dryRun {
		return nil
	}
	if !a.IsInteractive() {
		what := prose.Mark(t.Record.Locked, "locks need") + prose.Mark(!t.Record.Locked, "a copy without locks needs")
		return exit.WithHint(exit.AboutInput(fmt.Errorf("nothing was added: %s your consent", what), flag), exit.Usage, hint)
	}
	answer, err := a.AskLine(ctx, question)
	if err == nil && !isYes(answer) {
		return exit.WithHint(errors.New("nothing was added"), exit.Failed, hint)
	}
	return err
}

func (a *adding) tellAdded(c offsite.Config, t *offsite.Trial) {
	r, lines := t.Record, kitLines(t.Record)
	renewed, err := keptkit.Find(c.Home, c.Profile.Vault).AddPlaces()
	if err != nil {
		a.WarnAs(messages.WarnKitOutdated, "the kit's files on this machine do not name the copy: %v", err)
	}
	newKey, newAddress := t.Changed()
	if !t.Known || newAddress {
		a.tellCalls(r.Address)
	}
	a.Report(messages.OffsiteAdded{ID: r.ID, Address: r.Address.String(), Name: r.FriendName(), Locked: r.Locked, Known: t.Known, KitLines: lines}, func() {
		if t.IsRenamed() {
			a.paragraph("The copy at your friend is now called " + r.FriendName() + ".")
		}
		switch isFriend := r.Address.IsFriend(); {
		case isFriend && newAddress:
			a.paragraph("The copy at " + r.Place() + " has a new address" + prose.Mark(newKey, " and a new key") + ". What is there stays.")
		case isFriend && newKey:
			a.paragraph("The copy at " + r.Place() + " has a new key. What is there stays.")
			return
		case t.IsRenamed():
			return
		case t.Known:
			a.Printf("%s is a copy of this vault already.\n", heading(a.App, r.Settings))
			return
		case isFriend:
			a.tellName(r)
		}
		a.Printf("\nAdd these lines to your recovery kit:\n\n")
		for _, line := range lines {
			a.Printf("  %s\n", line)
		}
		a.Printf("\n")
		if len(renewed) > 0 {
			a.paragraph(a.Sprintf("The kit's files on this machine name the copy now. To print them again: %v", remedy.Command{"vault", "paper"}))
		} else if slices.Contains(keptkit.NotOnPaper(c.Home, c.Profile).Copies, r.Address.String()) {
			a.paragraph(a.Sprintf("When the paper has them, run: %v", remedy.Command{"vault", "paper", "--noted"}))
		}
		if r.Locked && r.Address.IsBucket() {
			a.paragraph("Keep the provider's login off this machine. An intruder can stop the renewals and fake the status, so run this each week on another machine:")
			a.Printf("\n  %v\n\n", remedy.Command{"offsite", "check", r.Address.String(), "--vault", fmt.Sprintf("%.16s", c.Profile.Vault.Hex())})
		}
	})
}

// kitLines have no key. Anyone who finds the paper could otherwise reach the data too.
func kitLines(r destination.Record) []string {
	address := r.Address.String()
	return []string{"copy: " + address, "holdfast recover --phrase-file KIT --target DIR --offsite " + shell.Quote(address)}
}
