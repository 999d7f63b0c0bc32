package setupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/app/move"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/recovery/keptkit"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// offsiteTime is how long a start waits for the provider of an off-site copy.
const offsiteTime = time.Minute

// churnTimes are the waiting times of --churn.
var churnTimes = map[int]string{setup.Retention: "0", setup.Trash: "10min", setup.Expiry: "2h"}

// GatewayVault gives the machine a vault in a store, as setup --yes does, but no job and no service.
type GatewayVault struct{ s gatewayStart }

// gatewayStart is the part of setup that a gateway runs.
type gatewayStart struct {
	session *session
	plan    *setup.Plan // the session's
}

// NewGatewayVault returns one with setup's defaults.
func (w Work) NewGatewayVault() GatewayVault {
	s := &session{work: w, set: pflag.NewFlagSet("", pflag.ContinueOnError), plan: &setup.Plan{}}
	s.define(s.set, &s.plan.Request)
	s.set.BoolVar(&s.plan.Churn, "churn", false, "for a cache or a registry: free deleted data within hours, and give up rewinds, monthly states and the alarm for losses")
	s.set.BoolVar(&s.offsite.locks, offsiteLocksFlag, false, "for a vault without retention: agree to locks on the off-site copy, which keep all that is written for up to 90 days")
	s.set.BoolVar(&s.offsite.further, destination.FurtherFlag, false, "begin a further vault although the off-site copy holds an earlier one")
	return GatewayVault{gatewayStart{s, s.plan}}
}

// Flags lends setup's flags for a new vault to another command, and returns their names.
func (g GatewayVault) Flags(c *cobra.Command) []string {
	names := []string{"long-past", "keep-monthly", "keep-yearly", "strict-holds", "churn", offsiteFlag, offsiteKeyFlag, offsiteLocksFlag, offsiteNoLocksFlag, destination.FurtherFlag}
	for _, t := range waitingTimes {
		names = append(names, t.flag)
	}
	for _, name := range names {
		c.Flags().AddFlag(g.s.session.set.Lookup(name))
	}
	return names
}

// Make makes the vault unless the machine has it, and reports whether it is for data that churns. With a kit it joins
// that kit's vault. It leaves standard output to the gateway.
func (g GatewayVault) Make(ctx context.Context, a *cli.App, folders thisstore.Folders, words *local.Kit) (churns bool, err error) {
	if !a.JSON {
		defer a.Divert()()
	}
	s := g.s
	s.session.App, s.plan.Store, s.plan.Words = a, folders, words
	s.session.yes, s.plan.NoSchedule = true, true
	s.presetChurn()
	if err := folders.PrepareVolume(a); err != nil {
		return false, err
	}
	if err := s.session.read(ctx, nil); err != nil {
		return false, err
	}
	if move.IsFilling(s.plan.Home) {
		return false, exit.WithRemedy(errors.New("the store is not yet filled from the off-site copy, so nothing is served"), exit.Usage,
			remedy.Stepf("let %v", remedy.Command{"vault", "move", "--from-offsite", "finish"}),
			remedy.Stepf("run it again").When("if it was interrupted"))
	}
	if err := s.session.findVault(ctx); err != nil {
		return false, err
	}
	if s.plan.Start == setup.StartExisting {
		err = s.recallGatewayVault(ctx)
	} else {
		err = s.makeGatewayVault(ctx)
	}
	if err != nil {
		return false, err
	}
	if err := s.checkNewCopy(); err != nil {
		return false, err
	}
	if err := s.addGatewayCopy(ctx); err != nil {
		return false, err
	}
	return s.churns(), nil
}

// checkNewCopy goes by the vault, because a start may leave out the --churn with which that was made.
func (s gatewayStart) checkNewCopy() error {
	if s.session.offsite.address == "" || s.plan.Charter.Retention > 0 {
		return nil
	}
	p, err := s.plan.Home.Load(s.plan.Name)
	if err != nil {
		return err
	}
	known, _ := destination.Open(s.plan.Home, p).List() // a copy whose record cannot be read is added anew
	return s.session.offsite.check(!s.session.offsite.isAmong(known))
}

// addGatewayCopy leaves the copying to the gateway. A provider that is away does not keep it from serving.
//
// A copy that a gateway was started with is an alarm until it is added, and each run tries again.
func (s gatewayStart) addGatewayCopy(ctx context.Context) error {
	if s.session.offsite.address == "" {
		return nil
	}
	p, err := s.plan.Home.Load(s.plan.Name)
	if err != nil {
		return err
	}
	book := destination.Open(s.plan.Home, p)
	if err := s.askForCopy(book); err != nil {
		s.session.Warn("the request for an off-site copy cannot be saved: %v", err)
	}
	ctx, cancel := context.WithTimeout(ctx, offsiteTime)
	defer cancel()
	if err = s.session.offsite.destination().VetAsked(ctx, s.session.App, s.plan.Home, p); err == nil {
		o := s.session.offsite.options()
		o.NoCopy = true
		err = s.session.addCopy(ctx, o)
	}
	if err != nil {
		s.session.Warn("--offsite has NOT taken effect, and is tried again: %v", errors.Join(err, book.NoteNotAdded(err)))
	} else if s.session.offsite.further {
		s.session.Warn("remove --%s now: with it, a start on a lost volume would serve empty buckets", destination.FurtherFlag)
	}
	return nil
}

func (f offsiteFlags) destination() fromcopy.Destination {
	address, _ := remote.ParseAddress(f.address) // check has accepted it
	return fromcopy.Destination{Address: address, KeyFile: f.keyFile, Line: f.line}
}

