package statuscmd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/drillbook"
	"holdfast/vault/status"
)

// PrintHolders says what was asked, what came of it, and how evenly the shards lie.
func PrintHolders(a *cli.App, st status.Status) {
	if st.Report.Segments == 0 {
		return
	}
	answered, proved, asked := 0, 0, 0
	for _, h := range st.Holders {
		proved, asked = proved+h.Proved, asked+h.Asked
		if h.Err == nil {
			answered++
		}
	}
	a.Printf("asked just now: %d of %s answered for all their shards, %d of %s of bytes proved\n", answered, prose.Plural(len(st.Holders), "holder"), proved, prose.Plural(asked, "sample"))
	a.Printf("audits: %s\n", proof(st))
	for _, h := range st.Holders {
		if line := health.Trouble(h); line != "" {
			a.Printf("  operator %s, node %s: %s\n", h.Name, h.Node.Short(), line)
		}
	}
	printSpread(a, st)
	printRelayed(a, st, "has proved no relay, so the margin does without it")
	for _, line := range st.Law {
		a.Printf("law: %s\n", line)
	}
	if more := st.LawCount - len(st.Law); more > 0 {
		a.Printf("law: and %d more\n", more)
	}
	if st.Repairing > 0 {
		a.Printf("repair: members have found %s to rebuild\n", prose.Plural(int(st.Repairing), "shard"))
	}
}

// proof says since when everything is proved by the members' audits.
func proof(st status.Status) string {
	if st.Members == 0 {
		return "no member has reported audit results"
	}
	if st.Members < st.Believable {
		return fmt.Sprintf("only %s reported audit results; %d are needed, since some may lie", prose.Plural(st.Members, "member"), st.Believable)
	}
	oldest, ok := st.Oldest()
	if !ok {
		if slices.ContainsFunc(st.Holders, func(h status.HolderStatus) bool { return h.Doubted || h.State != "" && h.State != ledger.HolderOK }) {
			return fmt.Sprintf("some holders have not proved everything that they store (according to %s, and samples)", prose.Plural(st.Members, "member"))
		}
		return fmt.Sprintf("the first check is still running (according to %s)", prose.Plural(st.Members, "member"))
	}
	age := max(st.Asked.Sub(oldest), 0)
	return fmt.Sprintf("every holder has proved what it holds; the oldest proof is from %s ago (according to %s)", prose.FormatSpan(age.Truncate(time.Second)), prose.Plural(st.Members, "member"))
}

// alone says what one loss would do: of a node, of an operator, of a zone.
func alone(st status.Status) string {
	party := "operator"
	if st.Withstands != st.Report.Worst.Margin() {
		party = "shard" // some operators have several of a segment
	}
	var parts []string
	for _, x := range st.Alone {
		what := fmt.Sprintf("%d more %ss may still fail", x.Margin, party)
		switch {
		case x.Margin < 0 && x.Relay:
			what = "data is out of reach"
		case x.Margin < 0:
			what = "data is lost"
		case x.Margin == 0:
			what = "no other " + party + " may fail"
		case x.Margin == 1:
			what = "1 more " + party + " may still fail"
		}
		who := map[custody.Domain]string{custody.Node: "node", custody.Operator: "operator", custody.Zone: "zone"}[x.Kind]
		parts = append(parts, fmt.Sprintf("%s (%s) %s", who, x.Name, what))
	}
	if len(parts) == 0 {
		return ""
	}
	return "after the worst loss of one " + strings.Join(parts, ", of one ")
}

// PrintHeard says when the guardians have last spoken with their keys.
func PrintHeard(a *cli.App, ch ledger.Charter, cases []requests.Case) {
	for _, g := range ch.Guardians {
		if at := heard(g, cases); !at.IsZero() {
			a.Printf("  %s last approved or vetoed %s ago\n", g.Name, prose.Age(at, time.Now()))
		}
	}
}

// heard returns when a guardian has last approved or vetoed anything; zero for never.
func heard(g ledger.Guardian, cases []requests.Case) (last time.Time) {
	for _, k := range cases {
		for _, voices := range [][]requests.Voice{k.Approvals, k.Vetoes} {
			for _, v := range voices {
				if v.Key == g.Key && v.Time.After(last) {
					last = v.Time
				}
			}
		}
	}
	return last
}

// mostDrills is how many drills without an alarm status lists, unless it is verbose.
const mostDrills = 3

func printDrills(a *cli.App, s drillbook.Standing, verbose bool) {
	if len(s.Entries) == 0 {
		a.Printf("drills: none yet; %v proves that the backups can be restored\n", remedy.Command{"drill"})
	}
	quiet := s.Entries[len(s.Alarms()):]
	for i, e := range quiet {
		if i == mostDrills && !verbose {
			a.Printf("drills: %d more; --verbose lists them\n", len(quiet)-i)
			break
		}
		a.Printf("%s\n", health.DrillText(e, s.Now))
	}
}
