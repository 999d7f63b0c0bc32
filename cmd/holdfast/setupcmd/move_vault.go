package setupcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/app/messages"
	"holdfast/app/move"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/cmd/holdfast/ruleflags"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/network/pass"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/guardian"
)

// rulesFor takes the old vault's value for each time that no flag gives. It returns the new vault's limit of strict holds.
func (m *mover) rulesFor(s move.Survey) (limit time.Duration, err error) {
	if m.move.Created() {
		p, err := m.plan.Home.Load(m.move.Target())
		if err == nil {
			m.plan.Charter, err = p.FirstCharter()
		}
		m.warnOfLateFlags()
		return move.Rules(m.plan.Charter).StrictHolds, err
	}
	if err := m.session.pastFlags.Check(); err != nil {
		return 0, err
	}
	m.session.pastPreset = s.LongPast
	move.InheritTimes(m.plan, s.Charter)
	for i, t := range waitingTimes {
		if _, err := t.within.Parse(m.plan.Times[i], true); err != nil { // newVault applies the lower bound
			return 0, exit.BadValue(t.flag, err)
		}
	}
	if m.strict == "" {
		return move.Rules(s.Charter).StrictHolds, nil
	}
	if limit, err = cli.ParseSpan(m.strict); err != nil {
		return 0, exit.BadValue("strict-holds", err)
	}
	return limit, nil
}

// warnOfLateFlags is silent about the flags that a repeated command line has, unless they ask for other times.
func (m *mover) warnOfLateFlags() {
	has := move.Rules(m.plan.Charter)
	if past, _ := longpast.Stated(m.plan.Charter); m.shown == "" && m.session.pastFlags.Apply(past) != past {
		m.session.Warn("the new vault exists, so its monthly and yearly snapshots stay as they are; to alter that: %v", remedy.Command{"vault", "change", "--vault", m.move.Target(), "--phrase-file", "KIT"})
	}
	for flag, is := range map[string]time.Duration{
		"retention": has.Retention, "cooling-off": has.Cooling, "trash": has.Trash,
		"expiry-after": time.Duration(has.Expiry.After) * time.Second, "strict-holds": has.StrictHolds,
	} {
		want, err := cli.ParseSpan(m.session.set.Lookup(flag).Value.String())
		differs := err != nil || want != is
		if differs && m.session.given(flag) && m.shown == "" {
			m.session.Warn("the new vault exists, so --%s has no effect; to alter it: %v%s",
				flag, remedy.Command{"vault", "change", "--vault", m.move.Target(), "--phrase-file", "KIT"},
				prose.Mark(len(m.plan.Charter.Guardians) == 0, "; it has no guardians, so its protection can only be raised"))
		}
	}
}

// newVault puts setup's questions, and creates the vault.
func (m *mover) newVault(ctx context.Context, s move.Survey) error {
	m.plan.Start, m.plan.KitFile = setup.StartNew, cmp.Or(cli.Absolute(m.plan.KitFile), m.move.KitFile())
	if err := m.session.checkTimes(); err != nil { // before a store is made, or the old one is set aside
		return err
	}
	if err := m.makeNewStore(ctx); err != nil {
		return err
	}
	if own, err := pass.Open(m.plan.Home.Dir); len(m.plan.Addrs) == 0 && (err != nil || own.Self.IsZero()) {
		m.plan.Addrs = s.Addresses
	}
	if err := m.session.survey(ctx); err != nil { // an earlier kit must not make it wait for operators that are gone
		return err
	}
	if err := m.session.checkTimes(); err != nil { // the survey has found the network
		return err
	}
	m.plan.Written = m.move.Kit()
	if err := m.plan.CheckNewKit(m.plan.KitFile); err != nil && !m.session.puts(setup.AskKit) {
		return exit.WithHint(err, exit.Usage, "name another file with --kit")
	}
	m.session.say("\nThe new vault:")
	m.plan.Replaced = &s.Charter
	for _, settle := range []func(context.Context) error{
		m.session.settleOperators, func(ctx context.Context) error { return m.settleOldGuardians(ctx, s.Charter) }, m.session.settleKit,
	} {
		if err := settle(ctx); err != nil {
			return err
		}
	}
	if err := m.move.CountRoom(s, move.RoomAt(m.plan.Chosen)); err != nil {
		return err
	}
	limit, _ := m.rulesFor(s) // review has checked the flags
	if err := m.confirmRules(ctx, s.Charter, limit); err != nil {
		return err
	}
	return m.createVault(ctx, s.Charter, limit)
}

// confirmRules is the last question. Limit is how far ahead a strict hold may end.
func (m *mover) confirmRules(ctx context.Context, old ledger.Charter, limit time.Duration) error {
	if m.session.summarizes {
		return m.confirmMove(ctx, old, limit)
	}
	guarded := move.GuardsOperators(m.plan, old)
	m.showRules(limit, guarded)
	m.session.Record(messages.MoveVault{NewVault: *m.session.vaultJSON(), StrictHolds: int64(limit / time.Second), Guarded: guarded})
	if m.session.timers.Dry {
		return errPlanned
	}
	return m.agree(ctx, "Create the new vault with these rules, and carry everything into it?")
}

