package mailer

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/placement/margin"
)

// This file holds the rule of what a guardian is told, and when.

// stage is how far a request has come. She is told of each stage once, and of none that has been overtaken.
// The numbers are stored.
type stage int

const (
	stageAsked     stage = iota + 1 // approvals are missing
	stageApproved                   // the deadline is known
	stageLast                       // it is near, or has passed
	stageTrash                      // it was carried out
	stageTrashLast                  // the trash time is almost over
)

const (
	lookEvery    = time.Minute // at a vault in which nothing has changed
	longReminder = 3 * day
)

func stageOf(k member.Concern, now time.Time) stage {
	near := !now.Before(k.Deadline.Add(-min(k.Wait/3, longReminder)))
	switch trash := k.Case.State == ledger.StateCertified; {
	case trash && near:
		return stageTrashLast
	case trash:
		return stageTrash
	case k.Deadline.IsZero():
		return stageAsked
	case near:
		return stageLast
	}
	return stageApproved
}

func idOf(k member.Concern) string { return k.Case.Asked().CID().Hex() }

// look is a vault as this member last saw it.
type look struct {
	summary  ledger.Summary
	made     time.Time
	charter  ledger.Charter // zero if this node is no member
	concerns []member.Concern
	margin   margin.Report // without a level if it is unknown
	others   otherWriters
}

// lookAt reads a vault again if it has changed.
func (m *Mailer) lookAt(ctx context.Context, vault ident.CID, now time.Time) (l *look, err error) {
	err = m.Ledgers(ctx, func(s *member.Store) (err error) {
		summary, _ := s.Summary(vault) // without one, the time decides
		if l = m.looks[vault]; l != nil && l.summary == summary && now.Sub(l.made).Abs() < lookEvery {
			return nil
		}
		l = &look{summary: summary, made: now}
		if l.charter, err = m.charter(s, vault); err == nil && len(l.charter.Guardians) > 0 {
			l.concerns, err = s.Concerns(vault)
		}
		return err
	})
	isNew := err == nil && l != m.looks[vault]
	if isNew && m.Margin != nil {
		l.margin, _ = m.Margin(ctx, vault) // without it, she still hears of requests
	}
	if isNew {
		l.others = m.otherWritersOf(ctx, l.charter, m.looks[vault], now)
	}
	return l, err
}

// notice is one letter: all that a guardian has not been told of a vault.
type notice struct {
	*look
	vault    ident.CID
	guardian ident.PublicKey
	to       string
	language string
	before   subscription // without Told
	now      time.Time
	news     []member.Concern // none: the letter says that no more mail comes

	isAlone    bool       // the letter says that no other member would write to her
	isOfMargin bool       // the letter is about the margin instead
	evicting   []Eviction // the letter is about these instead
}

// SendNotices sends some of the letters that are due.
func (m *Mailer) SendNotices(ctx context.Context) error {
	now, looks := m.Now(), map[ident.CID]*look{}
	for _, vault := range m.subscribed() {
		if l, err := m.lookAt(ctx, vault, now); err == nil { // the node's alerts report a volume that cannot be read
			looks[vault] = l
		}
	}
	m.looks = looks
	due, unsaved := m.plan(now)
	failed := fan.Map(due, lettersAtOnce, func(n notice) error { return m.sendNotice(ctx, n) })
	return errors.Join(append(failed, unsaved)...)
}

func (m *Mailer) subscribed() []ident.CID {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := map[ident.CID]bool{}
	for _, a := range m.accounts {
		for vault := range a.Vaults {
			if a.confirmed.To != "" {
				all[vault] = true
			}
		}
	}
	return slices.Collect(maps.Keys(all))
}

// plan chooses the letters of a pass, and counts them against the rates. A guardian who has waited longest is
// first, and one whose mail fails is last.
func (m *Mailer) plan(now time.Time) (chosen []notice, unsaved error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var due []notice
	for _, a := range m.accounts {
		for vault := range a.Vaults {
			if n, ok := m.noticeFor(a, vault, now); ok {
				due = append(due, n)
			}
		}
	}
	slices.SortFunc(due, func(a, b notice) int {
		return cmp.Or(a.before.Failures-b.before.Failures, a.before.Last.Compare(b.before.Last))
	})
	for _, n := range due {
		if len(chosen) == lettersInPass {
			break
		}
		s, b := m.accounts[n.guardian].Vaults[n.vault], m.shared.Budget
		if !s.Paid && (b.take(now, noticeLimits(n.to, n.vault, s.Subnet)...) || b.take(now, reserve(n.guardian, n.vault))) {
			s.Paid, m.unsaved[n.guardian] = true, true
			m.changedShared()
		}
		if s.Paid {
			chosen = append(chosen, n)
		}
	}
	return chosen, m.save()
}

