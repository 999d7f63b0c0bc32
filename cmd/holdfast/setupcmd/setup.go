package setupcmd

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/cmd/holdfast/ruleflags"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/remedy"
	"holdfast/recovery/resume"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/local"
)

const defaultSchedule = "daily 03:30"

// flags are the flags of setup that are no part of its setup.Request.
type flags struct {
	language, savedKeys, config string
	bootstrap, revoke           []string
	leave, skip                 []string
	pastFlags                   ruleflags.LongPastFlags
	pastPreset                  longpast.Rule // applies where pastFlags say nothing
	offsite                     offsiteFlags
	from                        fromcopy.Flags
	timers                      unattended.Flags // with --dry-run
	yes, mayMove, leaveHistory  bool
}

// scheduleFlag is the text of a valid schedule.
type scheduleFlag string

// Type is what help calls the value.
func (f *scheduleFlag) Type() string { return "times" }

func (f *scheduleFlag) String() string { return string(*f) }

// Set reads what was typed.
func (f *scheduleFlag) Set(text string) error {
	*f = scheduleFlag(text)
	return checkSchedule(text)
}

// Command returns holdfast setup.
func (w Work) Command(a *cli.App) *cobra.Command {
	var f flags
	var request setup.Request
	c := &cobra.Command{
		Use: "setup PATH...", Short: "set up backups of some folders, from the vault to the first snapshot",
		Args: func(c *cobra.Command, paths []string) error {
			h, homeless := cli.Home()
			continuesJobs := slices.ContainsFunc([]string{"start-over", "phrase-file", "from-offsite", "resume", "decline", "accept-smaller",
				moveFlag, thisnode.SavedKeysFlag, continuousFlag, logKeyFlag}, c.Flags().Changed)
			if continuesJobs || homeless == nil && resume.Any(h) { // the jobs name the paths
				return nil
			}
			return needsPaths(paths)
		},
		Long: "Asks a few questions. Then creates a vault and its kit, tests the notifications, schedules\n" +
			"the backups, makes the first one, and schedules a weekly test of restoring.\n\n" +
			threeWays + "\n\n" +
			"Every question has a flag, and --yes takes the defaults. Run it again after an interruption:\n" +
			"it does only what is missing, and applies exclusions and --schedule to the jobs of the paths.\n" +
			"With --phrase-file, a recovered or new machine goes on backing up into the kit's vault, and\n" +
			"setup offers to revoke the old one. With --from-offsite it first makes a new vault with a new kit\n" +
			"from an off-site copy, as holdfast vault move does. If a recovered vault takes no backups, it offers\n" +
			"that move, and saves today's files before the history.\n\n" +
			"After a recovery it needs no PATH. It shows the lost machine's jobs, alarm routes, off-site copies and\n" +
			"access keys, and asks about each. --yes accepts only the old rules for PATH. It writes a file that you review,\n" +
			"and then pass with --resume. If the lost machine ran a node, setup first asks for its saved keys, and\n" +
			"rebuilds it.\n\n" +
			"--continuous also needs no PATH if a job backs up the database.\n\n" +
			"Exit code 8 means that the backup is saved, but another step has failed.",
		Example: "  holdfast setup ~/shop --store /mnt/a --store /mnt/b\n  holdfast setup /srv/shop\n  holdfast setup /srv/shop --yes --mail anna@example.org\n" +
			"  holdfast setup /var/lib/postgresql --continuous\n  holdfast setup /srv/shop --phrase-file kit.txt",
		RunE: func(c *cobra.Command, paths []string) error {
			shared := &session{App: a, work: w, flags: f, set: c.Flags(), plan: &setup.Plan{Request: request}}
			s := &installer{session: shared, plan: shared.plan, lost: &resumer{session: shared, plan: shared.plan}}
			shared.timers.Lingers = true // scheduleStep sees to it
			return s.run(c.Context(), paths)
		},
	}
	f.define(c.Flags(), &request)
	return c
}

