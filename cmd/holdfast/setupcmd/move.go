package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/app/messages"
	"holdfast/app/move"
	"holdfast/app/setup"
	"holdfast/bucket/table"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/gateway"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// moveFlags are the flags of vault move that setup lacks.
type moveFlags struct {
	strict, at       string
	noSwitch, anyway bool
	late, again      bool
	older            bool
	oldKit           string
	shares           []string
}

// mover is one run of vault move. The session puts setup's questions about the new vault.
type mover struct {
	session *session
	plan    *setup.Plan // the session's
	moveFlags
	move  *move.Move
	shown string // the strict holds and locks that were listed last

	copy     *fromcopy.Copy  // nil unless it is the source
	needed   []ident.CID     // its segments that are carried
	ofSetup  bool            // setup goes on afterwards
	forSetup []messages.Todo // what setup is to list at its end

	retry       remedy.Command // goes on with the move; nil if the typed command does
	toldDeleted move.Deleted   // by an earlier pass of this run
	announced   bool           // this run has shown the kit
	goesFirst   bool           // jobs write to the new vault
	unsaved     bool           // one of them has failed
}

func newMover(s *session) *mover { return &mover{session: s, plan: s.plan} }

// errPlanned ends a dry run.
var errPlanned = errors.New("the move is planned")

// MoveCommand returns holdfast vault move.
func (w Work) MoveCommand(a *cli.App) *cobra.Command {
	var f flags
	var request setup.Request
	var own moveFlags
	c := &cobra.Command{
		Use: "move", Short: "move everything to a new vault with a new kit", Args: cli.Exactly(0),
		Long: "Use it if the kit is lost, the words are stolen, the quorum is gone for good, or the vault has reached\n" +
			"a lifetime limit. It needs a machine that may read, and neither the words nor a quorum.\n\n" +
			"It lists strict holds and locks, makes a vault with the old rules, carries snapshots, objects, holds,\n" +
			"buckets and pins, and reads them back. Then the new vault takes the old one's name on this machine, so\n" +
			"jobs, watch, gateway and access keys follow. It deletes nothing. Run it again after an interruption:\n" +
			"it sends only the differences.\n\n" +
			"While the old vault has no quorum, this machine's jobs run first, and back up into the new vault. If the\n" +
			"nodes have no space for the history, it lists what would stay behind, and asks.\n\n" +
			"With --from-offsite it reads an off-site copy in the place of the old vault's nodes, also on an empty\n" +
			"machine with the old kit, and --store makes a store for the new vault.\n\n" +
			"Exit codes: 0 done; 3 items are lost, and 20 newer data may exist, so this machine was not switched;\n" +
			"8 switched, but a step is left to you; 11 a gateway or a backup still writes to the old vault;\n" +
			"15 no space.\n" +
			"It also exits with 3, after the switch, if the first upload to the copy has not finished.",
		Example: "  holdfast vault move --dry-run\n  holdfast vault move\n  holdfast vault move --yes --leave 09b722fc --leave invoices/junk/\n" +
			"  holdfast vault move --from-offsite /media/usb-monday --phrase-file old-kit.txt --store /mnt/new",
		RunE: func(c *cobra.Command, _ []string) error {
			m := newMover(&session{App: a, work: w, flags: f, set: c.Flags(), plan: &setup.Plan{Request: request}})
			m.moveFlags = own
			return m.explain(c.Context(), m.run(c.Context()))
		},
	}
	f.defineForMove(c.Flags(), &request)
	own.define(c.Flags())
	a.LineFlags(c)
	return c
}

// MoveAgain moves the app's vault, as holdfast vault move --again does.
func (w Work) MoveAgain(ctx context.Context, a *cli.App, yes bool) error {
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	m := newMover(&session{App: a, work: w, set: set, plan: &setup.Plan{}})
	m.retry = remedy.Command{"vault", "move", "--again", "--vault", a.Vault}
	m.session.defineForMove(set, &m.plan.Request) // for the defaults
	m.moveFlags.define(set)
	m.session.yes, m.again = yes, true
	return a.Advised(ctx, "vault move", m.explain(ctx, m.run(ctx)))
}

