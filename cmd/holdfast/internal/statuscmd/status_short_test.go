package statuscmd

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/clitest"
	"holdfast/internal/format/prose"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/catalog"
	"holdfast/vault/drillbook"
	"holdfast/vault/holders"
	"holdfast/vault/jobs"
	"holdfast/vault/news"
	"holdfast/vault/poll"
	"holdfast/vault/replica"
	"holdfast/vault/requests"
	"holdfast/vault/status"
)

// healthy is a vault of 20 operators, with guardians, a relay, sources, a job and a drill.
func healthy(base ledger.Charter) statusView {
	now := time.Now()
	v := statusView{name: "shop", vault: base.ID(), charter: base, standing: poll.Standing{Freshness: ledger.FreshProven, Answers: 20, Members: 20}}
	v.status = status.Status{
		Asked: now, Withstands: 6, Report: custody.Report{Segments: 1, Shards: 20, Live: 20}, Voters: replica.Voters{Members: 20, Quorum: 14, Able: 20},
		Reach: status.Reach{Relayed: []status.Relayed{{Name: "op-3", Through: []string{"op-1"}}}},
	}
	for i := range 20 {
		name := fmt.Sprint("op-", i)
		v.status.Holders = append(v.status.Holders, status.HolderStatus{Operator: ledgertest.Key(name).Public(), Name: name, Shards: 1})
		v.sources = append(v.sources, catalog.Source{Host: name, Paths: []string{strings.Repeat("/long", 30)}, Last: now})
	}
	v.charter.Threshold, v.charter.Secret, v.charter.Guardians = 2, []byte{1}, nil
	for _, name := range []string{"Anna-Katharina", "Bartholomew", "Chandrasekhar"} {
		v.charter.Guardians = append(v.charter.Guardians, ledger.Guardian{Name: name})
		v.status.Guardians = append(v.status.Guardians, requests.Confirmed{Name: name, Time: now})
		v.status.Told.Guardians = append(v.status.Told.Guardians, requests.ToldGuardian{Name: name, Operators: []string{"op-1"}})
	}
	v.jobs = []jobs.State{{Name: "nightly", Now: now, Runs: jobs.Runs{Started: now, Open: true}}}
	v.drills = drillbook.Standing{Now: now, Entries: []drillbook.Entry{{Device: "office", Drill: ledger.Drill{Result: ledger.DrillPassed, Time: now.UnixMilli()}}}}
	return v
}

// flaw spoils a view. The short form must then have the text.
type flaw struct {
	text  string
	spoil func(*statusView)
}

func chores() []flaw {
	return []flaw{
		{"Anna-Katharina must check", func(v *statusView) { v.status.Guardians[0].Time = time.Time{} }},
		{"must check their keys", func(v *statusView) { v.status.Guardians[1].Time = v.status.Asked.AddDate(-2, 0, 0) }},
		{"no mail would warn Anna-Katharina", func(v *statusView) { v.status.Told.Guardians[0].Operators, v.status.Told.Offering = nil, 1 }},
		{"relay = true", func(v *statusView) { v.status.Reach.Cost = 1 }},
		{"spread too narrowly", func(v *statusView) { v.status.LawCount = 1 }},
		{cli.HintFollow, func(v *statusView) { v.due = &networkDue{Due: []cli.Due{{Message: "books has joined"}}} }},
		{"2 unread events about machines, rules", func(v *statusView) { v.news = []news.News{{Kind: news.NewsEnrolled}, {Kind: news.NewsCharter}} }},
	}
}

