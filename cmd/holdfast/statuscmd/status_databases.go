package statuscmd

import (
	"fmt"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/snapshot/dblog"
)

// databaseLines gives each database a line, and one to each of its newest gaps.
func databaseLines(all []health.Database, mostGaps int) (lines []string) {
	for _, d := range all {
		lines = append(lines, d.Name+"  "+d.Text())
		hidden := max(0, len(d.Gaps)-mostGaps)
		for i, gap := range d.Gaps[hidden:] {
			earlier := fmt.Sprintf(", nor in %s before", prose.Plural(hidden, "gap"))
			lines = append(lines, "  but "+health.GapText(gap)+prose.Mark(i == 0 && hidden > 0, earlier))
		}
	}
	return lines
}

type databaseState struct {
	Name   string      `json:"name"`           // for restore --database
	Host   string      `json:"host,omitempty"` // only of a machine that has not sent the newest seconds
	From   *cli.Time   `json:"from,omitzero"`  // the first second that can be restored; absent if there is none
	To     *cli.Time   `json:"to,omitzero"`    // the last one
	Gaps   []secondGap `json:"gaps"`           // seconds that cannot be restored, the oldest first
	Listed bool        `json:"listed"`         // the vault was read; otherwise this is what the machine's own service says
}

type secondGap struct {
	From cli.Time `json:"from,omitzero"` // its first second
	To   cli.Time `json:"to,omitzero"`   // its last one
}

func databaseStateOf(d health.Database) databaseState {
	gaps := listOf(d.Gaps, func(gap dblog.Span) secondGap { return secondGap{cli.Time(gap.From), cli.Time(gap.To)} })
	return databaseState{Name: d.Name, Host: d.Host, From: cli.TimeIfSet(d.From), To: cli.TimeIfSet(d.To), Gaps: gaps, Listed: d.IsListed}
}
