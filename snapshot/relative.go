package snapshot

import (
	"context"
	"errors"
	"slices"
	"strings"

	"holdfast/seal"
)

// This file holds the rules for imports whose trees begin at a working directory.

// ErrRelative says that a snapshot's tree does not have the paths that it names.
var ErrRelative = errors.New("it was imported from a backup of relative paths, and does not record which folders are complete")

// MayBeRelative reports whether the tree may lie outside Paths: the snapshot may be an import, or made of one.
// An import has no Omitted, and a rewrite gives it a truncated one.
func (s Snapshot) MayBeRelative() bool {
	lacksRecord := s.Omitted == nil || s.Omitted.isIncomplete()
	return s.Carried != nil && lacksRecord && s.Stats.Unread == 0
}

// CheckLayout returns ErrRelative if a restore of sub with RestoreOptions.Delete would leave surplus files
// in place or delete the wrong ones, because the tree lies outside the Scope.
func (s Snapshot) CheckLayout(ctx context.Context, src Source, sub string) error {
	if !s.MayBeRelative() {
		return nil
	}
	scope := s.Scope()
	found, outside, err := scope.layout(ctx, src, s.Root)
	missing := err == nil && len(found) < len(scope.sorted) // a restore that needs an unreadable folder reports it, and deletes nothing
	if missing && scope.inGiven(join(sub)) {                // an absolute path beside relative ones
		return nil
	}
	if missing || outside {
		return ErrRelative
	}
	return nil
}

// layout returns the given paths that a tree has, and whether it has an entry that neither lies in one nor
// leads to one. Then a given path may exist only as a namesake: a backup of "." in /app stores /app/app at /app.
func (s Scope) layout(ctx context.Context, src Source, root seal.ChunkID) (found []string, outside bool, err error) {
	if s.given[""] {
		found = append(found, "")
	}
	err = Walk(ctx, src, root, "", func(at string, n *Node) error {
		if s.given[at] {
			found = append(found, at)
		}
		if s.leads(at) {
			return nil
		}
		if outside = outside || !s.inGiven(at); n.Type == Dir {
			return SkipDir
		}
		return nil
	})
	return found, outside, err
}

// ways returns the scope that tells which folders are only on the way. In a backup of "." in /var/shop, the
// tree's /var is the shop's own folder, and gets its metadata like any other.
func (r *restoring) ways(ctx context.Context, root seal.ChunkID) Scope {
	if of := r.options.of; of != nil && of.MayBeRelative() {
		if found, outside, err := r.scope.layout(ctx, r.src, root); outside && err == nil {
			return newScope(found, nil)
		}
	}
	return r.scope
}

// Locate returns where the tree has what a backup would store at a path, or ErrNotFound. An import of relative
// paths lacks an unknown number of leading folders, so there the longest ending that exists is taken.
func (s Snapshot) Locate(ctx context.Context, src Source, path string) (string, error) {
	_, err := Find(ctx, src, s.Root, path)
	if !errors.Is(err, ErrNotFound) || strings.Count(path, "/") > maxDepth || s.CheckLayout(ctx, src, "") == nil {
		return path, err
	}
	path, scope := join(path), s.Scope()
	for _, folder := range slices.Backward(slices.Collect(upward(path))) {
		if !scope.Names(folder) {
			break
		}
		if _, err := Find(ctx, src, s.Root, path[len(folder):]); !errors.Is(err, ErrNotFound) {
			return path[len(folder):], err
		}
	}
	return path, err
}
