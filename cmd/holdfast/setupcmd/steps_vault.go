package setupcmd

import (
	"context"
	"slices"

	"holdfast/app/messages"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault"
)

// vaultStep gives the machine a vault to which it may add.
func (s *session) vaultStep(ctx context.Context) error {
	s.line("")
	if err := s.storeStep(ctx); err != nil {
		return err
	}
	s.Vault = s.writtenVault()
	var copies []string
	if s.offsite.address != "" {
		copies = append(copies, s.offsite.address)
	}
	if err := s.applying().Vault(ctx, s.createOptions(), copies); err != nil {
		return s.refused(err)
	}
	switch s.plan.Start {
	case setup.StartNew:
		s.step("vault", stateDone, "Vault %s is created%s.", s.plan.Name, prose.Mark(!s.plan.OnStore(), ", with "+prose.Plural(len(s.plan.Chosen), "operator")))
	case setup.StartUnfinished:
		s.step("vault", stateDone, "Vault %s, which an earlier run began, is finished.", s.plan.Name)
	case setup.StartKit:
		s.step("vault", stateDone, "This machine can back up into vault %s.", s.plan.Name)
	case setup.StartExisting:
		s.step("vault", statePresent, "This machine backs up into vault %s.", s.Vault)
	}
	return nil
}

// createOptions adds to the plan's options what is said just before the vault is made.
func (s *session) createOptions() vault.CreateOptions {
	c := s.plan.CreateOptions(s.longPast(), s.Options())
	c.Confirm = func(p vault.Plan) error { // an operator may have gone while the questions were open
		for _, u := range p.LeftOut {
			s.plan.Chosen = slices.DeleteFunc(s.plan.Chosen, func(op setup.Operator) bool { return op.Key == u.Operator })
			s.WarnAs(messages.WarnOperatorLeftOut, "%s is left out after all: %s", u.Who(), whyNot(u.Why))
		}
		s.SayLaw(p.Law)
		return s.refused(s.plan.CheckEnough())
	}
	return c
}

// openSteps takes the steps that look into the vault.
func (s *session) openSteps(ctx context.Context) error {
	v, err := s.Open(ctx)
	if err != nil {
		return err
	}
	defer v.Close()
	for _, step := range s.plan.Opened(v) {
		if err := s.takeInVault(ctx, v, step); err != nil {
			return err
		}
	}
	s.plan.Charter = v.Replica.Charter()
	return nil
}

func (s *session) takeInVault(ctx context.Context, v *vault.Session, step setup.VaultStep) (err error) {
	switch step {
	case setup.WritePages:
		s.kitStep()
	case setup.SyncLedger:
		_, err = v.Replica.Sync(ctx)
	case setup.WarnOfNewer:
		thisstore.WarnOfNewerVault(s.App, s.plan.ID)
	case setup.RebuildNode:
		err = s.nodeStep(ctx, v)
	case setup.InheritFromKit:
		s.work.Inherit(ctx, s.App, s.plan.Home, s.plan.Charter.Network, s.plan.Words.Entropy.OwnerKey())
	case setup.WarnOfTimes:
		s.warnOfLateTimes(v.Replica.Charter())
	case setup.SettleOld:
		s.oldMachineStep(ctx, v)
	case setup.RecallLost:
		s.applying().Recall(ctx, v)
	case setup.GuardMembers:
		s.guardStep(ctx, v)
	}
	return err
}

// kitStep writes the pages only until the job exists: later, a missing one has been printed and deleted.
func (s *session) kitStep() {
	if s.plan.Carried { // the move has done it
		return
	}
	if s.plan.Written.Kit != nil && (s.plan.Start != setup.StartExisting || len(s.plan.Draft.Jobs) == 0) {
		if err := s.plan.Written.WritePapers(s.plan.Pages, s.plan.Charter); err != nil {
			s.WarnAs(messages.WarnKitOutdated, "a page for printing is missing: %v; %v makes it", err, remedy.Command{"vault", "paper", "--phrase-file", "KIT"})
		}
		s.announcePapers(stateDone, "The kit is written.")
	} else if len(s.papersLeft()) > 0 {
		s.announcePapers(statePresent, "The pages of an earlier run are still on this machine.")
	}
}

// guardStep has the guardians approve new operators, once there are guardians.
func (s *session) guardStep(ctx context.Context, v *vault.Session) {
	const goal = "The guardians do not yet approve the operators that the kit brings in"
	words, c := s.plan.Words, v.Replica.Charter()
	if words == nil {
		words = s.plan.Written.Kit
	}
	byOperators := prose.Mark(c.Follows(), " The operators admit newcomers without them.")
	switch {
	case len(c.Guardians) == 0:
		s.step("guardians", stateSkipped, "The vault has no guardians.")
	case c.GuardedMembers:
		s.step("guardians", statePresent, "The guardians approve every operator that the kit brings in.%s", byOperators)
	case words == nil:
		s.step("guardians", stateSkipped, "%s.", goal)
		s.todo("guard", "To have the guardians approve the operators that the kit brings in, run setup again with --phrase-file KIT.")
	default:
		if err := setup.GuardOperators(ctx, v, *words); err != nil {
			s.failed("guardians", goal, err)
			return
		}
		s.step("guardians", stateDone, "From now on the guardians approve every operator that the kit brings in.%s", byOperators)
	}
}
