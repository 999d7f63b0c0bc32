package setupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
	"holdfast/snapshot/ignorefile"
	"holdfast/vault/jobs"
)

// beginPlan tells the plan which values were typed, and this machine's name and clock.
func (s *session) beginPlan() {
	given := setup.Given{KitFile: s.given("kit"), Schedule: s.given("schedule"), SmallChunks: s.given(setup.SmallChunksKey)}
	for i, t := range waitingTimes {
		given.Times[i] = s.given(t.flag)
	}
	s.plan.Given, s.plan.Host, s.plan.Now = given, cli.Hostname(), s.now
}

// read checks the paths, the flags and the files that they name. It asks no node.
func (s *session) read(ctx context.Context, paths []string) (err error) {
	s.beginPlan()
	files, err := unattended.FindJobs(s.config)
	if err == nil {
		s.plan.Home, err = cli.Home()
	}
	if err != nil {
		return err
	}
	if err := s.offerWays(ctx); err != nil {
		return err
	}
	if err := s.planStore(); err != nil {
		return err
	}
	if s.plan.Sources, err = setup.SourcesOf(paths, s.plan.OwnFolders()); err != nil {
		return exit.WithHint(err, exit.Usage, "name the folders to back up; nothing was made")
	}
	if err := cmp.Or(s.readExclusions(), s.checkFlags(ctx)); err != nil {
		return err
	}
	if s.plan.Draft, err = jobs.OpenDraft(files.Config); err != nil {
		return s.badConfig(err)
	}
	if s.plan.Addrs, err = s.Addresses(s.bootstrap); err != nil {
		return err
	}
	if s.plan.People, err = guarding.GuardiansOf(s.plan.Guardians); err != nil {
		return err
	}
	s.plan.Pages, err = guarding.LanguageOf(s.language)
	return err
}

// checkConfigFolder refuses a file of jobs that could not be saved after the vault is made. Only holdfast's home folder,
// and the folders above it, are created.
func (s *session) checkConfigFolder() error {
	files, err := unattended.FindJobs(s.config)
	if err != nil {
		return err
	}
	home, err := cli.Home()
	if err != nil {
		return err
	}
	folder := filepath.Dir(files.Config)
	if below, err := filepath.Rel(folder, home.Dir); err == nil && filepath.IsLocal(below) {
		return nil
	}
	if _, err := os.Stat(folder); errors.Is(err, fs.ErrNotExist) {
		return exit.WithHint(fmt.Errorf("the jobs cannot be saved in %s, because its folder does not exist", files.Config),
			exit.Usage, "create "+folder+", or name another file with --config; nothing was made")
	}
	return nil
}

func (s *session) badConfig(err error) error {
	return exit.WithHint(err, exit.Config, "correct "+s.plan.Draft.File+", and run the same command again")
}

func (s *session) checkFlags(ctx context.Context) error {
	s.plan.Name, s.plan.KitFile, s.plan.Tell = typed.Plain(s.plan.Name), cli.Absolute(s.plan.KitFile), s.plan.Tell.In(cli.Absolute("."))
	switch {
	case s.plan.NoGuardians && len(s.plan.Guardians) > 0:
		return exit.Usagef("--guardian and --no-guardians exclude each other")
	case s.plan.NoSchedule && (s.given("schedule") || s.given("scheduler")):
		return exit.Usagef("--no-schedule excludes --schedule and --scheduler")
	case len(s.revoke) > 0 && s.plan.Phrase == "":
		return exit.Usagef("--revoke needs --phrase-file")
	case s.plan.NoNotify && s.plan.Tell.HasRoute():
		return exit.Usagef("--no-notify excludes --mail, --webhook and --exec")
	}
	if err := errors.Join(s.plan.Tell.Check(), s.plan.Tell.CheckFiles()); err != nil {
		return exit.UsageError(err)
	}
	if err := cmp.Or(s.pastFlags.Check(), s.offsite.check(s.plan.Churn), s.checkTimes()); err != nil {
		return err
	}
	if s.plan.NoSchedule {
		return nil
	}
	return s.timers.Choose(ctx)
}

// readExclusions checks --ignore-file and --exclude, and makes the patterns mean the same in a job as in this folder.
func (s *session) readExclusions() (err error) {
	if err := ignorefile.CheckName(s.plan.IgnoreFile); err != nil && s.plan.IgnoreFile != "" {
		return exit.BadValue("ignore-file", err)
	}
	if s.plan.Exclude, err = setup.Exclusions(s.plan.Exclude); err != nil {
		return exit.BadValue("exclude", err)
	}
	for _, path := range s.plan.Sources.Paths {
		if slices.Contains(s.plan.Exclude, path) || slices.Contains(s.plan.Exclude, filepath.Base(path)) {
			return exit.BadValue("exclude", fmt.Errorf("it would leave out all of %s", path))
		}
	}
	return nil
}

func checkSchedule(text string) error {
	_, err := jobs.ParseSchedule(text)
	return err
}

