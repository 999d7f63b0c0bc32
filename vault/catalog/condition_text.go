package catalog

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"holdfast/internal/remedy"
	"holdfast/snapshot/restorer"
)

// This file words the flaws of a snapshot.

// mostToldFlaws is how many flaws of one snapshot get a warning of their own.
const mostToldFlaws = 5

// Text says what is wrong with a snapshot.
func (f Flaw) Text(snap Snapshot) string {
	switch path := cmp.Or(f.Path, "/"); f.Kind {
	case MissingDisk:
		return fmt.Sprintf("snapshot %.8s lacks the files of %q, which was empty at the time or lacked its disk", snap.ID(), path)
	case TornDatabase:
		return fmt.Sprintf("snapshot %.8s has a copy of the database %q that may be torn", snap.ID(), path)
	default:
		return fmt.Sprintf("snapshot %.8s was made after a sudden loss of data", snap.ID())
	}
}

// FlawTexts words the first flaw of each kind in the whole snapshot.
func (s Snapshot) FlawTexts() (texts []string) {
	var last FlawKind
	for _, f := range s.Flaws("/", restorer.Options{}) {
		if f.Kind != last {
			texts = append(texts, f.Text(s))
		}
		last = f.Kind
	}
	return texts
}

// Explain is Flaw.Text with the last sound snapshot.
func (e Examiner) Explain(ctx context.Context, snap Snapshot, f Flaw) string {
	sound := e.LastSound(ctx, snap, f)
	switch {
	case f.Kind == AfterLoss && sound.Open:
		return fmt.Sprintf("%s; the last one before that is %.8s", f.Text(snap), sound.ID())
	case f.Kind == AfterLoss:
		return fmt.Sprintf("%s; the last one before that, %.8s, is not here", f.Text(snap), f.Loss.Before)
	case sound.Open:
		return fmt.Sprintf("%s; the last sound one is %.8s", f.Text(snap), sound.ID())
	}
	return f.Text(snap) + "; no earlier snapshot of its machine has a sound copy"
}

// Warn tells of the flaws of a snapshot at a path. A loss that it lists in that source is told even if it has spared the path.
func (e Examiner) Warn(ctx context.Context, snap Snapshot, path string, warn func(format string, args ...any)) {
	flaws := e.Flaws(ctx, snap, path, restorer.Options{})
	recorded := e.Marked(ctx, snap).Flaws(path, restorer.Options{})
	listed := slices.IndexFunc(recorded, func(f Flaw) bool { return f.Kind == AfterLoss && f.Loss.Elsewhere == nil })
	if listed >= 0 && !slices.Contains(KindsOf(flaws), AfterLoss) {
		flaws = slices.Insert(flaws, 0, recorded[listed])
	}
	for _, f := range flaws[:min(len(flaws), mostToldFlaws)] {
		warn("%s", e.Explain(ctx, snap, f))
	}
	if more := len(flaws) - mostToldFlaws; more > 0 {
		warn("snapshot %.8s has %d more missing disks or torn databases; %v lists them", snap.ID(), more, remedy.Command{"snapshots", fmt.Sprintf("%.8s", snap.ID()), "--json"})
	}
}

// WarnFlaws tells of a snapshot that was made elsewhere with this device's key, and of its flaws at a path.
func (cat *Catalog) WarnFlaws(ctx context.Context, snap Snapshot, path string) {
	cat.warnForeign(snap)
	cat.Examiner().Warn(ctx, snap, path, cat.Warn)
}
