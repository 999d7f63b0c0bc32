package setupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/pflag"

	"holdfast/app/move"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/recovery/download"
	"holdfast/recovery/offline"
	"holdfast/recovery/room"
	"holdfast/store/seats"
)

// This file holds vault move --from-offsite: a new vault, and with --store a new store, from an off-site copy.

const (
	fromOffsiteFlag = "from-offsite"
	olderFlag       = "older-vault"
)

// defineFromOffsite adds the flags that name the copy, for setup and vault move.
func (f *flags) defineFromOffsite(fl *pflag.FlagSet) {
	f.from.Add(fl, fromOffsiteFlag, "the vault's disks or nodes are gone: fill a new vault from the off-site copy at this `address`")
	f.from.AddAsOf(fl)
	f.defineBranches(fl)
	f.from.AddNoRoomCheck(fl)
	fl.StringVar(&f.from.CopyTo, "copy-to", "", "with --"+fromOffsiteFlag+": keep the download in this `folder` (default: the cache, until the end)")
}

// defineLeftOut adds the flags that the review of a move advises, each with a condition in front of its help.
func (f *flags) defineLeftOut(fl *pflag.FlagSet, condition string) {
	fl.StringArrayVar(&f.leave, "leave", nil, condition+"carry a snapshot's ID, BUCKET or BUCKET/PREFIX without its strict hold or locks; can be repeated")
	fl.StringArrayVar(&f.skip, "skip", nil, condition+"do not carry the snapshot or held state with this ID, or this bucket; can be repeated")
	fl.BoolVar(&f.leaveHistory, leaveHistoryFlag, false, "in a move: switch even if there is no space for the history, which then stays in the old vault")
}

// checkFromOffsite refuses the flags that mean nothing without a copy.
func (m *mover) checkFromOffsite() error {
	if m.session.from.Address != "" && m.late {
		return exit.Usagef("--late cannot be used with --%s", fromOffsiteFlag)
	}
	if m.session.from.Address == "" && m.older {
		return exit.Usagef("--%s needs --%s", olderFlag, fromOffsiteFlag)
	}
	needsCopy := len(m.plan.Store)+len(m.shares) > 0 || m.oldKit+m.session.from.CopyTo != "" || m.plan.StartOver
	if m.session.from.Address == "" && needsCopy {
		return exit.Usagef("--store, --start-over, --phrase-file, --share and --copy-to need --%s", fromOffsiteFlag)
	}
	return cmp.Or(m.session.from.Check(m.session.set), m.session.checkBranches())
}

// moveFromCopy is run for a copy. A download in the cache goes when the move is finished.
func (m *mover) moveFromCopy(ctx context.Context, config move.Config) error {
	if err := m.planNewStore(); err != nil {
		return err
	}
	again := m.again || m.plan.GivesUp() // the vault of a finished move has died too
	key, name, err := m.keyOfCopy(ctx, config, again)
	if err != nil {
		return err
	}
	if m.copy, ctx, err = fromcopy.Open(ctx, m.session.App, m.session.from, key); err != nil {
		return err
	}
	config.Copy, config.Branch, config.OtherBranch = m.copy.Copy, m.session.from.Branch, move.Answer(m.session.from.OtherBranch)
	config.CopyAt = m.copy.Address
	config.CopyAsOf = m.copy.AsOf
	if !m.copy.AsOf.IsZero() {
		config.WholeCopy = m.copy.Whole
	}
	if name == "" {
		name = m.copy.VaultName(ctx, key)
	}
	if m.move, err = move.FindOfCopy(config, name, again); err == nil {
		err = m.checkKitIsNewest()
	}
	if err == nil {
		if failed := m.copy.FindUnarrived(ctx, config.Home.Cache); failed != nil && ctx.Err() == nil {
			m.session.Warn("cannot tell whether a newer backup has begun to reach the copy: %v", failed)
		}
		err = fromcopy.ExplainBranch(m.copy.Explain(m.proceed(ctx)))
	}
	if m.move != nil && m.move.Stage == move.Moved && m.session.from.CopyTo == "" {
		return errors.Join(err, m.copy.Discard())
	}
	m.copy.Close()
	return err
}