// needsPaths shows the ways to start to a person who has typed only the verb.
func needsPaths(paths []string) error {
	if len(paths) > 0 {
		return nil
	}
	return exit.WithRemedy(errors.New("name the folders to back up: holdfast setup PATH"), exit.Usage, exit.Explain(errNowhere()).Hint...)
}

func (f *flags) define(fl *pflag.FlagSet, r *setup.Request) {
	fl.BoolVar(&f.yes, "yes", false, "take the default for every question that no flag answers")
	(*thisstore.Folders)(&r.Store).Flag(fl, "start alone, and keep the backups in this `folder`; repeat for up to 4 disks")
	fl.BoolVar(&r.StartOver, "start-over", false, "the store's disks are dead: begin a new vault in --store, and keep the jobs")
	fl.StringArrayVar(&r.Exclude, "exclude", nil, "leave out this `pattern`: *.tmp anywhere, /srv/tmp from the root; can be repeated")
	fl.StringVar(&r.IgnoreFile, "ignore-file", "", "in each folder, leave out what the file of this `name` lists, by git's rules")
	fl.StringVar(&r.Name, "name", "", "name of the vault (default: after the first PATH, or the kit's)")
	fl.StringSliceVar(&f.bootstrap, "bootstrap", nil, "for an open network, or if the vault's nodes were replaced: address or line of a node, or a file of them")
	f.defineVault(fl, r)
	f.defineTimes(fl, r)
	f.offsite.define(fl)
	f.defineFromOffsite(fl)
	fl.BoolVar(&f.mayMove, moveFlag, false, "if the vault will never take backups again: back up into a new one, and then carry the history there")
	f.defineLeftOut(fl, "with --"+fromOffsiteFlag+" or --"+moveFlag+": ")
	fl.StringVar(&r.Phrase, "phrase-file", "", "file with the kit of an existing vault, or its 24 words; - for standard input")
	fl.StringArrayVar(&f.revoke, "revoke", nil, "with --phrase-file: revoke this old machine, by name or key, before the first backup")
	fl.BoolVar(&r.FullRights, fullRightsFlag, false, "with --phrase-file: full rights and no quota (default: those of the machine that this one replaces)")
	fl.StringVar(&f.savedKeys, thisnode.SavedKeysFlag, "", "rebuild the lost machine's node from this `file` of holdfast node save-keys")
	defineResume(fl, r)
	fl.Lookup("as-of").Usage = "offer the lost machine's settings of this `time`, such as 3d; with --" + fromOffsiteFlag + ", leave out all later uploads"
	fl.BoolVar(&r.NoDumps, "no-dumps", false, "add no job for a PostgreSQL or MySQL that runs in the folders")
	defineLogs(fl, r)
	fl.BoolVar(&r.SmallChunks, setup.SmallChunksKey, false, "have the jobs send only what has changed in databases; in a store of your own they do so anyway")
	r.Schedule = defaultSchedule
	fl.Var((*scheduleFlag)(&r.Schedule), "schedule", `when to back up, such as "mon-fri 22:00" or "every 6h"`)
	fl.BoolVar(&r.NoSchedule, "no-schedule", false, "install no timer: another program starts the backups")
	f.timers.Add(fl, unattended.Schedulers)
	fl.Lookup("dry-run").Usage = "only show where the data would go, the waiting times and the defaults"
	unattended.RouteFlags(fl, &r.Tell)
	fl.BoolVar(&r.NoNotify, "no-notify", false, "tell no one when a backup fails")
	unattended.ConfigFlag(fl, &f.config)
}

// defineVault adds the flags about a new vault that setup and vault move share.
func (f *flags) defineVault(fl *pflag.FlagSet, r *setup.Request) {
	fl.StringArrayVar(&r.Operators, "operator", nil, "an operator to store with, by name or fingerprint; repeat for each (default: all)")
	fl.BoolVar(&r.AllowFew, "allow-few-operators", false, "create the vault even with fewer than 4 operators")
	fl.StringSliceVar(&r.Guardians, "guardian", nil, guarding.NameHelp+"; repeat for each guardian, at least twice")
	fl.IntVar(&r.Threshold, "threshold", 0, "number of guardians needed to recover the vault or approve a request (default: a majority)")
	fl.BoolVar(&r.NoGuardians, "no-guardians", false, "create the vault without guardians")
	fl.StringVar(&r.KitFile, "kit", "", "where to write the kit (default: the folder kit in holdfast's home folder)")
	guarding.LanguageFlag(fl, &f.language)
}