// settleOldGuardians leaves it to the summary to confirm the old vault's guardians, if this machine can keep them all.
func (m *mover) settleOldGuardians(ctx context.Context, charter ledger.Charter) error {
	old := m.move.OldGuardians(charter)
	if m.session.summarizes && old.StayAsTheyAre(m.plan.Request) {
		old.Keep(m.plan)
		return nil
	}
	return m.keepGuardians(ctx, old)
}

// keepGuardians offers the old vault's guardians, and then puts setup's question if that is still open.
func (m *mover) keepGuardians(ctx context.Context, old move.OldGuardians) error {
	if err := m.offerGuardians(ctx, old); err != nil {
		return err
	}
	if err := m.plan.CheckGuardians(); err != nil && !m.session.puts(setup.AskGuardians) {
		return exit.BadValue("guardian", err)
	}
	return m.session.settleGuardians(ctx)
}

// offerGuardians never drops one of the old vault's without being told to.
func (m *mover) offerGuardians(ctx context.Context, old move.OldGuardians) error {
	switch old.Keeping(m.plan.Request) {
	case move.NoneToKeep:
		old.KeepThreshold(m.plan)
	case move.CanKeep:
		if keep, err := m.wantsToKeep(ctx, old.Known); !keep || err != nil {
			return err
		}
		old.Keep(m.plan)
		m.plan.Guardians = []string{"kept"} // the question is answered
	case move.LacksFiles:
		missing := strings.Join(old.Unknown, ", ")
		if !m.session.asks(true) {
			return exit.WithRemedy(fmt.Errorf("no vault was created: this machine lacks the public files of the guardians %s", missing), exit.Usage,
				remedy.Stepf("add --guardian with the .pub file of every guardian, or with a name from %v; or add --no-guardians", remedy.Command{"guardian", "invite"}))
		}
		m.session.say("\nThis machine lacks the public files of the guardians %s. Give each guardian's .pub file, or invite them again.", missing)
	}
	return nil
}

// wantsToKeep is true where nobody can be asked.
func (m *mover) wantsToKeep(ctx context.Context, people []guardian.Public) (bool, error) {
	if !m.session.asks(true) {
		return true, nil
	}
	var names []string
	for _, p := range people {
		names = append(names, p.Name+" ("+p.Key.Short()+")")
	}
	return m.session.confirm(ctx, "Keep the guardians "+strings.Join(names, ", ")+"?")
}

func (m *mover) showRules(limit time.Duration, guarded bool) {
	m.session.say("\nThese rules are the old vault's, except where a flag sets them. If the words were stolen, a thief may have changed them:")
	m.session.showTimeRows()
	m.session.line("  %9s  a strict hold may end this far ahead; 0: there are none", days(limit))
	if m.plan.KitSkipsWaits() {
		m.session.line("  but %s", situation.KitSkips(limit > 0))
	}
	if guarded {
		m.session.line("  the guardians approve every operator that the kit brings in")
	}
	m.session.say("%s", ruleflags.LongPastText(m.session.longPast()))
	m.session.sayTrust()
}

func (m *mover) createVault(ctx context.Context, old ledger.Charter, limit time.Duration) error {
	wanted, c := slices.Clone(m.plan.Chosen), move.InheritOptions(m.session.createOptions(), m.plan, old)
	c.StrictHolds = limit
	if err := m.move.Create(ctx, c, m.plan.KitFile); err != nil {
		return err
	}
	m.plan.Written = m.move.Kit()
	m.session.say("\nThe new vault is created, with %s. Until the switch this machine calls it %s.",
		prose.Plural(len(m.plan.Chosen), "operator"), m.move.NewName)
	m.session.noteMissed(wanted)
	return nil
}

// announceKit writes the pages and tells the guardians, until a pass has ended: later, a missing page has been printed.
func (m *mover) announceKit(ctx context.Context) error {
	p, err := m.plan.Home.Load(m.move.Target())
	if err == nil {
		m.plan.Charter, err = p.FirstCharter()
	}
	if m.plan.ID, m.plan.Written = m.move.New, m.move.Kit(); err != nil || m.plan.Written.Kit == nil || m.move.Result.Kinds != nil || m.announced {
		return err
	}
	m.announced = true
	if err := m.plan.Written.WritePapers(m.plan.Pages, m.plan.Charter); err != nil {
		m.session.WarnAs(messages.WarnKitOutdated, "a page for printing is missing: %v; %v makes it", err, remedy.Command{"vault", "paper", "--phrase-file", "KIT"})
	}
	people := m.plan.People
	if m.plan.Start != setup.StartNew {
		people = guarding.Serving(m.plan.Charter)
	}
	guarding.Appointed(ctx, m.session.App, m.move.NewName, people)
	if m.copy == nil { // jobs may write to the new vault from now on
		m.session.Record(stepMessage{"kit", stateDone, "The new kit is written to " + m.plan.Written.File + ". Print it now, and keep the old one too.", m.session.papersOf(m.plan.Charter)})
	}
	m.session.say("The new kit is written. Do this now, while the data is carried:")
	m.session.showTodo(m.session.papersOf(m.plan.Charter))
	m.session.line("")
	return nil
}