// findVault reads the kit and opens the store that the flags name, and then has the plan find the vault.
func (s *session) findVault(ctx context.Context) (err error) {
	if !s.plan.GivesUp() {
		s.plan.Written = setup.LastKit(s.plan.Home)
	}
	if s.plan.Phrase != "" {
		kit, err := s.ReadKit(s.plan.Phrase)
		if err != nil {
			return err
		}
		s.plan.Words = &kit
	}
	if err := s.useStore(ctx); err != nil {
		return err
	}
	hadKit := s.plan.Words != nil
	err = s.plan.FindVault(ctx, setup.Selection{Flag: s.Vault, Ref: s.VaultRef(), Moving: s.moving != nil}, s.Options())
	if hadKit && s.plan.Words == nil {
		s.Warn("--phrase-file is not used, because it has the kit from before the move of vault %s", s.plan.Name)
	}
	return s.refused(err)
}

// refused gives a refusal of app/setup its hint and its exit code. It returns any other error as it is.
func (s *session) refused(err error) error {
	r, isRefusal := errors.AsType[setup.Refusal](err)
	if !isRefusal {
		return err
	}
	const awaitOperators = "run the command again when more operators can be reached or have joined"
	switch r.Reason {
	case setup.SecondVault:
		return exit.WithRemedy(r.Err, exit.Usage, remedy.Stepf("leave out --name and --vault; %v makes further vaults", remedy.Command{"vault", "create"}))
	case setup.OtherKit:
		return exit.WithRemedy(fmt.Errorf("--phrase-file: %w", r.Err), exit.WrongPhrase, remedy.Stepf("give that vault's kit; %v adds another vault to this machine",
			remedy.Command{"vault", "join"}))
	case setup.OnlyReads:
		return exit.WithRemedy(r.Err, exit.Usage,
			remedy.Stepf("add --phrase-file KIT to go on backing up into it"),
			remedy.Stepf("%v carries everything into a new vault", remedy.Command{"vault", "move"}).When("if the kit is lost"))
	case setup.BadName:
		return exit.BadValue("name", r.Err)
	case setup.Unfinished:
		return s.unfinished(r.Err)
	case setup.NotRestored:
		return exit.WithRemedy(r.Err, exit.Usage, remedy.Stepf("restore your files first: %v", remedy.Command{"recover", "--phrase-file", "KIT", "--target", "DIR"}))
	case setup.UnknownOperator:
		return exit.WithHint(fmt.Errorf("--operator: %w", r.Err), exit.Usage, "the same command with --dry-run, and without --operator, lists the operators")
	case setup.OperatorAway:
		return exit.WithHint(r.Err, exit.Network, "run the command again when it can, or leave out its --operator")
	case setup.FewOperators:
		return exit.WithHint(exit.AboutInput(r.Err, "allow-few-operators"), exit.Network, awaitOperators+"; --allow-few-operators accepts less protection")
	case setup.TooFewOperators:
		return exit.WithHint(r.Err, exit.Network, awaitOperators)
	case setup.BadConfig:
		return s.badConfig(r.Err)
	case setup.OtherRoutes:
		return exit.WithHint(r.Err, exit.Usage, "leave out --mail, --webhook and --exec, or edit its [notify] table")
	case setup.BadStore:
		return thisstore.Explain(r.Err)
	case setup.StoreWithoutKeys:
		return exit.WithRemedy(r.Err, exit.Usage,
			remedy.Stepf("set %s as before; or add --phrase-file KIT, for a gateway with --take-over; to get files back first: %v",
				cli.EnvHome, remedy.Command{"recover", "--phrase-file", "KIT", "--store", "DIR"}))
	case setup.StoreLives:
		return exit.WithRemedy(r.Err, exit.Usage, situation.Replace("to replace a disk and keep the backups", "OLD", "NEW"), unplugFirst())
	}
	return err
}

// unfinished is the error of a vault that has a kit, and no profile yet.
func (s *session) unfinished(err error) error {
	return exit.WithHint(fmt.Errorf("the vault is not finished: %w", err), exit.Explain(err).Exit,
		"keep "+s.plan.Written.File+" and run the same command again; to start anew instead, move that file away first")
}

// hintKitInside does not advise to read the kit from standard input: the backup would still take the file.
func (s *installer) hintKitInside(file string) string {
	const orMove = "move that file to another folder, and run the command again; or leave it out"
	quoted := shell.Quote(cli.Absolute(file))
	for _, j := range s.plan.Draft.Jobs {
		if setup.SourcesOfJob(j).CheckKit(file) != nil {
			return orMove + ": " + s.session.command("config", "change", j.Name, "--add-exclude", quoted)
		}
	}
	return orMove + " with --exclude " + quoted
}

// checkKits looks at the kit that is to be written, and at those that are here.
func (s *installer) checkKits() error {
	for _, file := range s.plan.KitsHere() {
		if err := s.plan.CheckOutside(file); err != nil {
			return exit.WithHint(err, exit.Usage, s.hintKitInside(file))
		}
	}
	if s.plan.Start != setup.StartNew || s.session.puts(setup.AskKit) {
		return nil
	}
	if err := s.plan.CheckNewKit(s.plan.KitFile); err != nil {
		return exit.WithHint(err, exit.Usage, "name another file with --kit")
	}
	return nil
}
