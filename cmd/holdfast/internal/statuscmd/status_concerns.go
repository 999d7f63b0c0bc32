package statuscmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/internal/announce"
	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/statustext"
	"holdfast/internal/format/prose"
	"holdfast/internal/vault/newstext"
	"holdfast/ledger"
	"holdfast/vault/news"
	"holdfast/vault/requests"
	"holdfast/vault/status"
)

const (
	hintVerbose = "holdfast status --verbose"
	hintRenew   = "holdfast vault change --renew --phrase-file KIT"
)

// concern is something that needs a person, with the one next step.
type concern struct{ text, next string }

// verdict is Headline in a beginner's words. A vault that is whole needs no next step.
func (v statusView) verdict() concern {
	st, vault := v.status, "vault "+v.name
	next := plainStep(st.Next(v.standing))
	switch f := st.Findings(v.standing); f.Verdict() {
	case status.VerdictSafe:
		return concern{text: "safe: " + vault + " is whole; " + mayGo(st.Withstands)}
	case status.VerdictReduced:
		return concern{"safe: all of " + vault + " can be read, but some spare data is missing; " + mayGo(st.Withstands), next}
	case status.VerdictEmpty:
		return concern{"nothing is stored yet in " + vault, next}
	case status.VerdictDeleted:
		text := strings.NewReplacer("holdfast release undo", "holdfast trash undo", "holdfast release list", "holdfast trash list")
		if st.InTrash() {
			return concern{text: text.Replace(allDeleted(st))}
		}
		return concern{text: allDeleted(st)}
	case status.VerdictUnknown:
		if doubtsBuckets(f) {
			return concern{"not known to be safe: " + whyUnknown(f, st, v.standing), next}
		}
		if len(v.standing.Older) > 0 {
			return concern{"not known to be safe: the operators show less of " + vault + " than this machine has seen before", next}
		}
		return concern{fmt.Sprintf("not known to be safe: only %d of the %d operators of %s answer", v.standing.Answers, v.standing.Members, vault), next}
	case status.VerdictNoBackups:
		return concern{"not safe: " + statustext.RefusesBackups(st), next}
	case status.VerdictLost:
		return concern{"not safe: some data of " + vault + " cannot be read now", next}
	case status.VerdictMissing:
		text := "all of " + vault + " can be read, but too much spare data is missing; " + mayGo(st.Withstands)
		if doubt := st.Buckets.Doubt(); doubt != nil {
			text = vault + " lacks spare data, and " + doubt.Error()
		}
		return concern{"not safe: " + text + prose.Mark(!f.Accepts, "; no backup is possible"), next}
	}
	return concern{"not safe: some data of " + vault + " may be damaged", next}
}

func plainStep(s status.Step) string {
	switch s.Kind {
	case status.StepBackup:
		return "holdfast backup PATH"
	case status.StepCheck:
		return "holdfast check --read-data"
	case status.StepWait:
		return "give the network time to repair, then: holdfast status"
	}
	return statustext.StepText(s)
}

// alarms lists all that the long form marks with ATTENTION or a warning, beside the verdict.
func (v statusView) alarms() []concern {
	all := slices.Concat(v.deletionAlarms(), v.operatorAlarms())
	if text, next := statustext.BucketAlarm(v.status.Buckets); text != "" {
		all = append(all, concern{text, next})
	}
	for _, e := range v.drills.Alarms() {
		all = append(all, concern{statustext.DrillText(e, v.drills.Now), statustext.DrillNext(e)})
	}
	for _, s := range statustext.JobAlarms(v.jobs) {
		all = append(all, concern{statustext.JobText(s), strings.TrimPrefix(statustext.JobNext(s), "next: ")})
	}
	for _, src := range v.sources {
		if sourceTrouble(src, v.status.Asked) != "" {
			all = append(all, concern{sourceText(src, v.status.Asked), "run that backup by hand and check its output"})
		}
	}
	if v.unseen != "" {
		all = append(all, concern{"cannot check " + v.unseen, "try again when more operators answer"})
	}
	if v.drillsUnsure != nil {
		all = append(all, concern{"cannot check the drills", "try again when more operators answer"})
	}
	return all
}

// deletionAlarms lists what can still be vetoed or undone.
func (v statusView) deletionAlarms() (all []concern) {
	for _, k := range openCases(v.cases) {
		veto, _, _ := strings.Cut(newstext.WhoMayVeto(k, v.charter), "; ")
		all = append(all, concern{announce.Plain(newstext.Asked(k, v.charter) + "; " + newstext.WaitsFor(k, v.charter)), announce.Plain(veto)})
	}
	for _, n := range v.news {
		if v.isAlarm(n) {
			next, _, _ := strings.Cut(newstext.NextStep(n), "; ")
			all = append(all, concern{announce.Plain(newstext.WhatHappened(n)), announce.Plain(next) + "; if it is intended: holdfast news --seen"})
		}
	}
	return all
}

// isAlarm reports whether an event can still be stopped, and says more than its open request does.
func (v statusView) isAlarm(n news.News) bool {
	if !n.Open || n.Case == nil {
		return false
	}
	listed := func(k requests.Case) bool { return k.ID() == n.Case.ID() }
	return n.Kind == news.NewsLastLook || !n.Case.State.Open() || !slices.ContainsFunc(openCases(v.cases), listed)
}

