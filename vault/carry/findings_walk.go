package carry

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"holdfast/seal"
	"holdfast/snapshot"
)

// This file holds the two walks of a rewrite's plan. A part that is remembered has had its effect on the secrets,
// so its setting names all that this effect depends on.

// matches is what some nodes have of the excluded files; see Finding.
type matches struct {
	paths        []string
	count        int
	files, bytes int64
}

func (m *matches) join(more matches) {
	m.paths = withNames(m.paths, more.paths...)
	m.count, m.files, m.bytes = m.count+more.count, m.files+more.files, m.bytes+more.bytes
}

// withNames adds those paths that are new, as far as there is room.
func withNames(named []string, more ...string) []string {
	for _, at := range more {
		if len(named) < mostNamed && !slices.Contains(named, at) {
			named = append(named, at)
		}
	}
	return named
}

func bulkOfNames(named []string) (bulk int) {
	for _, at := range named {
		bulk += 16 + len(at)
	}
	return bulk
}

// findMatches finds a snapshot's excluded files. Their chunks are secret if it is chosen.
func (r *Rewrite) findMatches(ctx context.Context, f *Finding, secret *secrets, once *snapshot.Once[matches]) error {
	f.Paths, f.Matches, f.Files, f.Bytes = nil, 0, 0, 0
	v, err := r.s.Catalog.Read(ctx, f.Snapshot, nil)
	if err != nil {
		return err
	}
	defer v.Close()
	found, err := foldView(ctx, v, r.matching(ctx, v, f.chosen, secret, once))
	f.Paths, f.Matches, f.Files, f.Bytes = found.paths, found.count, found.files, found.bytes
	return err
}

func (r *Rewrite) matching(ctx context.Context, src snapshot.Source, chosen bool, secret *secrets, once *snapshot.Once[matches]) snapshot.Fold[matches] {
	hide := func(id seal.ChunkID) error {
		if err := secret.Put(id, true); err != nil {
			return fmt.Errorf("list the excluded chunks: %w", err)
		}
		return nil
	}
	node := func(m *matches, at string, n *snapshot.Node) error {
		if n.Type == snapshot.Dir && !mayMatchIn(r.exclude, at) {
			return snapshot.SkipDir
		}
		if !r.exclude.Excludes(at) { // asked also below a match, so that every pattern that matches is noted
			return nil
		}
		folder := at[:len(at)-len(n.Name)-1]
		if folder == "" || !r.exclude.Excludes(folder) {
			m.join(matches{paths: []string{at}, count: 1})
		}
		if n.Type == snapshot.File {
			m.join(matches{files: 1, bytes: n.Size})
		}
		if !chosen {
			return nil
		}
		return eachChunk(ctx, src, n, hide)
	}
	return snapshot.Fold[matches]{
		Once: once, Setting: func(path string) string { return strconv.FormatBool(chosen) + path },
		Node: node, Join: (*matches).join, Bulk: func(m matches) int { return 48 + bulkOfNames(m.paths) },
	}
}

// copies are the first paths that stay and have a chunk of an excluded file.
type copies []string

// findCopies adds a snapshot's copies. Their chunks are no secret if its replacement is going to have them.
func (r *Rewrite) findCopies(ctx context.Context, f *Finding, secret *secrets, once *snapshot.Once[copies]) error {
	v, err := r.s.Catalog.Read(ctx, f.Snapshot, nil)
	if err != nil {
		return err
	}
	defer v.Close()
	found, err := foldView(ctx, v, r.sameContent(ctx, v, f.chosen && !f.Request.Defined(), secret, once))
	f.Copies = withNames(f.Copies, found...)
	return err
}

func (r *Rewrite) sameContent(ctx context.Context, src snapshot.Source, isCarried bool, secret *secrets, once *snapshot.Once[copies]) snapshot.Fold[copies] {
	node := func(named *copies, at string, n *snapshot.Node) error {
		found := false
		err := eachChunk(ctx, src, n, func(id seal.ChunkID) error {
			goes, ok := secret.Get(id)
			if !ok || r.exclude.Excludes(at) {
				return nil
			}
			if goes && !found {
				r.trace.add(id)
			}
			found = true
			return secret.Put(id, goes && !isCarried)
		})
		if found {
			*named = withNames(*named, at)
		}
		return err
	}
	return snapshot.Fold[copies]{
		Once: once, Setting: func(path string) string { return strconv.FormatBool(isCarried) + path }, Node: node, ReadsAhead: true,
		Join: func(named *copies, more copies) { *named = withNames(*named, more...) },
		Bulk: func(named copies) int { return bulkOfNames(named) },
	}
}
