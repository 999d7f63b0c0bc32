package past

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/visible"
	"holdfast/internal/wire"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// Version is a state of a path in consecutive snapshots of one device and host.
type Version struct {
	Number      int            // from 1; 0 if the path was deleted
	Path        string         // as Last spells it
	Node        *snapshot.Node // as in Last, without content; nil if the path was deleted
	First, Last *catalog.Snapshot
	Snapshots   int
}

// History returns the versions of a clean, absolute path. Snaps are in order, oldest first. A change of
// metadata alone, also inside a folder, makes a version only if metadata is set. If no snapshot has the
// path, the versions are those of a path that looks the same: see snapshot.Snapshot.Spell.
func (r Reader) History(ctx context.Context, snaps []catalog.Snapshot, path string, metadata bool) []*Version {
	h := historian{Reader: r, metadata: metadata, lookups: lookups{snapshot.Memo[lookup, *snapshot.Node]{Room: memoRoom()}}}
	all := h.versions(ctx, snaps, path)
	if h.lookAlikes = true; len(all) == 0 && !visible.Unmistakable(path) {
		return h.versions(ctx, snaps, path)
	}
	return all
}

type historian struct {
	Reader
	lookups
	metadata, lookAlikes bool
}

// series is what the snapshots have in common whose states of a path are compared.
type series struct {
	device       ident.PublicKey
	origin, host string
	sources      string // if they hold only a part of the folder
}

func (h *historian) versions(ctx context.Context, snaps []catalog.Snapshot, typed string) (all []*Version) {
	current, nodes, number := map[series]*Version{}, map[series]*snapshot.Node{}, 0
	for i := range snaps {
		s := &snaps[i]
		path := h.throughLinks(ctx, *s, h.spell(ctx, *s, typed))
		n, known := h.stateIn(ctx, h.Reader, *s, path)
		key := series{device: s.Maker(), origin: s.OriginID(), host: s.Info.Host}
		if n != nil && n.Type == snapshot.Dir && !s.Holds(path) {
			key.sources = fmt.Sprintf("%q", slices.Sorted(slices.Values(append(s.Names(), s.ListID()))))
		}
		v := current[key]
		if !known || n == nil && v == nil {
			continue
		}
		if v == nil || !h.same(ctx, path, [2]*catalog.Snapshot{v.Last, s}, nodes[key], n) {
			v = &Version{First: s}
			if current[key], all = v, append(all, v); n != nil {
				number++
				v.Number = number
			}
		}
		if nodes[key], v.Path, v.Last, v.Snapshots = n, path, s, v.Snapshots+1; n != nil {
			v.Node = brief(n)
		}
	}
	return all
}

// spell returns the path to look up in a snapshot. Each backup on Windows may have another case.
func (h *historian) spell(ctx context.Context, s catalog.Snapshot, path string) string {
	if s.Open && (h.lookAlikes || s.Info.FromWindows()) {
		h.with(s, func(t *trees) {
			var err error
			if path, err = s.Info.Spell(ctx, t, path); err != nil {
				t.fail(ctx, path, err)
			}
		})
	}
	return path
}

// throughLinks follows the links among a path's folders, which may lead elsewhere in each snapshot.
func (h *historian) throughLinks(ctx context.Context, s catalog.Snapshot, path string) string {
	if !s.Open || !s.MayHold(path) {
		return path
	}
	h.with(s, func(t *trees) {
		var err error
		path, err = snapshot.ThroughLinks(s.Info.Root, path, func(folder seal.ChunkID, name string) *snapshot.Node {
			n, _ := h.child(ctx, t, lookup{folder, name}) // stateIn meets the same error
			return n
		})
		if err != nil {
			t.fail(ctx, path, err)
		}
	})
	return path
}

// same reports whether Diff would find no change between two nodes. Nil is a deleted path.
func (h *historian) same(ctx context.Context, path string, snaps [2]*catalog.Snapshot, a, b *snapshot.Node) bool {
	if a == nil || b == nil {
		return a == b
	}
	ctx, differs := context.WithCancel(ctx)
	defer differs()
	d := differ{DiffOptions: DiffOptions{Metadata: h.metadata, Changed: func(Change) { differs() }}}
	h.with(*snaps[0], func(x *trees) {
		h.with(*snaps[1], func(y *trees) {
			d.sides = [2]*trees{x, y}
			d.compare(ctx, path, a, b)
			d.folders(ctx, strings.TrimSuffix(path, "/"), x.cursor(a, depth{}), y.cursor(b, depth{}))
			if x.failures+y.failures > 0 {
				differs()
			}
		})
	})
	return ctx.Err() == nil
}

type lookup struct {
	folder seal.ChunkID
	name   string
}

type lookups struct {
	known snapshot.Memo[lookup, *snapshot.Node]
}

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
			w := witnessOf(&s)
			known = w.showsDeletion(path) && w.showsDeletion(l.behindLink(ctx, t, path))
			if known && s.Info.MayBeRelative() {
				known = l.hasSource(ctx, t, path)
			}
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
		if n, err = l.child(ctx, t, lookup{n.Tree, name}); err != nil {
			return nil, err
		}
	}
	return n, nil
}

// child returns nil for a name that its folder lacks.
func (l *lookups) child(ctx context.Context, t *trees, key lookup) (*snapshot.Node, error) {
	if n, ok := l.known.Get(key); ok {
		return n, nil
	}
	n, err := snapshot.Find(ctx, t, key.folder, key.name)
	if errors.Is(err, snapshot.ErrNotFound) {
		l.known.Put(key, nil, 100, 1)
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	n = new(*n) // lets go of the rest of the folder
	l.known.Put(key, n, briefSize(n)+len(wire.MustEncode(n)), 1)
	return n, nil
}
