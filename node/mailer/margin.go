package mailer

import (
	"time"

	"holdfast/internal/notify"
	"holdfast/placement/margin"
)

// This file holds when a guardian is told of a vault's margin, and in what words.

const (
	remindOfMargin = 30 * day
	marginSettles  = 7 * day // a margin that comes and goes causes one letter in this time
)

// toldMargin is what the last letter about the margin has said.
type toldMargin struct {
	Level   margin.Level `json:"level"`
	Backups int          `json:"backups"`
	Data    int          `json:"data"`
	Time    time.Time    `json:"time"`
	Mended  bool         `json:"mended,omitempty"` // it has been whole since
}

// isDue reports whether a margin is news: it is worse than she was told, has returned, or has lasted for another month.
func (told toldMargin) isDue(r margin.Report, now time.Time) bool {
	if !r.Level.NeedsPerson() {
		return false
	}
	isWorse := r.BackupsStopAfter < told.Backups || r.DataGoneAfter < told.Data
	isNewAlarm := r.Level == margin.Critical && told.Level != margin.Critical
	pause := remindOfMargin
	if told.Mended {
		pause = marginSettles
	}
	return isWorse || isNewAlarm || now.Sub(told.Time).Abs() >= pause
}

func (w words) marginLetter(n notice) notify.Letter {
	r := n.margin
	number := func(key string, losses int) string {
		if losses == 0 {
			key += "-none"
		}
		return w.say(key, values{"n": losses})
	}
	v := values{"vault": n.name(), "command": r.Mend.Command()}
	subject := w.say("margin-"+string(r.Level), v)
	numbers := number("margin-backups", r.BackupsStopAfter) + "\n" + number("margin-data", r.DataGoneAfter)
	advice := w.say("margin-advice", v)
	if r.LacksQuorum() {
		advice = w.say("margin-bring-back", v)
	}
	return w.letter(subject, subject+"\n"+numbers, advice, w.footer(n))
}
