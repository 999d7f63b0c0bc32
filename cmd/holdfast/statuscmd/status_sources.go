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
	"holdfast/internal/visible"
	"holdfast/vault/catalog"
)

// printSources lists every source with its last backup; without verbose only the first ones
// where there are many, and those with which something is wrong before the others.
func printSources(a *cli.App, all []catalog.Source, now time.Time, verbose bool) {
	if len(all) == 0 {
		return
	}
	listed := slices.Clone(all)
	if !verbose && len(listed) > mostHolders {
		slices.SortStableFunc(listed, func(x, y catalog.Source) int {
			return strings.Compare(health.SourceTrouble(y, now), health.SourceTrouble(x, now))
		})
		listed = listed[:mostHolders]
	}
	a.Printf("%-20s %s\n", "last backup", "source")
	for _, src := range listed {
		line := fmt.Sprintf("%-20s %s", prose.Age(src.Last, now)+" ago", prose.Cut(visible.Text(src.Name()), health.MaxSourceName))
		if why := health.SourceTrouble(src, now); why != "" {
			line += "  (" + why + ")"
		}
		a.Printf("%s\n", line)
	}
	if more := len(all) - len(listed); more > 0 {
		a.Printf("and %d more sources: %v\n", more, remedy.Command{"status", "--verbose"})
	}
}

// warnSources tells of every source that needs a person.
func warnSources(a *cli.App, all []catalog.Source, now time.Time) {
	for _, src := range all {
		if health.SourceTrouble(src, now) != "" {
			a.Warn("%s", health.SourceText(src, now))
		}
	}
}
