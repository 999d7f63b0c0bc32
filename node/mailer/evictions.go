package mailer

import (
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/p2p/notice/eviction"
)

// This file holds when a guardian is told that an operator evicts a vault, and in what words.

const (
	remindOfEviction = 30 * day
	lastOfNotice     = 7 * day
)

// Eviction is one operator's notice for a vault.
type Eviction struct {
	Operator ident.PublicKey
	Name     string
	Notice   eviction.Notice
}

func (e Eviction) stage(now time.Time) stage {
	switch {
	case e.Notice.Evicted:
		return stageTrash
	case e.Notice.End().Sub(now) <= lastOfNotice:
		return stageLast
	}
	return stageAsked
}

// toldEviction is the last letter about one operator's eviction.
type toldEviction struct {
	Stage stage     `json:"stage"`
	Time  time.Time `json:"time"`
}

// toldEvictions are by operator. A withdrawn notice stays in it for a month, so an operator that keeps giving and
// withdrawing notices cannot use up the letters about deletions.
type toldEvictions map[string]toldEviction

// news returns the evictions that have reached a new stage, and the notices of which she has not heard for a month.
func (told toldEvictions) news(all []Eviction, now time.Time) []Eviction {
	return slices.DeleteFunc(slices.Clone(all), func(e Eviction) bool {
		last := told[e.Operator.String()]
		needsReminder := !e.Notice.Evicted && now.Sub(last.Time).Abs() >= remindOfEviction
		return e.stage(now) <= last.Stage && !needsReminder
	})
}

// with returns what she knows after a letter.
func (told toldEvictions) with(sent []Eviction, now time.Time) toldEvictions {
	next := toldEvictions{}
	for _, e := range sent {
		operator := e.Operator.String()
		next[operator] = toldEviction{max(e.stage(now), next[operator].Stage), now}
	}
	all := toldEvictions{}
	maps.Copy(all, told)
	maps.Copy(all, next)
	return all
}

func (w words) evictionLetter(n notice) notify.Letter {
	var paragraphs []string
	isEvicted := false
	for _, e := range n.evicting[:min(len(n.evicting), eventsInLetter)] {
		key := "eviction-notice"
		if e.Notice.Evicted {
			key, isEvicted = "eviction-done", true
		}
		paragraphs = append(paragraphs, w.say(key, values{"operator": inert(e.Name), "vault": n.name(), "date": date(e.Notice.End())}))
	}
	v, subject := values{"vault": n.name(), "id": n.vault}, "eviction-subject"
	if isEvicted {
		subject = "evicted-subject"
	}
	return w.letter(w.say(subject, v), append(paragraphs, w.say("eviction-advice", v), w.footer(n))...)
}
