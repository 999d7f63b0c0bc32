package past

import (
	"context"
	"time"

	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// Period includes both of its ends. A zero end is open.
type Period struct{ First, Last time.Time }

// Contains reports whether a time lies in the period.
func (p Period) Contains(t time.Time) bool {
	return (p.First.IsZero() || !t.Before(p.First)) && (p.Last.IsZero() || !t.After(p.Last))
}

// Query selects entries that meet all of its conditions. The zero value selects everything.
type Query struct {
	Names            *snapshot.Matcher
	Type             snapshot.Type
	Modified         Period
	MinSize, MaxSize *int64 // either selects files only
	// Unique leaves out a path that was reported with the same content. Beyond some hundred thousand
	// matches, repeats may come through.
	Unique bool
}

func (q Query) accepts(n *snapshot.Node) bool {
	return (q.Type == "" || n.Type == q.Type) && q.Modified.Contains(n.MTime.Time()) &&
		(q.MinSize == nil || n.Type == snapshot.File && n.Size >= *q.MinSize) &&
		(q.MaxSize == nil || n.Type == snapshot.File && n.Size <= *q.MaxSize)
}

// Match is an entry that was found. Its node lacks content and extended attributes, and must not be changed.
type Match struct {
	Path    string
	Node    *snapshot.Node
	content [32]byte
}

// Find reports matches snapshot by snapshot, parents first and in the order of names.
func (r Reader) Find(ctx context.Context, snaps []catalog.Snapshot, q Query, found func(*catalog.Snapshot, Match)) {
	s := newSearch(q.Names, q.accepts)
	reported := snapshot.Memo[Match, struct{}]{Room: memoRoom()}
	repeats := func(m Match) bool {
		m.Node = nil
		_, ok := reported.Get(m)
		if !ok {
			reported.Put(m, struct{}{}, len(m.Path), 1)
		}
		return ok
	}
	for i := range snaps {
		r.with(snaps[i], func(t *trees) {
			s.run(ctx, t, func(m Match) {
				if !q.Unique || !repeats(m) {
					found(&snaps[i], m)
				}
			})
		})
	}
}
