package setupcmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/ruleflags"
	"holdfast/health/newstext"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/longpast"
)

// waitingTime is one of the times that a new vault fixes.
type waitingTime struct {
	flag, preset string
	meaning      string // in the help, in JSON and in a pipe
	plain        string // for a person at a terminal
	within       ruleflags.TimeRange
}

var waitingTimes = [...]waitingTime{
	setup.Retention: {
		"retention", "30d", "no snapshot can be deleted before this age", "no backup can be deleted before it is this old",
		ruleflags.TimeRange{Most: ledger.MostRetention},
	},
	setup.Cooling: {
		"cooling-off", "14d", "a request to delete waits this long, and can be stopped", "a deletion waits this long, so that you can stop it",
		ruleflags.TimeRange{Least: ledger.LeastCooling, Most: ledger.MostCooling},
	},
	setup.Trash: {
		"trash", "7d", "a deleted snapshot can be brought back from the trash", "a deleted backup can be brought back for this long",
		ruleflags.TimeRange{Most: ledger.MostTrash},
	},
	setup.Expiry: {
		"expiry-after", "90d", "old snapshots are thinned out without a request; 0: never", "older backups are thinned out automatically; 0: never",
		ruleflags.TimeRange{Most: ledger.MostRetention},
	},
}

// defineTimes adds the flags for the rules that a new vault fixes.
func (f *flags) defineTimes(fl *pflag.FlagSet, r *setup.Request) {
	for i, t := range waitingTimes {
		cli.TermFlag(fl, &r.Times[i], t.flag, t.preset, t.meaning)
	}
	ruleflags.DefineAbsentAfter(fl, &r.Following, ruleflags.NewVaultsFollow)
	f.pastPreset = longpast.Default()
	f.pastFlags.Define(fl, "on")
	fl.Var((*strictLimit)(&r.StrictLimit), "strict-holds", "allow compliance locks and strict holds that end up to this far ahead, such as 10y")
}

// strictLimit is how far ahead a strict hold may end.
type strictLimit time.Duration

// Type is what help calls the value.
func (l *strictLimit) Type() string { return "duration" }

func (l *strictLimit) String() string { return prose.Mark(*l != 0, days(time.Duration(*l))) }

// Set reads what was typed.
func (l *strictLimit) Set(text string) error {
	d, err := ruleflags.TimeRange{Most: ledger.MostStrictHolds}.Parse(text, false)
	*l = strictLimit(d)
	return err
}

// checkTime refuses a value that a new vault cannot have. The lower bound applies once it is known that a vault will be
// made, and in which network. A vault that exists takes no time from the flags.
func (s *session) checkTime(t waitingTime, text string) error {
	_, err := t.within.Parse(text, s.allowsShortTimes())
	return err
}

func (s *session) allowsShortTimes() bool {
	isInStore := s.plan.OnStore() || len(s.plan.Store) > 0
	isUnknown := s.plan.Offer.Network == "" && !isInStore
	hasNoLeast := isUnknown || ruleflags.AllowsShortTimes(s.plan.Offer.Network)
	return hasNoLeast || s.plan.Start != setup.StartNew
}

func (s *session) checkTimes() error {
	for i, t := range waitingTimes {
		if err := s.checkTime(t, s.plan.Times[i]); err != nil {
			return exit.BadValue(t.flag, err)
		}
	}
	if f := s.plan.Following; f.Consent == charters.Given && s.plan.Offer.Network != "" {
		if err := ledger.CheckAbsence(s.plan.Offer.Network, f.After); err != nil {
			return exit.BadValue("absent-after", err)
		}
	}
	return nil
}

func (s *session) longPast() longpast.Rule { return s.pastFlags.Apply(s.pastPreset) }

// spaceText says for how long deleted data takes space.
func (s *session) spaceText() string {
	if s.plan.Span(setup.Expiry) == 0 {
		return "Deleted data takes space until you ask to delete the states that have it."
	}
	const rounds = 3 // of upkeep: a commit, a compaction and the expiry
	upkeep := min(24*time.Hour, s.plan.Span(setup.Expiry)/2)
	lasts := max(s.plan.Span(setup.Retention), s.plan.Span(setup.Expiry)) + s.plan.Span(setup.Trash) + rounds*upkeep
	about := prose.Plural(max(int(lasts.Round(time.Hour)/time.Hour), 1), "hour")
	if lasts > 48*time.Hour {
		about = days(lasts.Round(24 * time.Hour))
	}
	return "Deleted data takes space for about " + about + prose.Mark(s.longPast().On(), ", and longer if a monthly or yearly snapshot has it") + "."
}

