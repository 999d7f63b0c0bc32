package statuscmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/internal/format/prose"
	"holdfast/internal/visible"
	"holdfast/vault/catalog"
	"holdfast/vault/jobs"
)

// shortLines is how many lines a status without an alarm takes on a terminal.
const shortLines = 8

// printShort is the form for a terminal: what needs a person, the verdict, and a summary in the lines that are left.
func printShort(a *cli.App, v statusView) {
	width := cmp.Or(a.Width(), cli.DefaultWidth)
	fold := func(text, hang string) []string { return prose.Fold(visible.Text(text), hang, width) }
	lay := func(label string, c concern) []string {
		lines := fold(label+a.Hints.Complete(c.text), "  ")
		if c.next != "" {
			lines = append(lines, fold("  next: "+a.Hints.Complete(c.next), "    ")...)
		}
		return lines
	}
	var alarms []string
	for _, c := range v.alarms() {
		alarms = append(alarms, lay("ATTENTION: ", c)...)
	}
	calm := lay("", v.verdict())
	if !v.status.Findings(v.standing).Verdict().Safe() {
		alarms, calm = append(calm, alarms...), nil
	}
	if names := v.silent(); len(names) > 0 {
		calm = append(calm, fold("no answer from "+prose.Some(names), "  ")...)
	}
	for _, note := range v.notes(a.Hints) {
		calm = append(calm, fold("note: "+note, "  ")...)
	}
	rows := v.summary(a.Hints)
	for _, row := range rows[:min(len(rows), max(shortLines-1-len(calm), 0))] {
		calm = append(calm, strings.TrimRight(prose.Fit(row, width), " "))
	}
	for _, line := range alarms {
		a.Printf("%s\n", line)
	}
	if v.waysOn != nil {
		v.waysOn(a.Printf)
	}
	for _, line := range calm {
		a.Printf("%s\n", line)
	}
	a.PrintHint("more: " + hintVerbose)
}

// summary returns rows that ask nothing of a person, the most useful first.
func (v statusView) summary(hints *cli.HintFlags) (rows []string) {
	for _, row := range [][2]string{
		{"backup", v.backupSummary()}, {"buckets", bucketSummary(v.status.Buckets)}, {"guardians", v.guardianSummary()}, {"operators", v.operatorSummary()},
		{"schedule", v.jobSummary()}, {"drill", hints.Complete(v.drillSummary())},
	} {
		if row[1] != "" {
			rows = append(rows, fmt.Sprintf("%-10s %s", row[0]+":", row[1]))
		}
	}
	return rows
}

func (v statusView) backupSummary() string {
	if len(v.sources) == 0 {
		return ""
	}
	last := slices.MaxFunc(v.sources, func(x, y catalog.Source) int { return x.Last.Compare(y.Last) })
	return fmt.Sprintf("%s ago%s: %s", prose.Age(last.Last, v.status.Asked),
		prose.Mark(len(v.sources) > 1, fmt.Sprintf(", the newest of %d sources", len(v.sources))), prose.Cut(last.Name(), maxSourceName))
}

func (v statusView) guardianSummary() string {
	var names []string
	for _, g := range v.charter.Guardians {
		names = append(names, g.Name)
	}
	if len(names) == 0 {
		return "none; if the kit is lost, the vault cannot be recovered"
	}
	return fmt.Sprintf("%d of %d must approve a deletion: %s", v.charter.Threshold, len(names), prose.Some(names))
}

func (v statusView) operatorSummary() string {
	var names []string
	for _, h := range v.status.Holders {
		names = append(names, h.Operator.String())
	}
	if slices.Sort(names); len(names) == 0 {
		return ""
	}
	relayed := len(v.status.Reach.Relayed)
	return fmt.Sprintf("%d hold the data%s", len(slices.Compact(names)), prose.Mark(relayed > 0, "; relays lead to "+prose.Plural(relayed, "node")))
}

// jobSummary tells of the job that runs now, or else of the one that is due first.
func (v statusView) jobSummary() string {
	var first jobs.State
	for _, s := range v.jobs {
		switch {
		case s.Alarm() != "":
		case s.Open:
			return "job " + s.Name + " is running"
		case !s.Schedule.IsZero() && (first.Name == "" || s.Due().Before(first.Due())):
			first = s
		}
	}
	if first.Name == "" {
		return ""
	}
	return "next on " + first.Due().Format(time.DateOnly+" at 15:04") + ": job " + first.Name
}
