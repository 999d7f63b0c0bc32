package setupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/app/backup/servers"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/cmd/holdfast/jobcmd"
	"holdfast/internal/ident"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/node/ownstore"
	"holdfast/recovery/paper"
	"holdfast/recovery/resume"
	"holdfast/store/seats"
	"holdfast/vault/guardian"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
)

// start says how the machine comes to its vault.
type start string

const (
	startNew        start = "new"
	startUnfinished start = "unfinished" // an earlier run has published it, and was cut off
	startKit        start = "kit"        // by --phrase-file, also after a recovery
	startExisting   start = "existing"
)

// plan is what setup has found out before it makes anything.
type plan struct {
	home     local.Home
	addrs    []string // of --bootstrap
	sources  setup.Sources
	draft    jobs.Draft
	jobNames []string         // of the jobs that back up the paths
	unlisted setup.Sources    // what no job backs up yet
	servers  []servers.Server // that run in the paths
	hasSQL   bool             // the paths have an SQLite file or a dump; only looked for if small chunks are to be offered
	old      []history.Device // that this machine may have replaced; only for the plan
	people   []guardian.Public
	pages    paper.Language

	start     start
	carried   bool          // this run fills the vault from an off-site copy, or from one without a quorum
	moving    *mover        // nil unless that move has yet to switch
	formerKit string        // the file of --phrase-file, if it opens the vault before that move
	wasReader bool          // a recovery has let this machine read the vault
	own       ownstore.Plan // zero unless the vault is in a store on this machine
	dead      seats.Layout  // the store that --start-over gives up
	written   setup.Written
	words     *local.Kit   // nil if the kit is not at hand
	first     ident.Signed // the charter of an unfinished vault
	offer     setup.Offer
	chosen    []setup.Operator
	replaced  *ledger.Charter // of the vault that a move leaves; nil in setup
}