// warnOfLateTimes names the flags that ask an existing vault for other rules than it has.
func (s *session) warnOfLateTimes(has ledger.Charter) {
	t := has.Terms()
	is := [...]time.Duration{setup.Retention: t.Retention, setup.Cooling: t.Cooling, setup.Trash: t.Trash, setup.Expiry: time.Duration(t.Expiry.After) * time.Second}
	var late []string
	for i, w := range waitingTimes {
		if s.given(w.flag) && s.plan.Span(i) != is[i] {
			late = append(late, "--"+w.flag)
		}
	}
	if s.given("strict-holds") && s.plan.StrictLimit != time.Duration(has.StrictHolds)*time.Second {
		late = append(late, "--strict-holds")
	}
	if s.given("absent-after") && s.plan.Following.After != has.AbsentAfter() {
		late = append(late, "--absent-after")
	}
	if past, _ := longpast.Stated(has); s.pastFlags.Apply(past) != past {
		late = append(late, "the flags for monthly and yearly snapshots")
	}
	if len(late) > 0 {
		s.Warn("vault %s exists and has other rules, so there is no effect from %s; %v lists its rules, and %v alters them%s",
			s.plan.Name, strings.Join(late, ", "), remedy.Command{"vault", "show"}, remedy.Command{"vault", "change"}, prose.Mark(len(has.Guardians) == 0, "; without guardians, a waiting time can only be raised"))
	}
}

func days(d time.Duration) string {
	const day = 24 * time.Hour
	if d%day != 0 {
		return d.String()
	}
	return prose.Plural(int(d/day), "day")
}

// sayTrust says whom the owner of a vault that follows its operators trusts, or which old programs keep it from following.
func (s *session) sayTrust() {
	follow, _ := s.plan.Follow() // the creation reports what cannot follow
	if trust := newstext.TrustText(follow); trust != "" {
		s.say("\n%s", trust)
	}
	if held := newstext.HeldBack(s.plan.HeldBackBy()); !held.IsZero() {
		s.Warn("%v", held)
	}
}

func (s *session) showTimes() {
	s.sayTrust()
	if s.brief {
		s.showRulesBriefly()
		return
	}
	s.say("\n%s", ruleflags.LongPastText(s.longPast()))
	s.say("\n%s", s.timesText())
	s.showTimeRows()
}

// timesText stands above the waiting times. The setup of a store has not asked about guardians, so it does not name them here.
func (s *session) timesText() string {
	const purpose = "These waiting times protect your backups from a thief or a mistake. You can raise them later"
	switch {
	case len(s.plan.People) > 0:
		return purpose + ". Lowering one needs the guardians:"
	case s.plan.KitSkipsWaits() && s.plan.StrictLimit > 0:
		return "Waiting times. The kit skips all but the first with --now. You can only raise them later:"
	case s.plan.KitSkipsWaits():
		return "Waiting times, which the kit skips with --now. You can only raise them later:"
	}
	return purpose + ", but without guardians you can never lower them:"
}

func (s *session) timeRows() (rows []string) {
	for i, t := range waitingTimes {
		text := t.meaning
		if cli.Terminal(s.Out) {
			text = t.plain
		}
		rows = append(rows, fmt.Sprintf("%8s  %s", days(s.plan.Span(i)), text))
	}
	return rows
}

func (s *session) showTimeRows() {
	for _, row := range s.timeRows() {
		s.line("   %s", row)
	}
}

// askTimes is the last question where there is no summary: yes creates the vault.
func (s *session) askTimes(ctx context.Context) error {
	for {
		s.showTimes()
		if ok, err := s.confirm(ctx, "Create the vault with these times? (n changes them)"); ok || err != nil {
			return err
		}
		if err := s.changeTimes(ctx); err != nil {
			return err
		}
	}
}

func (s *session) changeTimes(ctx context.Context) error {
	const day = 24 * time.Hour
	for i, t := range waitingTimes {
		if d := s.plan.Span(i); d > 0 && d%day == 0 { // a move has the old vault's times in seconds
			s.plan.Times[i] = fmt.Sprintf("%dd", d/day)
		}
		if err := s.ask(ctx, "  "+t.plain, &s.plan.Times[i], func(text string) error { return s.checkTime(t, text) }); err != nil {
			return err
		}
	}
	return nil
}