// errUnfinished is the result of a move that has carried all of a copy whose first upload, or newest one, has not finished.
func (m *mover) errUnfinished() error {
	if m.copy == nil {
		return nil
	}
	const done = "the new vault has what had arrived, but lacks the newest backups"
	if err := m.copy.Unfinished.Err(done); err != nil || len(m.copy.Unarrived) == 0 {
		return err
	}
	return exit.WithRemedy(fmt.Errorf("%s: %w", done, download.ErrUnarrived), exit.Lost,
		remedy.Stepf("keep the old copy and its kit, and the old disks if you have them; %v shows what the copy has of those backups",
			remedy.Command{"recover", "--offsite", "with", "--list"}))
}

// checkKitIsNewest comes before anything is made. Setup and a repeated move only warn: their owner has seen the data.
func (m *mover) checkKitIsNewest() error {
	isChosen := m.older || m.again || m.ofSetup
	if isChosen || !m.move.HasNewerVault() {
		return nil
	}
	return exit.WithHint(errors.New("nothing was made, because this kit may be outdated and bring old data back"), exit.WrongPhrase,
		"give the newer vault's kit; if that vault is a mistake, an intruder's or another machine's, add --"+olderFlag)
}

// keyOfCopy names the vault by this machine's profile, if that may read and no kit is given.
func (m *mover) keyOfCopy(ctx context.Context, config move.Config, again bool) (key offline.Config, name string, _ error) {
	if m.oldKit == "" && len(m.shares) == 0 {
		if own, err := move.Find(config, m.session.VaultRef(), again); err == nil && own.MayRead() {
			return offline.Config{Vault: own.Old}, own.Name, nil
		}
	}
	s, err := access.ReadSecrets(ctx, m.session.App, m.oldKit, m.shares)
	return offline.Config{Vault: s.Kit.Vault, Entropy: s.Kit.Entropy, Shares: s.Shares}, cmp.Or(m.plan.Name, s.Kit.Name), err
}

// planNewStore checks the folders of --store, and writes nothing.
func (m *mover) planNewStore() error {
	if err := m.session.planStore(); err != nil {
		return err
	}
	if m.plan.Own.Adopted {
		return exit.WithRemedy(errors.New("the folders of --store hold a store already"), exit.Usage,
			remedy.Stepf("name an empty folder"),
			remedy.Command{"recover", "--phrase-file", "KIT", "--store", "DIR"}.Step().When("if that store still works"))
	}
	return nil
}

// makeNewStore makes the store of --store, which the questions about the new vault need.
func (m *mover) makeNewStore(ctx context.Context) (err error) {
	if len(m.plan.Store) == 0 {
		return nil
	}
	if m.session.timers.Dry {
		m.session.say("\nThe new store would be made in %s.", prose.Some(m.plan.Store))
		return errPlanned
	}
	if m.plan.GivesUp() {
		store, err := thisstore.Of(m.session.App)
		if err == nil {
			err = store.GiveUp(ctx, nil)
		}
		if err != nil {
			return thisstore.Explain(err)
		}
		m.session.say("\nThe old store is set aside.")
		m.plan.Dead = seats.Layout{}
	}
	if m.plan.Addrs, err = m.session.folders().Apply(ctx, m.session.App); err != nil {
		return err
	}
	return thisstore.Start(ctx)
}

// announceCopy says what the move has to download, and warns of what an earlier run has carried.
func (m *mover) announceCopy(s move.Survey) error {
	if m.copy == nil {
		return nil
	}
	if err := m.reviewBranches(s); err != nil {
		return err
	}
	if m.move.Created() && !m.move.AsOf.Equal(m.copy.AsOf) && !m.copy.AsOf.IsZero() {
		m.session.Warn("snapshots that an earlier run has carried stay in the new vault, also if they were uploaded after that time; check %v afterwards",
			remedy.Command{"snapshots"})
	}
	if m.copy.AsOf.IsZero() && (!m.move.Created() || !m.move.AsOf.IsZero()) {
		m.session.say("That is the copy's newest state. After a break-in, add --as-of with a time before it; %v shows the uploads.",
			remedy.Command{"recover", "--offsite", "with", "--list"})
	}
	if d := s.Deleted; m.copy.AsOf.IsZero() && d != m.toldDeleted {
		m.toldDeleted = d
		m.session.Warn("left out as deleted, although the copy still has their data: %s and %s; if an intruder deleted them, add --as-of with a time before the break-in; %v shows the uploads",
			prose.Plural(d.Snapshots, "snapshot"), prose.Plural(d.States, "bucket state"), remedy.Command{"recover", "--offsite", "with", "--list"})
	}
	m.move.AsOf = m.copy.AsOf
	m.needed = slices.DeleteFunc(m.copy.Segments(), s.IsReleased)
	if err := m.copy.Announce(fromcopy.Data, m.copy.CostOf(m.needed), 0); err != nil {
		return err
	}
	stored := m.copy.SizeWithout(s.IsReleased) * seats.Count / seats.Readable
	m.session.line("space needed for the new vault, with its redundancy: about %s", prose.FormatSize(stored))
	if m.move.Created() || len(m.session.skip) > 0 { // it needs an unknown part of that
		return nil
	}
	return m.session.from.CheckRoom(append(m.roomInStore(stored), m.copy.RoomFor(m.copy.CostOf(m.needed))))
}

