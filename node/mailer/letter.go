package mailer

import (
	"cmp"
	"embed"
	"slices"
	"strings"
	"time"
	"unicode"

	"holdfast/internal/language"
	"holdfast/internal/notify"
	"holdfast/ledger"
	"holdfast/p2p/mailrpc"
)

//go:embed languages/*.toml
var languages embed.FS

// Language returns the tag of the letters' language that fits a tag or an Accept-Language header.
// Its error is language.ErrUnknown.
func Language(wanted string) (string, error) {
	f, err := language.Load(languages, wanted)
	return f.Tag, err
}

// words writes letters in one language.
type words struct {
	file     language.File
	operator string
}

// wordsOf falls back to English, since a guardian's program may be newer.
func wordsOf(tag, operator string) words {
	f, err := language.Load(languages, tag)
	if err != nil {
		f, _ = language.Load(languages, language.English)
	}
	return words{f, operator}
}

type values = language.Values

func (w words) say(key string, v values) string {
	text, _ := w.file.Lookup(key, v)
	return language.Plain(strings.ReplaceAll(text, "`", ""), v)
}

func (w words) letter(subject string, paragraphs ...string) notify.Letter {
	paragraphs = slices.DeleteFunc(append(paragraphs, w.file.Notice), func(p string) bool { return p == "" })
	return notify.Letter{Subject: "holdfast: " + subject, Body: strings.Join(paragraphs, "\n\n") + "\n"}
}

const longName = 32

// inert makes a name from a charter, a grant or a call harmless: it cannot be a link, a line or a sentence.
//
// SPEC: Names in a letter keep at most 32 letters and digits, with hyphens for all else.
func inert(name string) string {
	parts := strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	kept := []rune(strings.Join(parts, "-"))
	return string(kept[:min(len(kept), longName)])
}

// code has no text from the peer that asked for it.
func (w words) code(c mailrpc.Code) notify.Letter {
	v := values{"code": c, "operator": w.operator}
	return w.letter(w.say("code-subject", v), w.say("code-body", v))
}

func (n notice) name() string { return cmp.Or(inert(n.before.Name), "vault-"+n.vault.Hex()[:8]) }

func (w words) footer(n notice) string {
	return w.say("footer", values{"operator": w.operator, "vault": n.name(), "id": n.vault})
}

func (w words) farewell(n notice) notify.Letter {
	v, key := values{"vault": n.name(), "operator": w.operator}, "dismissed"
	if len(n.charter.Members) == 0 {
		key = "left"
	}
	return w.letter(w.say(key+"-subject", v), w.say(key+"-body", v), w.footer(n))
}

func (w words) aloneLetter(n notice) notify.Letter {
	v := values{"vault": n.name(), "operator": w.operator}
	return w.letter(w.say("alone-subject", v), w.say("alone-body", v), w.footer(n))
}

// digest has a paragraph for each event. Its subject is that of the first.
func (w words) digest(n notice, events []event) notify.Letter {
	subject := w.headline(n, events[0])
	if s := events[0].stage; s == stageLast || s == stageTrashLast {
		subject = w.say("reminder", values{"text": subject})
	}
	if len(events) > 1 {
		subject = w.say("more", values{"text": subject, "n": len(events) - 1})
	}
	var paragraphs []string
	for _, e := range events {
		lines := slices.Concat([]string{w.headline(n, e)}, w.details(n, e), []string{w.asker(e), w.deadline(n, e)})
		paragraphs = append(paragraphs, strings.Join(lines, "\n"), w.actions(n, e))
	}
	return w.letter(subject, append(paragraphs, w.say("advice", nil), w.footer(n))...)
}

func (w words) headline(n notice, e event) string {
	snapshots := len(e.Case.Asked().Targets) - e.commitsGoing
	v, key := values{"vault": n.name(), "n": snapshots}, "delete"
	if e.Case.Asked().Kind == ledger.RequestCharter {
		return w.say("change", v)
	}
	if e.stage >= stageTrash {
		key = "deleted"
	}
	text := w.say(key, v)
	if snapshots == 0 {
		text = w.say(key+"-commits", values{"vault": n.name(), "n": e.commitsGoing})
	}
	if e.leavesNone() {
		return w.say(key+"-all", values{"text": text})
	}
	return text
}

