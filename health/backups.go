package health

import (
	"fmt"
	"slices"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault/catalog"
	"holdfast/vault/jobs"
)

// MaxSourceName is how much of a source's name is shown: a list may have very many paths.
const MaxSourceName = 1000

// ofSources has one concern of each kind for a device, whose name is the key: its sources fail together as a rule.
func (f Facts) ofSources() []concern.Concern {
	now := f.Status.Asked
	overdue := f.byDevice(SourceOverdue, func(src catalog.Source) bool { return src.Overdue(now) })
	for i := range overdue { // a job of this machine may be about to end it
		overdue[i].Wait = waitIf(len(f.CatchingUp) > 0 || slices.ContainsFunc(f.Jobs, func(s jobs.State) bool { return s.Open }))
	}
	return append(overdue, f.byDevice(SourceEmpty, func(src catalog.Source) bool {
		return src.Empty && !src.Overdue(now) && !f.lossExplainsSource(src)
	})...)
}

func (f Facts) byDevice(kind concern.Kind, troubled func(catalog.Source) bool) (all []concern.Concern) {
	count := map[string]int{}
	for _, src := range f.Sources {
		if !troubled(src) {
			continue
		}
		if count[src.Device]++; count[src.Device] == 1 {
			all = append(all, warning(kind, src.Device, SourceText(src, f.Status.Asked), remedy.Stepf("run that backup by hand and check its output")))
		}
	}
	for i, c := range all {
		if more := count[c.Key] - 1; more > 0 {
			all[i].Subject += "; the same holds for " + prose.Plural(more, "more source") + " of that machine"
		}
	}
	return all
}

// SourceTrouble says what is wrong with a source; nothing if all is well.
func SourceTrouble(src catalog.Source, now time.Time) string {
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

// SourceText names a source with its last backup and its trouble.
func SourceText(src catalog.Source, now time.Time) string {
	return fmt.Sprintf("%s was last backed up %s ago (%s)", prose.Cut(src.Name(), MaxSourceName), prose.Age(src.Last, now),
		SourceTrouble(src, now))
}
