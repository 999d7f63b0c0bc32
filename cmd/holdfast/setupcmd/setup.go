package setupcmd

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/cmd/holdfast/jobcmd"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/cmd/holdfast/vaultcmd"
	"holdfast/internal/notify"
	"holdfast/recovery/resume"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/local"
)

const defaultSchedule = "daily 03:30"

// flags are the flags of setup. An answer to a question replaces its flag's default.
type flags struct {
	store                                   thisstore.Folders
	name, kit, phrase, language, schedule   string
	bootstrap, operators, guardians, revoke []string
	exclude, leave, skip                    []string
	smallChunks                             bool
	ignoreFile                              string
	threshold                               int
	times                                   [len(waitingTimes)]string
	strictLimit                             time.Duration
	churn                                   bool // only for a gateway
	pastFlags                               vaultcmd.LongPastFlags
	offsite                                 offsiteFlags
	from                                    fromcopy.Flags
	pastPreset                              longpast.Rule // applies where pastFlags say nothing
	tell                                    notify.Config
	timers                                  unattended.Flags // with --dry-run
	resumeFlags
	mayMove, leaveHistory                      bool
	yes, few, startOver                        bool
	noGuardians, noSchedule, noNotify, noDumps bool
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
func Command(a *cli.App) *cobra.Command {
	var f flags
	c := &cobra.Command{
		Use: "setup PATH...", Short: "set up backups of some folders, from the vault to the first snapshot", GroupID: cli.GroupMerchant,
		Args: func(c *cobra.Command, paths []string) error {
			h, homeless := cli.Home()
			continuesJobs := slices.ContainsFunc([]string{"start-over", "phrase-file", "from-offsite", "resume", "decline", "accept-smaller", moveFlag}, c.Flags().Changed)
			if continuesJobs || homeless == nil && resume.Any(h) { // the jobs name the paths
				return nil
			}
			return needsPaths(c, paths)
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
			"access keys, and asks about each. --yes accepts none of them: it writes a file that you review,\n" +
			"and then pass with --resume.\n\n" +
			"Exit code 8 means that the backup is saved, but another step has failed.",
		Example: "  holdfast setup ~/shop --store /mnt/a --store /mnt/b\n  holdfast setup /srv/shop\n  holdfast setup /srv/shop --yes --mail anna@example.org\n  holdfast setup /srv/shop --phrase-file kit.txt",
		RunE: func(c *cobra.Command, paths []string) error {
			s := &session{App: a, flags: f, cmd: c}
			s.timers.Lingers = true // scheduleStep sees to it
			return s.run(c.Context(), paths)
		},
	}
	f.define(c)
	return c
}

// needsPaths shows the ways to start to a person who has typed only the verb.
func needsPaths(_ *cobra.Command, paths []string) error {
	if len(paths) > 0 {
		return nil
	}
	return exit.WithHint(errors.New("name the folders to back up: holdfast setup PATH"), exit.Usage, exit.Explain(errNowhere()).Hint)
}

func (f *flags) define(c *cobra.Command) {
	fl := c.Flags()
	fl.BoolVar(&f.yes, "yes", false, "take the default for every question that no flag answers")
	f.store.Flag(c, "start alone, and keep the backups in this `folder`; repeat for up to 4 disks")
	fl.BoolVar(&f.startOver, "start-over", false, "the store's disks are dead: begin a new vault in --store, and keep the jobs")
	fl.StringArrayVar(&f.exclude, "exclude", nil, "leave out this `pattern`: *.tmp anywhere, /srv/tmp from the root; can be repeated")
	fl.StringVar(&f.ignoreFile, "ignore-file", "", "in each folder, leave out what the file of this `name` lists, by git's rules")
	fl.StringVar(&f.name, "name", "", "name of the vault (default: after the first PATH, or the kit's)")
	fl.StringSliceVar(&f.bootstrap, "bootstrap", nil, "for an open network: address of a node, or a file with one address per line")
	f.defineVault(c)
	f.defineTimes(fl)
	f.offsite.define(fl)
	f.defineFromOffsite(fl)
	fl.BoolVar(&f.mayMove, moveFlag, false, "if the vault will never take backups again: back up into a new one, and then carry the history there")
	f.defineLeftOut(fl, "with --"+fromOffsiteFlag+" or --"+moveFlag+": ")
	fl.StringVar(&f.phrase, "phrase-file", "", "file with the kit of an existing vault, or its 24 words; - for standard input")
	fl.StringArrayVar(&f.revoke, "revoke", nil, "with --phrase-file: revoke this old machine, by name or key, before the first backup")
	f.defineResume(fl)
	fl.Lookup("as-of").Usage = "offer the lost machine's settings of this `time`, such as 3d; with --" + fromOffsiteFlag + ", leave out all later uploads"
	fl.BoolVar(&f.noDumps, "no-dumps", false, "add no job for a PostgreSQL or MySQL that runs in the folders")
	fl.BoolVar(&f.smallChunks, setup.SmallChunksKey, false, "have the jobs send only what has changed in databases; in a store of your own they do so anyway")
	f.schedule = defaultSchedule
	fl.Var((*scheduleFlag)(&f.schedule), "schedule", `when to back up, such as "mon-fri 22:00" or "every 6h"`)
	fl.BoolVar(&f.noSchedule, "no-schedule", false, "install no timer: another program starts the backups")
	f.timers.Add(c, unattended.Schedulers)
	fl.Lookup("dry-run").Usage = "only show where the data would go, the waiting times and the defaults"
	unattended.RouteFlags(c, &f.tell)
	fl.BoolVar(&f.noNotify, "no-notify", false, "tell no one when a backup fails")
	jobcmd.ConfigFlag(c)
}

// defineVault adds the flags about a new vault that setup and vault move share.
func (f *flags) defineVault(c *cobra.Command) {
	fl := c.Flags()
	fl.StringArrayVar(&f.operators, "operator", nil, "an operator to store with, by name or fingerprint; repeat for each (default: all)")
	fl.BoolVar(&f.few, "allow-few-operators", false, "create the vault even with fewer than 4 operators")
	fl.StringSliceVar(&f.guardians, "guardian", nil, guarding.NameHelp+"; repeat for each guardian, at least twice")
	fl.IntVar(&f.threshold, "threshold", 0, "number of guardians needed to recover the vault or approve a request (default: a majority)")
	fl.BoolVar(&f.noGuardians, "no-guardians", false, "create the vault without guardians")
	fl.StringVar(&f.kit, "kit", "", "where to write the kit (default: the folder kit in holdfast's home folder)")
	guarding.LanguageFlag(c, &f.language)
}

// session is one run of setup.
type session struct {
	*cli.App
	flags
	cmd *cobra.Command
	plan
	report
	resumption

	summarizes bool              // a person has confirmed the operators, so one summary settles most other questions
	brief      bool              // see fitsOneScreen
	typedKey   fromcopy.TypedKey // of --from-offsite
	copyLacks  error             // see mover.errUnfinished
}

func (s *session) given(flag string) bool { return s.cmd.Flags().Changed(flag) }

func (s *session) now() time.Time { return s.Options().WithDefaults().Now() }

func (s *session) lock(ctx context.Context) (unlock func(), err error) {
	if unlock, err = setup.Lock(ctx, s.home); errors.Is(err, local.ErrBusy) {
		err = exit.WithHint(errors.New("another holdfast setup is running on this machine"), exit.Busy, "wait until it has finished")
	}
	return unlock, err
}

func (s *session) run(ctx context.Context, paths []string) error {
	s.recalls = true
	if err := s.readResumeFlags(); err != nil {
		return err
	}
	if done, err := s.startFromCopy(ctx, paths); done || err != nil {
		return err
	}
	if done, err := s.startMove(ctx, paths); done || err != nil {
		return err
	}
	if err := s.read(ctx, paths); err != nil {
		return err
	}
	if err := s.findVault(ctx); err != nil {
		return err
	}
	if s.start == startNew && !s.startOver && len(paths) == 0 {
		return needsPaths(s.cmd, paths)
	}
	s.brief = s.fitsOneScreen()
	if err := s.decide(ctx); err != nil {
		return err
	}
	if s.timers.Dry {
		s.showReviewed()
		unattended.SayDry(s.App)
		return nil
	}
	unlock, err := s.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if !s.noSchedule {
		unattended.FollowProgram(ctx, s.App)
	}
	wanted := slices.Clone(s.chosen)
	if err := s.vaultStep(ctx); err != nil {
		return err
	}
	s.noteMissed(wanted)
	s.tellGuardians(ctx)
	err = s.laterSteps(ctx)
	s.nameNotResumed()
	if ctx.Err() != nil {
		err = exit.InterruptedError{Err: exit.WithHint(ctx.Err(), exit.Interrupted, "the vault exists; run the same command again, and it does what is missing")}
	}
	return s.conclude(err)
}