func (v statusView) operatorAlarms() (all []concern) {
	if voters := v.status.Voters; len(voters.Lost) > 0 {
		all = append(all, concern{voters.Names() + "; " + statustext.UntilStuck(voters), hintRenew})
	}
	for _, n := range cli.NoticesOf(v.ends) {
		all = append(all, concern{n.Text(), n.Next(v.charter)})
	}
	if v.due != nil && v.due.Urgent {
		all = append(all, concern{"a change is urgent, so fetch the kit: " + v.due.text(), cli.HintFollow})
	}
	for _, e := range v.evidence {
		_, text, _ := strings.Cut(cli.Accusation(e), ": ")
		all = append(all, concern{text, "to keep the proof: holdfast status --json"})
	}
	if names := v.standing.Unproved; len(names) > 0 {
		all = append(all, concern{"some of the vault's history is withheld by " + prose.Some(names), hintVerbose})
	}
	if names := v.troubled(); len(names) > 0 {
		all = append(all, concern{"not all is well with " + prose.Plural(len(names), "operator") + ": " + prose.Some(names), hintVerbose})
	}
	return all
}

// troubled names the operators that answer, and of which the long form has something bad to say.
func (v statusView) troubled() (names []string) {
	for _, h := range v.status.Holders {
		if h.Err == nil && trouble(h) != "" {
			names = append(names, h.Name)
		}
	}
	for _, r := range v.status.Reach.Relayed {
		if len(r.Through) == 0 {
			names = append(names, r.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// silent names the operators that have not answered.
func (v statusView) silent() []string {
	names := slices.Clone(v.standing.Silent)
	for _, h := range v.status.Holders {
		if h.Err != nil {
			names = append(names, h.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// notes lists what a person should do some day. Each fits one line with its next step.
func (v statusView) notes(hints *cli.HintFlags) (all []string) {
	if names := v.unconfirmed(); len(names) > 0 {
		all = append(all, fewNames(names)+" must check their keys: holdfast guardian confirm")
	} else if len(v.charter.Secret) > 0 && v.status.GuardiansErr != nil {
		all = append(all, "cannot check whether the guardians have their keys; try again later")
	}
	if names := v.status.Told.Untold(); len(names) > 0 {
		next := ": holdfast guardian mail ADDRESS"
		if v.status.Told.Offering == 0 {
			next = "; ask an operator to allow it"
		}
		all = append(all, "no mail would warn "+fewNames(names)+next)
	}
	if v.status.Reach.Cost > 0 && v.status.Withstands >= 0 {
		next := "ask the relayed operators to open a port"
		if needsRelay(v.status.Reach.Relayed) {
			next = "ask one more operator to set relay = true"
		}
		all = append(all, "relays are a weak point; "+next)
	}
	if v.status.LawCount > 0 {
		all = append(all, hints.Complete("some data is spread too narrowly: "+hintVerbose))
	}
	if v.due != nil && !v.due.Urgent && len(v.due.Due) > 0 {
		all = append(all, hints.Complete("a change is due: "+cli.HintFollow))
	}
	if unread := v.unread(); unread != "" {
		all = append(all, hints.Complete(unread+": holdfast news"))
	}
	return all
}

// unconfirmed names the guardians who have not confirmed their shares, or not for a long time.
func (v statusView) unconfirmed() (names []string) {
	for _, g := range v.status.Guardians {
		if v.status.GuardiansErr == nil && (g.Time.IsZero() || g.Old(v.status.Asked)) {
			names = append(names, g.Name)
		}
	}
	return names
}

// fewNames counts guardians whose names would not fit a note.
func fewNames(names []string) string {
	const room = 22
	if text := strings.Join(names, ", "); prose.Columns(text) <= room {
		return text
	}
	return prose.Plural(len(names), "guardian")
}

// unread sums up the events that are no alarm; empty if there are none.
func (v statusView) unread() string {
	var kinds []string
	for _, n := range v.news {
		if !v.isAlarm(n) && (!n.Open || n.Case == nil) {
			kinds = append(kinds, cmp.Or(map[news.NewsKind]string{news.NewsCharter: "rules", news.NewsEnrolled: "machines", news.NewsRevoked: "machines"}[n.Kind], "requests"))
		}
	}
	if len(kinds) == 0 {
		return ""
	}
	events := prose.Plural(len(kinds), "unread event")
	slices.Sort(kinds)
	return events + " about " + strings.Join(slices.Compact(kinds), ", ")
}

// drillSummary tells of the newest drill that is no alarm.
func (v statusView) drillSummary() string {
	for _, e := range v.drills.Entries[len(v.drills.Alarms()):] {
		if e.Result == ledger.DrillPassed {
			return "files were last restored as a test " + prose.Age(ledger.Time(e.Time), v.drills.Now) + " ago"
		}
	}
	if len(v.drills.Entries) == 0 {
		return "none yet; to test that files can be restored: holdfast drill"
	}
	return "no test of restoring yet; to run one now: holdfast drill"
}
