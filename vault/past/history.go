package past

import (
	"context"
	"errors"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/seal"
	"holdfast/vault/catalog"
	"holdfast/vault/snapshot"
)

// Version is a state of a path in consecutive snapshots of one device and host.
type Version struct {
	Number      int            // from 1; 0 if the path was deleted
	Node        *snapshot.Node // as in Last, without content; nil if the path was deleted
	First, Last *catalog.Snapshot
	Snapshots   int
}

// History returns the versions of a clean, absolute path. Snaps are in order, oldest first. A change of
// metadata alone makes a version only if metadata is set.
func (r Reader) History(ctx context.Context, snaps []catalog.Snapshot, path string, metadata bool) (all []*Version) {
	type machine struct {
		device       ident.PublicKey
		origin, host string
	}
	current, nodes, number := map[machine]*Version{}, map[machine]*snapshot.Node{}, 0
	l := lookups{memo[lookup, *snapshot.Node]{limit: memoSize}}
	for i := range snaps {
		s := &snaps[i]
		m := machine{s.Maker(), s.OriginID(), s.Info.Host}
		n, known := l.stateIn(ctx, r, *s, path)
		if !known || n == nil && current[m] == nil {
			continue
		}
		if !sameVersion(nodes[m], n, metadata) {
			current[m] = &Version{First: s}
			if all = append(all, current[m]); n != nil {
				number++
				current[m].Number = number
			}
		}
		v := current[m]
		if nodes[m], v.Last, v.Snapshots = n, s, v.Snapshots+1; n != nil {
			v.Node = brief(n)
		}
	}
	return all
}

func sameVersion(a, b *snapshot.Node, metadata bool) bool {
	if a == nil || b == nil {
		return a == b
	}
	return contentID(a) == contentID(b) && (!metadata || sameMetadata(a, b))
}

// showsDeletion reports whether a path that a snapshot lacks did not exist, as opposed to being
// excluded, unreadable or not reached yet.
func showsDeletion(s catalog.Snapshot, path string) bool {
	missing, more := s.Info.Missing()
	return s.Holds(path) && !s.Info.Partial && !more &&
		!slices.ContainsFunc(missing, func(p string) bool { return within(path, p) })
}

type lookup struct {
	folder seal.ChunkID
	name   string
}

type lookups struct{ known memo[lookup, *snapshot.Node] }

// stateIn returns the node at a path, or nil if it was deleted. Known is false if the snapshot does not tell.
func (l *lookups) stateIn(ctx context.Context, r Reader, s catalog.Snapshot, path string) (n *snapshot.Node, known bool) {
	if s.Open && !s.MayHold(path) {
		return nil, false
	}
	r.with(s, func(t *trees) {
		var err error
		if n, err = l.find(ctx, t, path); err != nil {
			t.fail(ctx, path, err)
		} else if n == nil {
			known = showsDeletion(s, path) && (!s.Info.MayBeRelative() || l.hasSource(ctx, t, path))
		} else {
			known = n.Type != snapshot.Dir || !s.Info.Partial // a checkpoint has whole files, but not whole folders
		}
	})
	return n, known
}

// hasSource reports whether the tree has a given path at or above path. An import of relative paths has its files elsewhere.
func (l *lookups) hasSource(ctx context.Context, t *trees, path string) bool {
	return slices.ContainsFunc(t.snap.Info.Paths, func(p []byte) bool {
		source := snapshot.PathIn(string(p))
		if !within(path, source) {
			return false
		}
		n, _ := l.find(ctx, t, source) // these folders were read on the way to path
		return n != nil
	})
}

func within(path, folder string) bool {
	return strings.HasPrefix(path+"/", strings.TrimSuffix(folder, "/")+"/")
}

func (l *lookups) find(ctx context.Context, t *trees, path string) (n *snapshot.Node, err error) {
	n = rootOf(*t.snap)
	for name := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '/' }) {
		if n == nil || n.Type != snapshot.Dir {
			return nil, nil
		}
		key := lookup{n.Tree, name}
		var ok bool
		if n, ok = l.known.get(key); ok {
			continue
		}
		switch n, err = snapshot.Find(ctx, t, key.folder, name); {
		case errors.Is(err, snapshot.ErrNotFound):
			l.known.put(key, nil, 100)
		case err != nil:
			return nil, err
		default:
			n = new(*n) // lets go of the rest of the folder
			l.known.put(key, n, briefSize(n)+len(wire.MustEncode(n)))
		}
	}
	return n, nil
}
