package setupcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/app/move"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/cmd/holdfast/vaultcmd"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/p2p/network/pass"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/guardian"
)

// rulesFor takes the old vault's value for each time that no flag gives. It returns the new vault's limit of strict holds.
func (m *mover) rulesFor(s move.Survey) (limit time.Duration, err error) {
	if m.move.Created() {
		p, err := m.home.Load(m.move.Target())
		if err == nil {
			m.charter, err = p.FirstCharter()
		}
		m.warnOfLateFlags()
		return move.Rules(m.charter).StrictHolds, err
	}
	if err := m.pastFlags.Check(); err != nil {
		return 0, err
	}
	m.pastPreset = s.LongPast
	old := move.Rules(s.Charter)
	was := [...]time.Duration{
		retention: old.Retention, cooling: old.Cooling, trash: old.Trash, expiry: time.Duration(old.Expiry.After) * time.Second,
	}
	for i, t := range waitingTimes {
		m.times[i] = cmp.Or(m.times[i], fmt.Sprintf("%ds", was[i]/time.Second))
		if _, err := t.within.Parse(m.times[i], true); err != nil { // newVault applies the lower bound
			return 0, exit.Usagef("--%s: %w", t.flag, err)
		}
	}
	if m.strict == "" {
		return old.StrictHolds, nil
	}
	if limit, err = cli.ParseSpan(m.strict); err != nil {
		return 0, exit.Usagef("--strict-holds: %w", err)
	}
	return limit, nil
}

// warnOfLateFlags is silent about the flags that a repeated command line has, unless they ask for other times.
func (m *mover) warnOfLateFlags() {
	has := move.Rules(m.charter)
	if past, _ := longpast.Stated(m.charter); m.shown == "" && m.pastFlags.Apply(past) != past {
		m.Warn("the new vault exists, so its long past stays; to alter it: holdfast vault change --vault %s --phrase-file KIT", m.move.Target())
	}
	for flag, is := range map[string]time.Duration{
		"retention": has.Retention, "cooling-off": has.Cooling, "trash": has.Trash,
		"expiry-after": time.Duration(has.Expiry.After) * time.Second, "strict-holds": has.StrictHolds,
	} {
		if want, err := cli.ParseSpan(m.cmd.Flag(flag).Value.String()); m.given(flag) && m.shown == "" && (err != nil || want != is) {
			m.Warn("the new vault exists, so --%s has no effect; to alter it: holdfast vault change --vault %s --phrase-file KIT%s",
				flag, m.move.Target(), prose.Mark(len(m.charter.Guardians) == 0, "; it has no guardians, so its protection can only be raised"))
		}
	}
}

// newVault puts setup's questions, and creates the vault.
func (m *mover) newVault(ctx context.Context, s move.Survey) error {
	m.start, m.kit = startNew, cmp.Or(cli.Absolute(m.kit), m.move.KitFile())
	if err := m.checkTimes(); err != nil { // before a store is made, or the old one is set aside
		return err
	}
	if err := m.makeNewStore(ctx); err != nil {
		return err
	}
	if own, err := pass.Open(m.home.Dir); len(m.addrs) == 0 && (err != nil || own.Self.IsZero()) {
		m.addrs = s.Addresses
	}
	if err := m.survey(ctx); err != nil { // an earlier kit must not make it wait for operators that are gone
		return err
	}
	if err := m.checkTimes(); err != nil { // the survey has found the network
		return err
	}
	m.written = m.move.Kit()
	if err := m.checkNewKit(m.kit); err != nil && !m.puts("kit") {
		return exit.WithHint(err, exit.Usage, "name another file with --kit")
	}
	m.say("\nThe new vault:")
	m.replaced = &s.Charter
	for _, settle := range []func(context.Context) error{
		m.settleOperators, func(ctx context.Context) error { return m.settleOldGuardians(ctx, s.Charter) }, m.settleKit,
	} {
		if err := settle(ctx); err != nil {
			return err
		}
	}
	if err := m.countRoom(s); err != nil {
		return err
	}
	limit, _ := m.rulesFor(s) // review has checked the flags
	if err := m.confirmRules(ctx, s.Charter, limit); err != nil {
		return err
	}
	return m.createVault(ctx, s.Charter, limit, m.guardsOperators(s.Charter))
}

// guardsOperators reports whether the new vault's guardians approve each new operator.
func (m *mover) guardsOperators(old ledger.Charter) bool {
	wasLeftOpen := !old.GuardedMembers && len(old.Guardians) > 0
	return len(m.people) > 0 && !wasLeftOpen
}

// confirmRules is the last question. Limit is how far ahead a strict hold may end.
func (m *mover) confirmRules(ctx context.Context, old ledger.Charter, limit time.Duration) error {
	if m.summarizes {
		return m.confirmMove(ctx, old, limit)
	}
	guarded := m.guardsOperators(old)
	m.showRules(limit, guarded)
	if m.JSON {
		m.Emit(moveVaultMessage{*m.vaultJSON(), int64(limit / time.Second), guarded})
	}
	if m.timers.Dry {
		return errPlanned
	}
	return m.agree(ctx, "Create the new vault with these rules, and carry everything into it?")
}