func (f *flags) defineForMove(fl *pflag.FlagSet, r *setup.Request) {
	fl.BoolVar(&f.yes, "yes", false, "ask nothing: keep the old rules, and carry every strict hold and lock that --leave does not name")
	fl.BoolVarP(&f.timers.Dry, "dry-run", "n", false, "only show what would be carried, and the new vault's operators and rules")
	fl.StringSliceVar(&f.bootstrap, "bootstrap", nil, "for an open network: address of a node, or a file of them (default: the old vault's)")
	f.defineVault(fl, r)
	for i, t := range waitingTimes {
		cli.TermFlag(fl, &r.Times[i], t.flag, "", t.meaning+" (default: the old vault's)")
	}
	f.pastFlags.Define(fl, "the old vault's")
	f.defineFromOffsite(fl)
	f.defineLeftOut(fl, "")
	(*thisstore.Folders)(&r.Store).Flag(fl, "with --from-offsite: make a store for the new vault in this `folder`; repeat for up to 4 disks")
	fl.BoolVar(&r.StartOver, "start-over", false, "with --from-offsite: give up this machine's store, whose disks are dead")
	unattended.ConfigFlag(fl, &f.config)
}

func (f *moveFlags) define(fl *pflag.FlagSet) {
	cli.TermFlag(fl, &f.strict, "strict-holds", "", "how far ahead a strict hold may end, such as 7y (default: the old vault's)")
	fl.StringVar(&f.at, "buckets-at", "", "carry the buckets as they were at this `time`, or newest (default: as in the last run, or newest)")
	fl.BoolVar(&f.noSwitch, "no-switch", false, "carry and read back, but go on using the old vault")
	fl.BoolVar(&f.anyway, "switch-anyway", false, "switch even if items are lost, or newer data may exist")
	fl.BoolVar(&f.late, "late", false, "after the switch: carry what has reached the old vault since")
	fl.StringVar(&f.oldKit, "phrase-file", "", "with --from-offsite: file with the old vault's kit or its 24 words; - for standard input")
	fl.StringArrayVar(&f.shares, "share", nil, "with --from-offsite: a guardian's share or key file; repeat for each guardian")
	fl.BoolVar(&f.older, olderFlag, false, "with --from-offsite: take the kit's vault although the copy also holds a newer one")
	fl.BoolVar(&f.again, "again", false, "move a vault that an earlier move has made")
}

func (m *mover) run(ctx context.Context) error {
	defer cli.CollectSooner()()
	config, err := m.config()
	if err != nil {
		return err
	}
	if !m.session.timers.Dry {
		unlock, err := setup.Lock(ctx, m.plan.Home)
		if errors.Is(err, local.ErrBusy) {
			return exit.WithHint(errors.New("another move or setup is running on this machine"), exit.Busy, "wait until it has finished")
		} else if err != nil {
			return err
		}
		defer unlock()
	}
	if m.session.from.Address != "" {
		return m.moveFromCopy(ctx, config)
	}
	if m.move, err = move.Find(config, m.session.VaultRef(), m.again); err != nil {
		return err
	}
	return m.proceed(ctx)
}

// proceed takes the move that was found as far as the flags allow.
func (m *mover) proceed(ctx context.Context) error {
	m.plan.Name = m.move.Name
	if err := m.choose(); err != nil {
		return err
	}
	m.hintsAbout(m.move.Old)
	out, err := m.move.Run(ctx, move.Request{DryRun: m.session.timers.Dry, NoSwitch: m.noSwitch, Late: m.late, OfSetup: m.ofSetup})
	switch {
	case err != nil:
		return err
	case m.late:
		return m.concludeLate(out)
	case out.AwaitsSwitch:
		m.session.say("The copy is complete. The same command without --dry-run finishes the switch.")
		return nil
	case out.WasDone && m.ofSetup && m.copy != nil:
		return nil
	case out.WasDone:
		defer m.session.Warn("nothing was done now, because vault %s was moved on %s; to move it once more, add --again",
			m.plan.Name, typed.FormatTime(m.move.Switched))
	}
	return m.conclude(out)
}