// roomInStore divides the bytes of a vault among the seats of the store that --store makes.
func (m *mover) roomInStore(stored int64) (needs []room.Need) {
	if len(m.plan.Store) == 0 { // other machines may share the load

		return nil
	}
	for _, seat := range m.plan.Own.Seats {
		if path := m.plan.Own.FolderOf(seat).Path; path != "" {
			needs = append(needs, room.Need{For: "the new store", Path: path, Bytes: stored / seats.Count, Usable: seats.RoomForBackups})
		}
	}
	return needs
}

// concludeCopy is the end of a move from a copy.
func (m *mover) concludeCopy(r move.Result) {
	m.session.say("\nVault %s is a new vault now, with a new kit. Keep the old kit too: only it opens the old copy.", m.plan.Name)
	if m.move.HasOld() {
		m.session.say("Jobs, watch, gateway and access keys follow. The old vault's keys stay on this machine as %s.", m.move.OldName)
		if len(m.plan.Store) == 0 {
			m.session.say("If the old vault's nodes have backups that never reached the copy, add them with: %v", remedy.Command{"vault", "move", "--late"})
		}
	}
	m.session.say("The snapshots have new IDs.%s", prose.Mark(r.Behind.Past, " A rewind of the buckets reaches back only to now, and to held states."))
}

// startFromCopy is setup's first step with --from-offsite. It runs the move with the flags that both commands have,
// and leaves setup a machine that has its vault. Done says that a dry run has ended.
func (s *installer) startFromCopy(ctx context.Context, paths []string) (done bool, _ error) {
	if s.session.from.Address == "" {
		if s.session.from.CopyTo != "" {
			return false, exit.Usagef("--copy-to needs --%s", fromOffsiteFlag)
		}
		if len(s.session.leave)+len(s.session.skip) > 0 && !s.session.mayMove {
			return false, exit.Usagef("--leave and --skip need --%s or --%s", fromOffsiteFlag, moveFlag)
		}
		return false, cmp.Or(s.session.from.Check(s.session.set), s.session.checkBranches())
	}
	if err := s.checkBeforeMove(ctx, paths); err != nil {
		return false, err
	}
	m := s.mover()
	m.oldKit = s.plan.Phrase
	if err := m.explain(ctx, m.run(ctx)); err != nil || s.session.timers.Dry {
		return true, err
	}
	s.adopt(m)
	s.session.typedKey, s.copyLacks = m.copy.TypedKey, m.errUnfinished()
	s.session.left, s.plan.Carried = append(s.session.left, m.forSetup...), len(m.forSetup) > 0
	return false, nil
}

// checkBeforeMove finds the mistakes that would otherwise end setup after the long part.
func (s *installer) checkBeforeMove(ctx context.Context, paths []string) error {
	sources, err := setup.SourcesOf(paths, nil)
	if err == nil && sources.FirstEmpty() != "" {
		err = fmt.Errorf("%s holds no data, and a snapshot without it would become the vault's newest", sources.FirstEmpty())
	}
	if err != nil {
		restore := remedy.Command{"recover"}
		if s.session.from.Address != "" {
			restore = restore.With("--offsite", s.session.from.Address)
		}
		return exit.WithHint(err, exit.Usage, "restore your files first: "+restore.With("--phrase-file", "KIT", "--target", "DIR").String())
	}
	if len(s.session.revoke) > 0 {
		return exit.Usagef("--revoke cannot be used with --%s or a move: no old machine belongs to the new vault", fromOffsiteFlag)
	}
	if err := s.session.checkFlags(ctx); err != nil || s.plan.KitFile == "" {
		return err
	}
	return sources.CheckKit(s.plan.KitFile)
}