// settleOldGuardians leaves it to the summary to confirm the old vault's guardians, if this machine can keep them all.
func (m *mover) settleOldGuardians(ctx context.Context, old ledger.Charter) error {
	known, unknown := m.move.Guardians(old)
	hasFlags := len(m.guardians) > 0 || m.noGuardians || m.threshold != 0
	if !m.summarizes || hasFlags || len(unknown) > 0 {
		return m.keepGuardians(ctx, old)
	}
	m.people, m.threshold = known, int(old.Threshold)
	return nil
}

// keepGuardians offers the old vault's guardians, and never drops one without being told to.
func (m *mover) keepGuardians(ctx context.Context, old ledger.Charter) error {
	known, unknown := m.move.Guardians(old)
	open := len(m.guardians) == 0 && !m.noGuardians && len(old.Guardians) > 0
	if open && len(unknown) == 0 && m.asks(true) {
		var names []string
		for _, p := range known {
			names = append(names, p.Name+" ("+p.Key.Short()+")")
		}
		keep, err := m.confirm(ctx, "Keep the guardians "+strings.Join(names, ", ")+"?")
		if open = keep; err != nil {
			return err
		}
	}
	switch missing := strings.Join(unknown, ", "); {
	case open && len(unknown) == 0:
		m.people, m.threshold = known, cmp.Or(m.threshold, int(old.Threshold))
		m.guardians = []string{"kept"} // the question is answered
	case open && m.asks(true):
		m.say("\nThis machine lacks the public files of the guardians %s. Give each guardian's .pub file, or invite them again.", missing)
	case open:
		return exit.WithHint(fmt.Errorf("no vault was created: this machine lacks the public files of the guardians %s", missing), exit.Usage,
			"add --guardian with the .pub file of every guardian, or with a name from holdfast guardian invite; or add --no-guardians")
	case len(m.people) == len(old.Guardians) && !slices.ContainsFunc(m.people, isNewTo(old)):
		m.threshold = cmp.Or(m.threshold, int(old.Threshold))
	}
	if err := m.checkGuardians(); err != nil && !m.puts("guardians") {
		return exit.Usagef("--guardian: %w", err)
	}
	return m.settleGuardians(ctx)
}

func isNewTo(old ledger.Charter) func(guardian.Public) bool {
	return func(p guardian.Public) bool {
		return !slices.ContainsFunc(old.Guardians, func(g ledger.Guardian) bool { return g.Key == p.Key })
	}
}

func (m *mover) showRules(limit time.Duration, guarded bool) {
	m.say("\nThese rules are the old vault's, except where a flag sets them. If the words were stolen, a thief may have changed them:")
	m.showTimeRows()
	m.line("  %9s  a strict hold may end this far ahead; 0: there are none", days(limit))
	if m.kitSkipsWaits() {
		m.line("  but %s", situation.KitSkips(limit > 0))
	}
	if guarded {
		m.line("  the guardians approve every new operator")
	}
	m.say("%s", vaultcmd.LongPastText(m.longPast()))
}

func (m *mover) createVault(ctx context.Context, old ledger.Charter, limit time.Duration, guarded bool) error {
	wanted, c := slices.Clone(m.chosen), m.createOptions()
	c.StrictHolds, c.GuardedMembers = limit, guarded
	if c.Expiry.After > 0 && old.Expiry.After > 0 {
		c.Expiry.Newer = old.Expiry.Newer
	}
	if err := m.move.Create(ctx, c, m.kit); err != nil {
		return err
	}
	m.written = m.move.Kit()
	m.say("\nThe new vault is created, with %s. Until the switch this machine calls it %s.",
		prose.Plural(len(m.chosen), "operator"), m.move.NewName)
	m.noteMissed(wanted)
	return nil
}

// announceKit writes the pages and tells the guardians, until a pass has ended: later, a missing page has been printed.
func (m *mover) announceKit(ctx context.Context) error {
	p, err := m.home.Load(m.move.Target())
	if err == nil {
		m.charter, err = p.FirstCharter()
	}
	if m.id, m.written = m.move.New, m.move.Kit(); err != nil || m.written.Kit == nil || m.move.Result.Kinds != nil || m.announced {
		return err
	}
	m.announced = true
	if err := m.written.WritePapers(m.pages, m.charter); err != nil {
		m.Warn("a page for printing is missing: %v; holdfast vault paper --phrase-file KIT makes it", err)
	}
	people := m.people
	if m.start != startNew {
		people = guarding.Serving(m.charter)
	}
	guarding.Appointed(ctx, m.App, m.move.NewName, people)
	if m.JSON && m.copy == nil { // jobs may write to the new vault from now on
		m.Emit(stepMessage{"kit", stateDone, "The new kit is written to " + m.written.File + ". Print it now, and keep the old one too.", m.papersOf(m.charter)})
	}
	m.say("The new kit is written. Do this now, while the data is carried:")
	m.showTodo(m.papersOf(m.charter))
	m.line("")
	return nil
}
