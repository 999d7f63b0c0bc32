package catalog

import (
	"slices"
	"strings"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
)

// This file holds the rule of what is known against a snapshot.
//
// SPEC: A snapshot has a flaw at a path if it follows a loss there, or has a torn database or a missing disk in or around that path.

// FlawKind names a kind of flaw, also in JSON.
type FlawKind string

// The kinds, the gravest first.
const (
	AfterLoss    FlawKind = "loss"
	MissingDisk  FlawKind = "missing_disk" // or another path that held files before and was empty
	TornDatabase FlawKind = "torn_database"
)

// Flaw is one thing that is known against a snapshot.
type Flaw struct {
	Kind FlawKind
	// Path is in the snapshot, and empty for its root. It is that of the disk, of the database, or of what was asked for
	// in the source of the loss.
	Path string

	// These are set for AfterLoss.
	Loss Loss
	// PathBefore is the path that was asked for in Loss.Last, if its folder has come back in another place since.
	PathBefore string

	site lossSite
}

// Flaws returns what is known against the part of a snapshot that a path and the patterns of o select, the gravest first.
// It reads no tree, so a loss counts in all of its source, and it knows of losses only if an Examiner has marked the snapshot.
func (s Snapshot) Flaws(path string, o restorer.Options) (flaws []Flaw) {
	asked := inSnapshot(path)
	for _, l := range s.losses {
		if l.isOnlyOfDisks() {
			continue
		}
		for _, site := range sitesOf(l, path) {
			if o.MayWant(site.rel) {
				flaws = append(flaws, Flaw{Kind: AfterLoss, Path: asked + site.rel, Loss: l, PathBefore: site.formerPathOf(path, l), site: site})
			}
		}
	}
	add := func(kind FlawKind, at string) {
		inner, overlap := narrower(at, asked)
		if overlap && mayHold(o, strings.TrimPrefix(inner, asked)) {
			flaws = append(flaws, Flaw{Kind: kind, Path: at})
		}
	}
	if s.Info.EmptiedMore() {
		add(MissingDisk, "")
	}
	for _, p := range s.Info.Emptied {
		add(MissingDisk, inSnapshot(string(p)))
	}
	_, torn := s.Info.TornPaths()
	for _, p := range torn {
		add(TornDatabase, inSnapshot(p))
	}
	return flaws
}

// isOnlyOfDisks reports whether the snapshot's missing disks are all that a loss is about. They are flaws of their own.
func (l Loss) isOnlyOfDisks() bool { return l.Disks && !l.Beyond && l.Elsewhere == nil }

// mayHold reports whether the patterns want something at a path below the target. One such as *.pdf could match in any
// folder, and does not count: it says nothing about a disk or a database.
func mayHold(o restorer.Options, rel string) bool {
	if rel == "" {
		return true
	}
	isIncluded := o.Include.Empty() || o.Include.Match(rel) || o.Include.Enters(rel)
	return isIncluded && !o.Exclude.Excludes(rel)
}

// KindsOf returns the kinds of some flaws, each once.
func KindsOf(flaws []Flaw) (kinds []FlawKind) {
	for _, f := range flaws {
		if !slices.Contains(kinds, f.Kind) {
			kinds = append(kinds, f.Kind)
		}
	}
	return kinds
}

// FlawKinds returns the kinds of the Flaws of everything at a path.
func (s Snapshot) FlawKinds(path string) []FlawKind {
	return KindsOf(s.Flaws(path, restorer.Options{}))
}

// Paths returns the Path of a flaw, and the journals that belong to it if it is a database's file.
func (f Flaw) Paths() []string {
	paths := []string{f.Path}
	if f.Kind == TornDatabase {
		for _, suffix := range append(snapshot.JournalSuffixes(), snapshot.IndexSuffix) {
			paths = append(paths, f.Path+suffix)
		}
	}
	return paths
}