// read checks the paths, the flags and the files that they name. It asks no node.
func (s *session) read(ctx context.Context, paths []string) (err error) {
	files, err := jobcmd.FindJobs(s.cmd)
	if err == nil {
		s.home, err = cli.Home()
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
	if s.sources, err = setup.SourcesOf(paths, s.ownFolders()); err != nil {
		return exit.WithHint(err, exit.Usage, "name the folders to back up; nothing was made")
	}
	if err := cmp.Or(s.readExclusions(), s.checkFlags(ctx)); err != nil {
		return err
	}
	if s.draft, err = jobs.OpenDraft(files.Config); err != nil {
		return s.badConfig(err)
	}
	if s.addrs, err = s.Addresses(s.bootstrap); err != nil {
		return err
	}
	if s.people, err = guarding.GuardiansOf(s.guardians); err != nil {
		return err
	}
	s.pages, err = guarding.LanguageOf(s.language)
	return err
}

func (s *session) badConfig(err error) error {
	return exit.WithHint(err, exit.Config, "correct "+s.draft.File+", and run the same command again")
}

func (s *session) checkFlags(ctx context.Context) error {
	s.name, s.kit, s.tell = typed.Plain(s.name), cli.Absolute(s.kit), s.tell.In(cli.Absolute("."))
	switch {
	case s.noGuardians && len(s.guardians) > 0:
		return exit.Usagef("--guardian and --no-guardians exclude each other")
	case s.noSchedule && (s.given("schedule") || s.given("scheduler")):
		return exit.Usagef("--no-schedule excludes --schedule and --scheduler")
	case len(s.revoke) > 0 && s.phrase == "":
		return exit.Usagef("--revoke needs --phrase-file")
	case s.noNotify && s.tell.HasRoute():
		return exit.Usagef("--no-notify excludes --mail, --webhook and --exec")
	}
	if err := errors.Join(s.tell.Check(), s.tell.CheckFiles()); err != nil {
		return exit.UsageError(err)
	}
	if err := cmp.Or(s.pastFlags.Check(), s.offsite.check(s.churn), s.checkTimes()); err != nil {
		return err
	}
	if s.noSchedule {
		return nil
	}
	return s.timers.Choose(ctx)
}

func checkSchedule(text string) error {
	_, err := jobs.ParseSchedule(text)
	return err
}

// findVault derives from what exists how the machine comes to its vault, and which jobs it has for it.
func (s *session) findVault(ctx context.Context) (err error) {
	if !s.givesUp() {
		s.written = setup.LastKit(s.home)
	}
	if s.phrase != "" {
		kit, err := s.ReadKit(s.phrase)
		if err != nil {
			return err
		}
		s.words = &kit
	}
	if err := s.useStore(ctx); err != nil {
		return err
	}
	names, err := s.home.Names()
	switch {
	case err != nil:
	case s.givesUp():
		s.start = startNew
	case len(names) > 0:
		err = s.useProfile(names)
	case s.words != nil:
		s.start, s.name = startKit, cmp.Or(s.name, s.words.Name)
	case s.written.Kit != nil:
		err = s.useUnfinished(ctx)
	default:
		s.start = startNew
	}
	if err != nil {
		return err
	}
	if s.startOver && s.start == startNew {
		s.nameSuccessor()
	}
	s.name = cmp.Or(s.name, s.VaultRef(), setup.NameAfter(cmp.Or(cmp.Or(s.sources.Paths...), gatewayVault), s.home.Taken))
	if err := local.CheckName(s.name); err != nil {
		return exit.Usagef("--name: %w", err)
	}
	if s.startOver {
		s.kit = cmp.Or(s.kit, setup.NewKitFile(s.home, s.name))
	}
	s.kit = cmp.Or(s.kit, filepath.Join(setup.KitDir(s.home), s.name+"-kit.txt"))
	return s.findJobs()
}

func (s *session) useProfile(names []string) error {
	name, err := s.home.Find(cmp.Or(s.Vault, s.name, s.VaultRef()))
	if errors.Is(err, local.ErrNoVault) {
		return exit.WithHint(fmt.Errorf("%w: it is called %s", setup.ErrSecondVault, names[0]), exit.Usage,
			"leave out --name and --vault; holdfast vault create makes further vaults")
	}
	if err != nil {
		return err
	}
	p, err := s.home.Load(name)
	if err != nil {
		return err
	}
	first, err := p.FirstCharter()
	if err != nil {
		return err
	}
	if s.words != nil && isOldKit(s.home, *s.words, p) {
		s.Warn("--phrase-file is not used, because it has the kit from before the move of vault %s", name)
		s.formerKit, s.phrase, s.words = s.phrase, "", nil
	}
	if k := s.words; k != nil && (k.Entropy.OwnerKey().Public() != first.Owner || k.Vault.Defined() && k.Vault != p.Vault) {
		return exit.WithHint(fmt.Errorf("--phrase-file: this is not the kit of vault %s", name), exit.WrongPhrase, "give that vault's kit; holdfast vault join adds another vault to this machine")
	}
	g, err := ledger.ReadGrant(p.Grant)
	s.start, s.name = startExisting, name
	if err != nil || g.Rights.CanAppend() || s.moving != nil {
		return err
	}
	if s.start, s.wasReader = startKit, true; s.words == nil {
		return exit.WithHint(fmt.Errorf("this machine may only read vault %s, as after a recovery", name), exit.Usage, "add --phrase-file KIT to go on backing up into it; if the kit is lost, holdfast vault move carries everything into a new vault")
	}
	return nil
}

func (s *session) useUnfinished(ctx context.Context) (err error) {
	var found bool
	if s.first, found, err = setup.FindCharter(ctx, *s.written.Kit, s.addrs, s.Options()); err != nil {
		return s.unfinished(err)
	}
	if s.start = startNew; found {
		s.start, s.words, s.name = startUnfinished, s.written.Kit, s.written.Kit.Name
	}
	return nil
}

// unfinished is the error of a vault that has a kit, and no profile yet.
func (s *session) unfinished(err error) error {
	return exit.WithHint(fmt.Errorf("the vault is not finished: %w", err), exit.Explain(err).Exit,
		"keep "+s.written.File+" and run the same command again; to start anew instead, move that file away first")
}

func (s *session) jobsOfVault() []jobs.Job {
	return slices.DeleteFunc(slices.Clone(s.draft.Jobs), func(j jobs.Job) bool {
		name, _ := s.home.Find(j.Value("vault")) // a vault that is still to be made is not found
		return cmp.Or(name, j.Value("vault"), s.name) != s.name
	})
}

func (s *session) findJobs() (err error) {
	var rest []string
	s.jobNames, rest = setup.Split(s.jobsOfVault(), s.sources.Paths)
	if s.startOver || s.recalls && len(s.sources.Paths) == 0 {
		s.jobNames = nil
		for _, j := range s.jobsOfVault() {
			s.jobNames = append(s.jobNames, j.Name)
		}
	}
	s.jobNames = resume.Union(s.jobNames, s.resumed)
	s.unlisted, err = setup.SourcesOf(rest, s.ownFolders())
	for _, file := range s.kitsHere() {
		s.unlisted = s.unlisted.WithoutKitOnOtherDisk(file)
	}
	return err
}

func (s *session) needsJob() bool { return len(s.unlisted.Paths) > 0 }

// checkOutside refuses a file with the words that any job would back up.
func (s *session) checkOutside(file string) error {
	for _, j := range s.draft.Jobs {
		if err := setup.SourcesOfJob(j).CheckKit(file); err != nil {
			return fmt.Errorf("%w (job %s)", err, j.Name)
		}
	}
	return setup.Sources{Paths: s.unlisted.Paths, Exclude: slices.Concat(s.unlisted.Exclude, s.exclude)}.CheckKit(file)
}

// hintKitInside does not advise to read the kit from standard input: the backup would still take the file.
func (s *session) hintKitInside(file string) string {
	const orMove = "move that file to another folder, and run the command again; or leave it out"
	quoted := shell.Quote(cli.Absolute(file))
	for _, j := range s.draft.Jobs {
		if setup.SourcesOfJob(j).CheckKit(file) != nil {
			return orMove + ": " + s.command("config", "change", j.Name, "--add-exclude", quoted)
		}
	}
	return orMove + " with --exclude " + quoted
}

// checkNewKit takes no --exclude into account, because more papers are written beside the file.
func (s *session) checkNewKit(file string) error {
	return cmp.Or(s.checkOutside(file), s.unlisted.CheckKit(file), s.checkApartFromStore(file), s.written.CheckPlace(s.home, file))
}

// kitsHere lists the files that are known to have the words. The page of a given kit may have been copied with it.
func (s *session) kitsHere() []string {
	here := s.written.Files()
	given := cmp.Or(s.phrase, s.formerKit)
	if given == "" || given == "-" {
		return here
	}
	page := strings.TrimSuffix(given, filepath.Ext(given)) + ".html"
	if _, err := os.Stat(page); err == nil {
		here = append(here, page)
	}
	return append(here, given)
}

// checkKits looks at the kit that is to be written, and at those that are here.
func (s *session) checkKits() error {
	for _, file := range s.kitsHere() {
		if err := s.checkOutside(file); err != nil {
			return exit.WithHint(err, exit.Usage, s.hintKitInside(file))
		}
	}
	if s.start != startNew || s.puts("kit") {
		return nil
	}
	if err := s.checkNewKit(s.kit); err != nil {
		return exit.WithHint(err, exit.Usage, "name another file with --kit")
	}
	return nil
}
