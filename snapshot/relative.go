package snapshot

import (
	"context"
	"errors"
	"slices"
	"strings"

	"holdfast/seal"
	"holdfast/snapshot/treepath"
)

// This file holds the rules for imports whose trees begin at a working directory.

// ErrRelative says that a snapshot's tree does not have the paths that it names.
var ErrRelative = errors.New("it was imported from a backup of relative paths, and does not record which folders are complete")

// MayBeRelative reports whether the tree may lie outside Paths: the snapshot may be an import, or made of one.
// An import has no Omitted, and a rewrite gives it a truncated one.
func (s Snapshot) MayBeRelative() bool {
	lacksRecord := s.Omitted == nil || s.Omitted.IsIncomplete()
	return s.Carried != nil && lacksRecord && s.Stats.Unread == 0
}

// CheckLayout returns ErrRelative if a restore of sub with restorer.Options.Delete would leave surplus files
// in place or delete the wrong ones, because the tree lies outside the Scope.
func (s Snapshot) CheckLayout(ctx context.Context, src Source, sub string) error {
	if !s.MayBeRelative() {
		return nil
	}
	scope := s.Scope()
	found, outside, err := scope.Layout(ctx, src, s.Root)
	missing := err == nil && len(found) < len(scope.sorted) // a restore that needs an unreadable folder reports it, and deletes nothing
	if missing && scope.InGiven(treepath.Join(sub)) {       // an absolute path beside relative ones
		return nil
	}
	if missing || outside {
		return ErrRelative
	}
	return nil
}

// Layout returns the given paths that a tree has, and whether it has an entry that neither lies in one nor
// leads to one. Then a given path may exist only as a namesake: a backup of "." in /app stores /app/app at /app.
func (s Scope) Layout(ctx context.Context, src Source, root seal.ChunkID) (found []string, outside bool, err error) {
	if s.given[""] {
		found = append(found, "")
	}
	err = Walk(ctx, src, root, "", func(at string, n *Node) error {
		if s.given[at] {
			found = append(found, at)
		}
		if s.Leads(at) {
			return nil
		}
		if outside = outside || !s.InGiven(at); n.Type == Dir {
			return SkipDir
		}
		return nil
	})
	return found, outside, err
}

// Locate returns where the tree has what a backup would store at a path, or ErrNotFound. An import of relative
// paths lacks an unknown number of leading folders, so there the longest ending that exists is taken.
func (s Snapshot) Locate(ctx context.Context, src Source, path string) (string, error) {
	_, err := Find(ctx, src, s.Root, path)
	if !errors.Is(err, ErrNotFound) || strings.Count(path, "/") > MaxDepth || s.CheckLayout(ctx, src, "") == nil {
		return path, err
	}
	path, scope := treepath.Join(path), s.Scope()
	for _, folder := range slices.Backward(slices.Collect(treepath.Upward(path))) {
		if !scope.Names(folder) {
			break
		}
		if _, err := Find(ctx, src, s.Root, path[len(folder):]); !errors.Is(err, ErrNotFound) {
			return path[len(folder):], err
		}
	}
	return path, err
}