// askForCopy notes the copy before it is tried, so that no crash and no start without the flag forgets it.
// A restart does not end the alarm about an earlier vault.
func (s gatewayStart) askForCopy(book destination.Book) error {
	if known, _ := book.List(); s.session.offsite.isAmong(known) {
		return nil
	}
	asked := s.askedCopy()
	if before, found, _ := book.Asked(); found && before.Address.SamePlace(asked.Address) { // a damaged note is replaced
		asked.Further = asked.Further || before.Further
		asked.Earlier = before.Earlier && !asked.Further
	}
	return book.Ask(asked)
}

func (s gatewayStart) askedCopy() destination.Asked {
	f := s.session.offsite
	asked := destination.Asked{Address: f.destination().Address, Line: f.line, NoLocks: f.noLocks, Further: f.further, Since: s.session.Clock()}
	asked.WayBack = remedy.Command{"vault", "move", "--from-offsite", f.address}.String()
	if f.keyFile != "" && f.keyFile != "-" {
		asked.KeyFile = f.keyFile
		asked.WayBack += " --key-file " + shell.Quote(f.keyFile)
	}
	for _, folder := range s.plan.Store {
		asked.WayBack += " --store " + shell.Quote(cli.Absolute(folder))
	}
	asked.WayBack += " --yes --phrase-file - < KIT"
	return asked
}

// checkFirstStart comes before anything is made. A destination that cannot be asked is asked again before its copy is added.
//
// SPEC: A first start refuses if its destination holds a vault already.
func (s gatewayStart) checkFirstStart(ctx context.Context) error {
	if s.session.offsite.address == "" {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, offsiteTime/2)
	defer cancel()
	switch err := s.session.offsite.destination().CheckEarlier(limited, s.session.App, s.plan.Home, ident.CID{}); {
	case err == nil || ctx.Err() != nil:
	case !errors.Is(err, fromcopy.ErrEarlier):
		s.session.Warn("the buckets begin empty, and it is not known yet whether the off-site copy holds an earlier vault: %v", err)
	case s.session.offsite.further:
		s.session.Warn("%v; a further one begins empty, as --%s says", err, destination.FurtherFlag)
	default:
		return exit.WithHint(fmt.Errorf("this store is empty, but %w, so nothing was made", err), exit.Usage, s.askedCopy().HintEarlier())
	}
	return ctx.Err()
}

// presetChurn changes the defaults. A flag for the trash or the expiry still decides.
func (s gatewayStart) presetChurn() {
	if !s.plan.Churn {
		return
	}
	s.session.pastPreset = longpast.Rule{}
	for i, text := range churnTimes {
		if !s.session.given(waitingTimes[i].flag) {
			s.plan.Times[i] = text
		}
	}
}

func (s gatewayStart) makeGatewayVault(ctx context.Context) error {
	if s.plan.Start == setup.StartNew {
		if s.plan.Churn && s.plan.Span(setup.Retention) > 0 { // the vault would lose the long past, and not be one that churns
			return exit.Usagef("--churn and --retention exclude each other")
		}
		if err := s.session.checkTimes(); err != nil {
			return err
		}
		if err := s.checkFirstStart(ctx); err != nil {
			return err
		}
		if err := cmp.Or(s.plan.CheckNewKit(s.plan.KitFile), s.session.showStore(ctx), s.session.settleTimes(ctx)); err != nil {
			return err
		}
		s.session.say("%s", s.session.spaceText())
	}
	unlock, err := s.session.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if s.plan.Churn && s.plan.Start == setup.StartNew {
		if err := s.session.folders().ApplyForChurn(ctx, s.session.App); err != nil {
			return err
		}
	}
	if err := s.session.vaultStep(ctx); err != nil {
		return err
	}
	return s.session.openSteps(ctx)
}

// recallGatewayVault is all that a later start does. It asks no node, so that the gateway starts also without them.
func (s gatewayStart) recallGatewayVault(ctx context.Context) error {
	p, err := s.plan.Home.Load(s.plan.Name)
	if err != nil {
		return err
	}
	if s.plan.Charter, err = p.FirstCharter(); err != nil {
		return err
	}
	if known, err := replica.Cached(s.plan.Home, s.plan.Name); err == nil { // the cache may have been emptied
		s.plan.Charter = known.Chain().Current()
	}
	s.session.warnOfLateTimes(s.plan.Charter)
	isMoved := move.SourceOf(s.plan.Home, p.Vault).Vault.Defined()
	if isMoved && s.plan.Churn && s.plan.Charter.Retention == 0 && !thisstore.EndsUploads(s.plan.Home) { // the move has made a plain store
		if err := s.session.folders().ApplyForChurn(ctx, s.session.App); err != nil {
			s.session.Warn("the store frees space more slowly than --churn promises: %v", err)
		}
	}
	if kit := keptkit.Find(s.plan.Home, p.Vault); len(kit.Files) > 0 {
		if isMoved {
			s.session.Warn("this vault has a NEW kit, which you must save; the old kit brings back only the old data, but keep it as long as the old off-site copy exists")
		}
		s.session.Warn("the kit is still in %s, and is lost with this machine; print it, then: %v", kit.Page(), remedy.Command{"vault", "paper", "--printed"})
	}
	return nil
}

// churns reports whether --churn was given for a vault that has no retention, which is the mark of such a vault.
func (s gatewayStart) churns() bool {
	if s.plan.Churn && s.plan.Charter.Retention > 0 {
		s.session.Warn("vault %s has a retention, so there is no effect from --churn; data that churns needs a store of its own", s.plan.Name)
	}
	return s.plan.Churn && s.plan.Charter.Retention == 0
}