// session is what setup, vault move and a gateway's first start share: the plan, the terminal, the questions about a
// new vault, and the steps that make it.
type session struct {
	*cli.App
	flags
	work Work
	set  *pflag.FlagSet // in which the flags are defined
	plan *setup.Plan
	report

	moving     *mover            // nil unless setup has begun a move that has yet to switch
	summarizes bool              // a person has confirmed the operators, so one summary settles most other questions
	brief      bool              // see fitsOneScreen
	typedKey   fromcopy.TypedKey // of --from-offsite
}

// installer is one run of holdfast setup.
type installer struct {
	session   *session
	plan      *setup.Plan // the session's
	lost      *resumer
	copyLacks error // see mover.errUnfinished
	logSite   setup.LogSite
}

func (s *session) folders() thisstore.Folders { return s.plan.Store }

func (s *session) given(flag string) bool { return s.set.Changed(flag) }

func (s *session) now() time.Time { return s.Options().WithDefaults().Now() }

func (s *session) lock(ctx context.Context) (unlock func(), err error) {
	if unlock, err = setup.Lock(ctx, s.plan.Home); errors.Is(err, local.ErrBusy) {
		err = exit.WithHint(errors.New("another holdfast setup is running on this machine"), exit.Busy, "wait until it has finished")
	}
	return unlock, err
}

func (s *installer) run(ctx context.Context, paths []string) error {
	s.plan.Recalls = true
	if err := cmp.Or(s.lost.readResumeFlags(), s.session.checkSavedKeys(), s.session.checkConfigFolder(), s.session.checkLogFlags(), s.session.checkFullRights()); err != nil {
		return err
	}
	if done, err := s.startFromCopy(ctx, paths); done || err != nil {
		return err
	}
	if done, err := s.startMove(ctx, paths); done || err != nil {
		return err
	}
	if err := s.session.read(ctx, paths); err != nil {
		return err
	}
	if err := s.session.findVault(ctx); err != nil {
		return err
	}
	if s.plan.Start == setup.StartExisting && s.session.given("bootstrap") && !s.session.timers.Dry {
		if err := access.MeetBootstrap(ctx, s.session.App, s.plan.Home, s.plan.Name, s.plan.Addrs); err != nil {
			return err
		}
	}
	if s.plan.Start == setup.StartNew && s.session.savedKeys != "" {
		return exit.WithRemedy(errors.New("--saved-keys needs a vault that exists"), exit.Usage,
			remedy.Stepf("add --phrase-file KIT; or rebuild only the node: %v", remedy.Command{"node", "resume", "--saved-keys", "FILE"}))
	}
	if s.plan.Start == setup.StartNew && !s.plan.StartOver && len(paths) == 0 {
		return needsPaths(paths)
	}
	s.session.brief = s.fitsOneScreen()
	if err := s.decide(ctx); err != nil {
		return err
	}
	if s.session.timers.Dry {
		s.lost.showReviewed()
		unattended.SayDry(s.session.App)
		return nil
	}
	unlock, err := s.session.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if !s.plan.NoSchedule {
		unattended.FollowProgram(ctx, s.session.App)
	}
	wanted := slices.Clone(s.plan.Chosen)
	if err := s.session.vaultStep(ctx); err != nil {
		return err
	}
	s.session.noteMissed(wanted)
	s.tellGuardians(ctx)
	err = s.laterSteps(ctx)
	s.lost.nameNotResumed()
	if ctx.Err() != nil {
		err = exit.InterruptedError{Err: exit.WithHint(ctx.Err(), exit.Interrupted, "the vault exists; run the same command again, and it does what is missing")}
	}
	return s.conclude(err)
}