func dangers() []flaw {
	k := requests.Case{State: ledger.StateRequested, Asker: "till"}
	done := k
	done.State = ledger.StateCertified
	return []flaw{
		{"holdfast guardian veto " + k.ID()[:8], func(v *statusView) { v.cases = []requests.Case{k} }},
		{"was carried out", func(v *statusView) {
			v.news = []news.News{{Kind: news.NewsRelease, Open: true, Case: &done, Charter: v.charter}}
		}},
		{"FAILED", func(v *statusView) { v.drills.Entries[0].Result = ledger.DrillData }},
		{"cannot check the drills", func(v *statusView) { v.drillsUnsure = poll.ErrNetwork }},
		{"holdfast run nightly", func(v *statusView) { v.jobs[0].Error = "no disk" }},
		{"overdue", func(v *statusView) {
			v.sources[19].Due, v.sources[19].Ended = v.status.Asked.Add(-time.Hour), v.status.Asked.Add(time.Hour)
		}},
		{"it was empty", func(v *statusView) { v.sources[18].Empty = true }},
		{"cannot check for deletion requests", func(v *statusView) { v.unseen = unseen(true, false) }},
		{hintRenew, func(v *statusView) { v.status.Voters.Lost = []replica.LostMember{{Name: "op-2"}} }},
		{"operator certify", func(v *statusView) { v.ends = []holders.End{{Kind: holders.EndCertificate, Name: "op-2"}} }},
		{"op-2 is leaving", func(v *statusView) {
			v.ends = append(v.ends, holders.End{Kind: holders.EndDeparture, Name: "op-2", Remedy: &holders.Remedy{}})
		}},
		{"books is gone", func(v *statusView) { v.due = &networkDue{Urgent: true, Due: []cli.Due{{Message: "books is gone"}}} }},
		{"op-4 have voted for two", func(v *statusView) { v.evidence = []status.Accusation{{Members: []string{"op-4"}}} }},
		{"withheld by op-5", func(v *statusView) { v.standing.Unproved = []string{"op-5"} }},
		{"1 operator: op-6", func(v *statusView) { v.status.Holders[6].Skipped = 1 }},
		{"no backup is possible", func(v *statusView) { v.status.Voters.Able = 1 }},
		{"next: bring back op-1 (op-3 can be reached only through the relay of op-1)", func(v *statusView) {
			v.status.Holders[1].Err, v.status.Holders[3].Err = errors.New("down"), errors.New("down")
			v.status.Report.Live, v.status.Report.LostCount, v.status.Reach.Stranded = 18, 1, v.status.Reach.Relayed
		}},
	}
}

func shortOf(t *testing.T, v statusView) (lines []string, flat string) {
	t.Helper()
	a, out, _ := clitest.New()
	printShort(a, v)
	lines = strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
	for _, line := range lines {
		if prose.Columns(line) > cli.DefaultWidth && !strings.Contains(line, "holdfast ") && !strings.Contains(line, "/long") {
			t.Errorf("too wide: %q", line)
		}
	}
	return lines, strings.Join(strings.Fields(out.String()), " ")
}

func TestHealthyStatusIsShort(t *testing.T) {
	base := ledgertest.NewVault("short", 4).Charter
	all := healthy(base)
	for _, f := range append([]flaw{{"is whole", func(*statusView) {}}}, chores()...) {
		one := healthy(base)
		f.spoil(&one)
		f.spoil(&all)
		for _, v := range []statusView{one, all} {
			lines, flat := shortOf(t, v)
			wide := false
			for _, line := range lines {
				wide = wide || prose.Columns(line) > cli.DefaultWidth
			}
			if wide || len(lines) > shortLines || !strings.HasPrefix(flat, "safe: ") || !strings.Contains(flat, f.text) || clitest.Jargon(flat) != nil || v.end(true) != nil {
				t.Errorf("with %q it ends with %v:\n%s", f.text, v.end(true), strings.Join(lines, "\n"))
			}
		}
	}
}

// What the long form or the exit code calls for attention comes first in the short form.
func TestShortStatusHidesNoAlarm(t *testing.T) {
	base := ledgertest.NewVault("short", 4).Charter
	all := healthy(base)
	for _, f := range dangers() {
		one := healthy(base)
		f.spoil(&one)
		f.spoil(&all)
		for _, v := range []statusView{one, all} {
			a, out, errs := clitest.New()
			printLong(a, v, true)
			warnSources(a, v.sources, v.status.Asked)
			a.PrintEvidence(v.evidence)
			marked := strings.Count(out.String(), "ATTENTION: ") + strings.Count(errs.String(), "warning: ")
			lines, flat := shortOf(t, v)
			first := strings.HasPrefix(flat, "ATTENTION: ") || strings.HasPrefix(flat, "not safe: ")
			alarms := strings.Count(flat, "ATTENTION: ")
			if !first || !strings.Contains(flat, f.text) || alarms < marked || strings.Count(flat, " next: ") < alarms {
				t.Errorf("with %q, of %d alarms:\n%s", f.text, marked, strings.Join(lines, "\n"))
			}
		}
	}
}
