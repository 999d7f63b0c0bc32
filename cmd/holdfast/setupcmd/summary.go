package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"holdfast/app/move"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/ruleflags"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/vault"
)

// This file holds the summary of a new vault, which takes the place of one question for each of its items.
// It is shown only after confirmOperators. A run that does not put that question asks for the items one by one, in the
// order that scripts at a terminal rely on.

// summaryItem is a numbered part of a summary.
type summaryItem struct {
	describe func() (text string, rows []string)
	change   func(context.Context) error
}

// confirmSummary shows the items, and lets a person change them, until the answer is yes or no. Preset is what Enter answers.
func (s *session) confirmSummary(ctx context.Context, items []summaryItem, question, preset string) (yes bool, _ error) {
	for {
		s.showSummary(items)
		var chosen int
		answer := preset
		err := s.ask(ctx, question+" Type yes, no, or a number to change", &answer, func(text string) error {
			chosen, _ = strconv.Atoi(strings.TrimSuffix(typed.Plain(text), ".")) // a word gives 0
			isItem := chosen >= 1 && chosen <= len(items)
			if isItem || isYes(text) || isNo(text) {
				return nil
			}
			return fmt.Errorf("type yes, no, or a number from 1 to %d", len(items))
		})
		if err != nil || chosen == 0 {
			return err == nil && isYes(answer), err
		}
		if err := items[chosen-1].change(ctx); err != nil {
			return false, err
		}
		s.line("")
	}
}

func (s *session) showSummary(items []summaryItem) {
	for i, item := range items {
		text, rows := item.describe()
		s.showNumbered(i+1, text, rows)
	}
}

// confirmSetup is setup's last question about a new vault.
func (s *session) confirmSetup(ctx context.Context) error {
	items := []summaryItem{s.kitItem()}
	if s.plan.NeedsJob() && !s.plan.NoSchedule {
		items = append(items, s.scheduleItem())
	}
	items = append(items, s.longPastItem(), s.timesItem())
	hasDatabase := s.plan.HasSQL || len(s.plan.Servers) > 0
	if hasDatabase && s.plan.OffersSmallChunks() {
		items = append(items, s.smallChunksItem())
	}
	s.sayTrust()
	s.say("\nThis is what setup will make:")
	yes, err := s.confirmSummary(ctx, items, "Create the vault?", answerYes)
	if err == nil && !yes {
		return exit.WithHint(errors.New("no vault was created, because you answered no"), exit.Failed, "run the same command again when you are ready")
	}
	return err
}

// confirmMove is a move's last question about its new vault. Limit is that of strict holds.
func (m *mover) confirmMove(ctx context.Context, old ledger.Charter, limit time.Duration) error {
	m.session.say("\nThe new vault gets the old one's rules, except where a flag sets them. If the words were stolen, a thief may have changed them.")
	if limit > 0 {
		m.session.say("A strict hold may end %s ahead; --strict-holds changes that.", days(limit))
	}
	m.session.sayTrust()
	items := []summaryItem{m.guardiansItem(old), m.session.kitItem(), m.session.longPastItem(), m.session.timesItem()}
	yes, err := m.session.confirmSummary(ctx, items, "Create it and move?", "no")
	if err == nil && !yes {
		return vault.ErrDeclined
	}
	return err
}

func (s *session) kitItem() summaryItem {
	return summaryItem{change: s.askKit, describe: func() (string, []string) {
		return "The kit opens the vault on any machine. You will print it from this file:", []string{s.plan.KitFile}
	}}
}

func (s *session) scheduleItem() summaryItem {
	return summaryItem{change: s.askSchedule, describe: func() (string, []string) {
		return "Backups run " + s.plan.Schedule + ". This machine should be on then.", nil
	}}
}

func (s *session) longPastItem() summaryItem {
	return summaryItem{change: s.askLongPast, describe: func() (string, []string) {
		if !s.longPast().On() {
			return "No monthly or yearly backups are kept for the long term.", nil
		}
		return "The vault keeps " + s.longPast().Keeping("backup") + ". Deleted or changed files take space for that long.", nil
	}}
}

// askLongPast replaces what the flags have said.
func (s *session) askLongPast(ctx context.Context) error {
	rule := s.longPast()
	askCount := func(question string, count *int) error {
		answer := strconv.Itoa(*count)
		return s.ask(ctx, question, &answer, func(text string) (err error) {
			if *count, err = strconv.Atoi(typed.Plain(text)); err != nil {
				return errors.New("type a whole number; 0 keeps none")
			}
			return rule.Check()
		})
	}
	if err := askCount("For how many months is one backup a month kept?", &rule.Monthly); err != nil {
		return err
	}
	err := askCount("For how many years is one backup a year kept?", &rule.Yearly)
	s.pastPreset, s.pastFlags = rule, ruleflags.LongPastFlags{}
	return err
}

func (s *session) timesItem() summaryItem {
	return summaryItem{change: s.changeTimes, describe: func() (string, []string) { return s.timesText(), s.timeRows() }}
}

func (s *session) smallChunksItem() summaryItem {
	describe := func() (string, []string) {
		if s.plan.SmallChunks {
			return "Small chunks are on. " + setup.SmallChunksOffer, nil
		}
		return "Small chunks are off. " + setup.SmallChunksOffer, nil
	}
	return summaryItem{describe: describe, change: func(ctx context.Context) (err error) {
		s.plan.SmallChunks, err = s.confirm(ctx, "Use small chunks?")
		return err
	}}
}

func (m *mover) guardiansItem(old ledger.Charter) summaryItem {
	describe := func() (text string, rows []string) {
		if len(m.plan.People) == 0 {
			for _, risk := range m.session.unguardedTexts() {
				rows = append(rows, "- "+risk)
			}
			return "It has no guardians: people you trust, who could recover it together. So:", rows
		}
		for _, p := range m.plan.People {
			rows = append(rows, fmt.Sprintf("%-16s %s%s", visible.Name(p.Name), p.Key.Short(), prose.Mark(move.IsNewGuardian(p, old), "  "+newMark)))
		}
		return fmt.Sprintf("Any %d of these %d guardians can recover it, and approve a deletion%s:",
			m.plan.Needed(), len(m.plan.People), prose.Mark(move.GuardsOperators(m.plan, old), " or a new operator")), rows
	}
	return summaryItem{describe: describe, change: func(ctx context.Context) error {
		m.plan.People, m.plan.Guardians, m.plan.NoGuardians = nil, nil, false
		m.plan.Threshold = 0 // the old one's if they are kept, and otherwise a majority
		return m.keepGuardians(ctx, m.move.OldGuardians(old))
	}}
}