func (w words) details(n notice, e event) (lines []string) {
	if e.Case.Asked().Kind == ledger.RequestCharter {
		return w.changes(n, e)
	}
	if !e.known {
		return []string{w.say("unknown", nil)}
	}
	add := func(applies bool, key string, v values) {
		if applies {
			lines = append(lines, w.say(key, v))
		}
	}
	dates := date(e.last)
	if date(e.first) != dates {
		dates = w.say("dates", values{"first": date(e.first), "last": dates})
	}
	add(e.going > 0, "going", values{"n": e.going, "dates": dates})
	add(e.elsewhere > 0, "elsewhere", values{"n": e.elsewhere})
	add(e.remaining > 0, "remaining", values{"n": e.remaining, "last": date(e.newest)})
	add(e.remaining > 0 && e.emptied > 0, "emptied", values{"n": e.emptied})
	add(e.commitsGoing > 0, "commits", values{"n": e.commitsGoing, "left": e.commitsLeft})
	add(e.commitsGoing > 0 && e.commitsLeft == 0, "commits-all", nil)
	return lines
}

// changes names the rules that matter most. The guardian's own program shows all.
func (w words) changes(n notice, e event) (lines []string) {
	old, next := n.charter, e.Next
	add := func(applies bool, key string, v values) {
		if applies {
			lines = append(lines, w.say(key, v))
		}
	}
	period := func(key string, before, after time.Duration) {
		add(before != after, key, values{"before": w.span(before), "after": w.span(after)})
	}
	_, stays := next.Guardian(n.guardian)
	add(!stays, "removes-you", nil)
	add(e.Case.Asked().Rescues(), "rescue", nil)
	period("retention", old.Terms().Retention, next.Terms().Retention)
	period("cooling", old.Terms().Cooling, next.Terms().Cooling)
	period("trash", old.Terms().Trash, next.Terms().Trash)
	add(next.Follows() && old.Follow != next.Follow, "follows", values{"after": w.span(next.AbsentAfter())})
	add(old.Expiry != next.Expiry, "expiry", nil)
	add(old.Threshold != next.Threshold, "threshold", values{"before": old.Threshold, "after": next.Threshold})
	out, in := differ(old.Guardians, next.Guardians, func(a, b ledger.Guardian) bool { return a.Key == b.Key })
	add(out+in > 0, "guardians", values{"out": out, "in": in})
	out, in = differ(old.Members, next.Members, func(a, b ledger.Member) bool { return a.Operator == b.Operator })
	add(out+in > 0, "members", values{"out": out, "in": in})
	for _, one := range e.newcomers {
		add(true, "newcomer", values{"name": inert(one.name), "inviter": inert(one.inviter)})
	}
	return append(lines, w.say("other-rules", nil))
}

// differ counts what leaves a list, and what joins it.
func differ[T any](before, after []T, same func(a, b T) bool) (out, in int) {
	for _, a := range before {
		if !slices.ContainsFunc(after, func(b T) bool { return same(a, b) }) {
			out++
		}
	}
	return out, len(after) - len(before) + out
}

func (w words) asker(e event) string {
	if e.device == "" {
		return w.say("by-owner", nil)
	}
	return w.say("by-device", values{"device": inert(e.device)})
}

func (w words) deadline(n notice, e event) string {
	v := values{"time": e.Deadline.UTC().Format("2006-01-02 15:04 UTC"), "wait": w.span(e.Wait)}
	switch {
	case e.stage >= stageTrash:
		return w.say("undo-until", v)
	case e.stage == stageAsked:
		v["n"], v["have"] = int(n.charter.Threshold), len(e.Case.Approvers())
		return w.say("needs", v)
	case !e.Deadline.After(n.now):
		return w.say("any-moment", v)
	}
	return w.say("veto-until", v)
}

func (w words) actions(n notice, e event) string {
	v := values{"id": idOf(e.Concern)[:8]}
	switch {
	case e.stage >= stageTrash:
		return w.say("to-undo", v)
	case slices.Contains(e.Case.Approvers(), n.guardian):
		return w.say("approved", v) + "\n" + w.say("to-veto", v)
	}
	return w.say("to-veto", v) + "\n" + w.say("to-approve", v)
}

func date(t time.Time) string { return t.UTC().Format(time.DateOnly) }

// span uses the largest unit that is exact.
func (w words) span(d time.Duration) string {
	switch {
	case d%day == 0:
		return w.say("days", values{"n": int(d / day)})
	case d%time.Hour == 0:
		return w.say("hours", values{"n": int(d / time.Hour)})
	case d%time.Minute == 0:
		return w.say("minutes", values{"n": int(d / time.Minute)})
	}
	return w.say("seconds", values{"n": int(d / time.Second)})
}
