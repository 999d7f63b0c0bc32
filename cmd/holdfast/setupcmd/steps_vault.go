package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/vaultcmd"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/devices"
	"holdfast/vault/replica/poll"
)

// vaultStep gives the machine a vault to which it may add.
func (s *session) vaultStep(ctx context.Context) error {
	s.line("")
	if err := s.storeStep(ctx); err != nil {
		return err
	}
	s.Vault = s.writtenVault()
	switch s.start {
	case startNew:
		return s.create(ctx)
	case startUnfinished:
		err := setup.Publish(ctx, *s.words, s.first, s.addrs, s.Options())
		if err == nil {
			err = s.enrol(ctx)
		}
		if err != nil {
			return s.unfinished(err)
		}
		s.step("vault", stateDone, "Vault %s, which an earlier run began, is finished.", s.name)
	case startKit:
		if err := s.enrol(ctx); err != nil {
			return err
		}
		s.step("vault", stateDone, "This machine can back up into vault %s.", s.name)
	case startExisting:
		s.step("vault", statePresent, "This machine backs up into vault %s.", s.Vault)
	}
	return nil
}

func (s *session) create(ctx context.Context) error {
	aside, err := s.written.SetAside()
	if err != nil {
		return err
	}
	if aside != "" {
		s.Warn("an earlier run wrote a kit for a vault that %s; that kit is now %s", s.ErrWords("no operator knows", "was never made"), aside)
	}
	var copies []string
	if s.offsite.address != "" {
		copies = append(copies, s.offsite.address)
	}
	if _, err := setup.Create(ctx, s.home, s.createOptions(), s.kit, copies...); err != nil {
		if s.written = setup.LastKit(s.home); s.written.Kit != nil {
			return s.unfinished(err)
		}
		return err
	}
	s.written = setup.LastKit(s.home)
	s.step("vault", stateDone, "Vault %s is created%s.", s.name, prose.Mark(!s.onStore(), ", with "+prose.Plural(len(s.chosen), "operator")))
	return nil
}

// createOptions describes the vault that the answers have chosen.
func (s *session) createOptions() vault.CreateOptions {
	c := vault.CreateOptions{
		Name: s.name, Network: s.offer.Network, Bootstrap: s.offer.Bootstrap, Device: cli.Hostname(), Rights: ledger.Full, Options: s.Options(),
		Guardians: s.people, Threshold: s.threshold, GuardedMembers: len(s.people) > 0,
	}
	s.setTimes(&c)
	for _, op := range s.chosen {
		c.Operators = append(c.Operators, op.Key)
	}
	c.Confirm = func(p vault.Plan) error { // an operator may have gone while the questions were open
		for _, u := range p.LeftOut {
			s.chosen = slices.DeleteFunc(s.chosen, func(op setup.Operator) bool { return op.Key == u.Operator })
			s.Warn("%s is left out after all: %s", u.Who(), whyNot(u.Why))
		}
		s.SayLaw(p.Law)
		return s.checkEnough(len(s.chosen))
	}
	return c
}

func (s *session) enrol(ctx context.Context) error {
	got, err := access.KitPointer(s.App).Claim(ctx, s.home, devices.ClaimOptions{
		Kit: *s.words, Name: s.name, Bootstrap: s.addrs, Device: cli.Hostname(), Rights: ledger.Full, Enrol: true, Resume: true, Options: s.Options(),
	})
	if err == nil {
		vaultcmd.NoteKit(ctx, s.App, s.home, *s.words, got.Charter)
	}
	if errors.Is(err, poll.ErrNoQuorum) && s.start == startKit && !s.wasReader && len(s.store) == 0 {
		return exit.WithHint(err, exit.Explain(err).Exit, "run the same command again when more nodes answer; "+
			"if they are gone for good, first run holdfast recover --phrase-file KIT, and setup then offers a new vault")
	}
	return access.WithBootstrapHint(err)
}

// openSteps are the steps that look into the vault.
func (s *session) openSteps(ctx context.Context) error {
	v, err := s.Open(ctx)
	if err != nil {
		return err
	}
	defer v.Close()
	s.id, s.charter, s.full = v.Replica.Vault(), v.Replica.Charter(), v.Replica.Rights() == ledger.Full
	if s.written.Vault != s.id {
		s.written = setup.Written{}
	}
	s.kitStep()
	if _, err := v.Replica.Sync(ctx); err != nil {
		return err
	}
	if s.start == startKit {
		thisstore.WarnOfNewerVault(s.App, s.id)
	}
	if s.phrase != "" {
		vaultcmd.Inherit(ctx, s.App, s.home, s.charter.Network, s.words.Entropy.OwnerKey())
	}
	if s.start != startNew {
		s.warnOfLateTimes(v.Replica.Charter())
	}
	s.oldMachineStep(ctx, v)
	s.recallStep(ctx, v)
	s.guardStep(ctx, v)
	s.charter = v.Replica.Charter()
	return nil
}

// kitStep writes the pages only until the job exists: later, a missing one has been printed and deleted.
func (s *session) kitStep() {
	if s.carried { // the move has done it
		return
	}
	if s.written.Kit != nil && (s.start != startExisting || len(s.draft.Jobs) == 0) {
		if err := s.written.WritePapers(s.pages, s.charter); err != nil {
			s.Warn("a page for printing is missing: %v; holdfast vault paper --phrase-file KIT makes it", err)
		}
		s.announcePapers(stateDone, "The kit is written.")
	} else if len(s.papersLeft()) > 0 {
		s.announcePapers(statePresent, "The pages of an earlier run are still on this machine.")
	}
}

// guardStep has the guardians approve new operators, once there are guardians.
func (s *session) guardStep(ctx context.Context, v *vault.Session) {
	const goal = "The guardians do not approve new operators yet"
	words, c := s.words, v.Replica.Charter()
	if words == nil {
		words = s.written.Kit
	}
	switch {
	case len(c.Guardians) == 0:
		s.step("guardians", stateSkipped, "The vault has no guardians.")
	case c.GuardedMembers:
		s.step("guardians", statePresent, "The guardians approve every new operator.")
	case words == nil:
		s.step("guardians", stateSkipped, "%s.", goal)
		s.todo("guard", "To have the guardians approve new operators, run setup again with --phrase-file KIT.")
	default:
		change := charters.Change{Alter: func(next *ledger.Charter) error {
			next.GuardedMembers = true
			return nil
		}}
		o, err := v.Charters.Foresee(ctx, words.Entropy, change)
		if err == nil && len(o.Voids) > 0 {
			err = fmt.Errorf("the change would cancel %s; holdfast release list shows what is open", prose.Plural(len(o.Voids), "open request"))
		}
		var out charters.Changed
		if err == nil {
			out, err = v.Charters.Change(ctx, words.Entropy, change)
		}
		if err == nil && !out.Done {
			err = fmt.Errorf("request %.8s has to wait", out.Request.Hex())
		}
		if err != nil {
			s.failed("guardians", goal, err)
			return
		}
		s.step("guardians", stateDone, "From now on the guardians approve every new operator.")
	}
}
