package jobcmd

import (
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/snapshot/retention"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// keepRulesOf reads a job's keep rules as forget does. It asks no node.
func (w Work) keepRulesOf(a *cli.App, j jobs.Job, p local.Profile) (deleting.KeepRules, error) {
	rules, err := w.ReadRules(a, j, p)
	if err != nil {
		return deleting.KeepRules{}, err
	}
	h, err := cli.Home()
	if err != nil {
		return deleting.KeepRules{}, err
	}
	chain, err := replica.KnownCharters(h, p)
	if err != nil {
		return deleting.KeepRules{}, err
	}
	return rules.For(chain.Current()), nil
}

// unheld notes the rules that keep snapshots which one key could expire.
func (e *examination) unheld(j jobs.Job) {
	p, err := jobProfile(j)
	if err != nil || !j.Keeps() {
		return
	}
	r, err := e.work.keepRulesOf(e.a, j, p)
	if err != nil || r.Charter.Expiry == (ledger.Expiry{}) {
		return
	}
	after := time.Duration(r.Charter.Expiry.After) * time.Second
	name := func(rules []string, next string) {
		e.note(node.Dubious, "holds", remedy.Remedy{Text: next}, "job %s keeps snapshots without a hold for longer than automatic expiry waits (%s), so one key can delete them: keep.%s",
			j.Name, prose.FormatSpan(after), strings.Join(rules, ", keep."))
	}
	if rules := r.Policy.Beyond(after); len(rules) > 0 && !r.Hold {
		next := remedy.Stepf("add hold = true to its keep rules in %s", j.File)
		if !r.Charter.Upgraded() {
			next = remedy.Stepf("%v, then %v", deleting.HintUpgrade(), next)
		}
		name(rules, e.a.Sprintf("%v", next))
	}
	if r.Policy.Last == retention.All || !j.Schedule.IsZero() && r.Policy.Last > runsWithin(j.Schedule, after, r.Policy.Last) {
		name([]string{"last"}, "use within or daily instead of last, with hold = true, in "+j.File)
	}
}

// runsWithin counts how often a schedule runs from now on for a duration, up to a limit.
func runsWithin(s jobs.Schedule, d time.Duration, most int) (n int) {
	end := time.Now().Add(d)
	for at := time.Now(); n < most && at.Before(end); n++ {
		at = s.Next(at)
	}
	return n
}