// noticeFor returns the letter that is due, if there is one. The caller holds m.mu.
func (m *Mailer) noticeFor(a *account, vault ident.CID, now time.Time) (notice, bool) {
	s, l, guardian := a.Vaults[vault], m.looks[vault], a.address.By
	if l == nil || a.confirmed.To == "" || !s.ready(now) {
		return notice{}, false
	}
	n := notice{look: l, vault: vault, guardian: guardian, to: a.confirmed.To, language: a.address.Language, before: *s, now: now}
	n.before.Told = nil
	if _, guards := l.charter.Guardian(guardian); !guards {
		return n, s.Ended.IsZero()
	}
	told := map[string]stage{} // a request that has ended is forgotten, so she hears if it opens again
	for _, k := range l.concerns {
		if was := s.Told[idOf(k)]; was > 0 {
			told[idOf(k)] = was
		}
		if stageOf(k, now) > told[idOf(k)] {
			n.news = append(n.news, k)
		}
	}
	if len(told) != len(s.Told) || !s.Ended.IsZero() {
		s.Told, s.Ended, m.unsaved[guardian] = told, time.Time{}, true
	}
	if l.margin.Level == margin.Whole && s.Margin.Level != "" && !s.Margin.Mended {
		s.Margin.Mended, m.unsaved[guardian] = true, true
	}
	if len(n.news) == 0 && m.Evictions != nil {
		n.evicting = s.Evictions.news(m.Evictions(vault), now)
	}
	if len(n.evicting) > 0 {
		return n, true
	}
	if len(n.news) == 0 && s.Margin.isDue(l.margin, now) { // a request has a deadline, so it goes first
		n.isOfMargin = true
		return n, true
	}
	if s.Alone && l.others.told[guardian] {
		s.Alone, m.unsaved[guardian] = false, true
	}
	if len(n.news) == 0 && !s.Alone && l.others.lack(guardian) {
		n.isAlone = true
		return n, true
	}
	// A letter that has failed and is no longer needed says nothing about the next one.
	if len(n.news) == 0 && s.Failures > 0 && now.Sub(s.Failed).Abs() > day {
		s.retry, m.unsaved[guardian] = retry{}, true
	}
	return n, len(n.news) > 0
}

// sendNotice records a letter only after the server has accepted it, so a crash can repeat one but loses none.
func (m *Mailer) sendNotice(ctx context.Context, n notice) error {
	letter, told := m.write(ctx, n)
	err := m.Send(ctx, n.to, letter)
	if err != nil && ctx.Err() != nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	a, now := m.accounts[n.guardian], m.Now()
	if a == nil || a.Vaults[n.vault] == nil || a.confirmed.To != n.to {
		return nil
	}
	s := a.Vaults[n.vault]
	if s.note(err, now); err == nil {
		for id, was := range s.Told {
			told[id] = max(told[id], was)
		}
		s.Told, s.Last, s.Paid = told, now, false
		switch {
		case len(n.evicting) > 0:
			s.Evictions = s.Evictions.with(n.evicting, now)
		case n.isOfMargin:
			s.Margin = toldMargin{Level: n.margin.Level, Backups: n.margin.BackupsStopAfter, Data: n.margin.DataGoneAfter, Time: now}
		case n.isAlone:
			s.Alone = true
		case len(n.news) == 0:
			s.Ended = now
		}
	}
	m.unsaved[n.guardian] = true
	return errors.Join(err, m.save())
}

// write returns a notice's letter, with the stages that it tells.
func (m *Mailer) write(ctx context.Context, n notice) (notify.Letter, map[string]stage) {
	w, told := wordsOf(n.language, m.Operator), map[string]stage{}
	if len(n.evicting) > 0 {
		return w.evictionLetter(n), told
	}
	if n.isOfMargin {
		return w.marginLetter(n), told
	}
	if n.isAlone {
		return w.aloneLetter(n), told
	}
	if len(n.news) == 0 {
		return w.farewell(n), told
	}
	events := m.events(ctx, n)
	events = events[:min(len(events), eventsInLetter)]
	for _, e := range events {
		told[idOf(e.Concern)] = e.stage
	}
	return w.digest(n, events), told
}
