package setup

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/system/subpath"
	"holdfast/snapshot/archiver"
	"holdfast/vault/jobs"
)

// This file finds the folders that a person may believe to be backed up, because a link in a source leads to them.

// Link is such a link, and the folder without links on its way.
type Link struct{ Path, Target string }

// LinkSearch collects the links of a walk.
type LinkSearch struct {
	backedUp []string // by any job, without links on their way
	Found    []Link
}

// NewLinkSearch passes over the links to what some jobs back up.
func NewLinkSearch(others []jobs.Job) *LinkSearch {
	search := &LinkSearch{}
	for _, j := range others {
		for _, path := range SourcesOfJob(j).Paths {
			search.backedUp = append(search.backedUp, subpath.Resolved(path))
		}
	}
	return search
}

// systemFolders hold programs and what the running system keeps. Many links lead there, and none to a person's data.
func systemFolders() []string {
	return []string{"/usr", "/lib", "/lib64", "/bin", "/sbin", "/etc", "/proc", "/sys", "/dev", "/nix", "/gnu", "/snap", "/System", "/Library", "/Applications"}
}

func (l *LinkSearch) add(link, target string) {
	const sep = string(filepath.Separator)
	holds := func(folder string) bool { return strings.HasPrefix(target+sep, strings.TrimSuffix(folder, sep)+sep) }
	isRuntime := holds("/run") && !holds("/run/media")
	if isRuntime || slices.ContainsFunc(systemFolders(), holds) || slices.ContainsFunc(l.backedUp, holds) {
		return
	}
	l.Found = append(l.Found, Link{filepath.Clean(link), target})
}

// Walk searches sources, as far as ctx lets it.
func (l *LinkSearch) Walk(ctx context.Context, s Sources) {
	s.walk(ctx, s.Paths, archiver.Options{LinkOutside: l.add})
}

// AddSource lets this run back up one more path.
func (p *Plan) AddSource(path string) error {
	more, err := SourcesOf(append(slices.Clone(p.Sources.Paths), path), p.OwnFolders())
	if err != nil {
		return err
	}
	for _, kit := range append(p.KitsHere(), p.KitFile) {
		if err := (Sources{Paths: []string{path}}).CheckKit(kit); err != nil && kit != "" {
			return err
		}
	}
	p.Sources = more
	return p.FindJobs()
}