// config checks the flags, and the files that they name. It asks no node.
func (m *mover) config() (c move.Config, err error) {
	m.session.beginPlan()
	switch {
	case m.plan.NoGuardians && len(m.plan.Guardians) > 0:
		return c, exit.Usagef("--guardian and --no-guardians exclude each other")
	case m.noSwitch && m.anyway:
		return c, exit.Usagef("--no-switch and --switch-anyway exclude each other")
	}
	if err := m.checkFromOffsite(); err != nil {
		return c, err
	}
	c = move.Config{
		Program: "holdfast " + cli.Version(), Review: m.review, Accept: m.accept, Events: m.show,
		BackUp: m.backUpFirst, Short: m.settleShortage, NoRoomCheck: m.session.from.NoRoomCheck,
		Fetching: func(ctx context.Context, received func() int64) func() {
			return progress.Fetching(ctx, m.session.App, received)
		},
		Carrying: func(ctx context.Context, s *vault.Session, run func(backuprun.Backup) error) error {
			return progress.Carrying(ctx, m.session.App, s, run)
		},
	}
	if err := m.readFiles(); err != nil {
		return c, err
	}
	c.Home, c.Jobs = m.plan.Home, m.plan.Draft.File
	c.Options, err = m.session.PromptOptions()
	return c, err
}

// choose adds what the flags leave behind to what earlier runs have.
func (m *mover) choose() (err error) {
	m.move.Choose(m.session.leave, m.session.skip)
	switch m.at {
	case "":
	case "newest":
		m.move.BucketsAt = time.Time{}
	default:
		if m.move.BucketsAt, err = typed.ParsePast(m.at, m.session.Clock()); err != nil {
			return exit.BadValue("buckets-at", err)
		}
	}
	return nil
}

func (m *mover) readFiles() error {
	files, err := unattended.FindJobs(m.session.config)
	if err == nil {
		m.plan.Home, err = cli.Home()
	}
	if err != nil {
		return err
	}
	if m.plan.Draft, err = jobs.OpenDraft(files.Config); err != nil {
		return m.session.badConfig(err)
	}
	if m.plan.Addrs, err = m.session.Addresses(m.session.bootstrap); err != nil {
		return err
	}
	if m.plan.People, err = guarding.GuardiansOf(m.plan.Guardians); err != nil {
		return err
	}
	m.plan.Pages, err = guarding.LanguageOf(m.session.language)
	return err
}

// explain says how a move goes on after each kind of failure.
func (m *mover) explain(ctx context.Context, err error) error {
	short, isShort := errors.AsType[move.NoRoomTodayError](err)
	switch {
	case err == nil:
		return nil
	case isShort:
		return m.adviseForToday(err, short)
	case errors.Is(err, table.ErrFull) && m.move != nil && !m.move.IsOnOwnDisks(): // the count of the room cannot tell a node's volumes apart
		return exit.WithRemedy(err, exit.Full, move.LargerMainVolume("ask the operators for more space", nil))
	case errors.Is(err, errPlanned):
		m.session.Say("nothing was made; next: run the same command without --dry-run")
		return nil
	case ctx.Err() != nil:
		return exit.InterruptedError{Err: exit.WithHint(ctx.Err(), exit.Interrupted, "run the same command again; it sends only what is missing")}
	case errors.Is(err, move.ErrMayNotRead):
		return exit.WithRemedy(err, exit.NoRight,
			remedy.Stepf("run the command on a machine with full rights; or first, with the kit or with guardians' shares: %v",
				remedy.Command{"recover", "--name", fmt.Sprintf("%.54s-read", m.plan.Name), "--phrase-file", "KIT"}))
	case errors.Is(err, move.ErrNotMoved):
		return exit.Usagef("--late is for a vault that has been moved; run the command without it")
	case errors.Is(err, move.ErrNoSuchItem):
		return exit.WithHint(err, exit.Usage,
			"--leave takes what the same command lists with --dry-run; --skip takes a bucket, or 8 digits of a snapshot's ID")
	case errors.As(err, new(*gateway.RunningError)):
		return exit.WithHint(fmt.Errorf("all data so far is carried, but %w", err), exit.Busy,
			"stop the gateway, and run the same command again: it sends only the last differences")
	case errors.Is(err, vault.ErrDeclined):
		return exit.WithRemedy(err, exit.Failed, remedy.Stepf("this machine still uses the old vault; see the flags with %v", remedy.Command{"vault", "move", "--help"}))
	}
	return gateways.ExplainTask(err)
}
