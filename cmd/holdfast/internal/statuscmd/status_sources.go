package statuscmd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/internal/format/prose"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/vault/catalog"
)

// maxSourceName is how much of a source's name is printed: a list may have very many paths.
const maxSourceName = 1000

// printSources lists every source with its last backup; without verbose only the first ones
// where there are many, and those with which something is wrong before the others.
func printSources(a *cli.App, all []catalog.Source, now time.Time, verbose bool) {
	if len(all) == 0 {
		return
	}
	listed := slices.Clone(all)
	if !verbose && len(listed) > mostHolders {
		slices.SortStableFunc(listed, func(x, y catalog.Source) int {
			return strings.Compare(sourceTrouble(y, now), sourceTrouble(x, now))
		})
		listed = listed[:mostHolders]
	}
	a.Printf("%-20s %s\n", "last backup", "source")
	for _, src := range listed {
		line := fmt.Sprintf("%-20s %s", prose.Age(src.Last, now)+" ago", prose.Cut(visible.Text(src.Name()), maxSourceName))
		if why := sourceTrouble(src, now); why != "" {
			line += "  (" + why + ")"
		}
		a.Printf("%s\n", line)
	}
	if more := len(all) - len(listed); more > 0 {
		a.PrintHint("and %d more sources: holdfast status --verbose", more)
	}
}

// sourceTrouble says what is wrong with a source; nothing if all is well.
func sourceTrouble(src catalog.Source, now time.Time) string {
	switch {
	case src.Empty && src.Full.IsZero():
		return "it was empty, and no full snapshot is left"
	case src.Empty:
		return "it was empty; the last full snapshot is from " + typed.FormatTime(src.Full)
	case src.Overdue(now):
		return "overdue: it is backed up every " + prose.FormatSpan(src.Every) + " at least"
	}
	return ""
}

// warnSources tells of every source that needs a person.
func warnSources(a *cli.App, all []catalog.Source, now time.Time) {
	for _, src := range all {
		if sourceTrouble(src, now) != "" {
			a.Warn("%s", sourceText(src, now))
		}
	}
}

// firstOverdue passes over empty sources, whose backups have ended with a code of their own.
func firstOverdue(all []catalog.Source, now time.Time) string {
	for _, src := range all {
		if src.Overdue(now) {
			return sourceText(src, now)
		}
	}
	return ""
}

func sourceText(src catalog.Source, now time.Time) string {
	return fmt.Sprintf("%s was last backed up %s ago (%s)", prose.Cut(src.Name(), maxSourceName), prose.Age(src.Last, now), sourceTrouble(src, now))
}
