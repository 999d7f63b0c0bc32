package tree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"path"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// Query asks for the names that contain each word of Text, or match it as a pattern, in any case.
type Query struct {
	Text          string
	Hits, Entries int // how many are found, and looked at, at most
}

// Found is the result of a search.
type Found struct {
	Hits   []Entry
	Cut    bool // a limit of the Query ended it
	Unread int  // folders that could not be read
}

var errEnough = errors.New("enough")

type searching struct {
	Found
	t     *Tree
	q     Query
	seed  maphash.Seed
	seen  map[uint64]bool // hits, and folders that could not be read
	parts snapshot.Once[struct{}]
}

// version is what is reported once, however many snapshots have it.
type version struct {
	device, host, path string
	tree               seal.ChunkID
	content            [32]byte
	kind               snapshot.Type
}

// Search looks below a snapshot's folder, or from any other folder in all snapshots. Each version of a
// file is found once, in the newest snapshot that has it.
func (t *Tree) Search(ctx context.Context, dir Entry, q Query) Found {
	q.Text = folded(q.Text)
	s := searching{t: t, q: q, seed: maphash.MakeSeed(), seen: map[uint64]bool{}}
	roots := []Entry{dir}
	if dir.Snapshot == nil {
		roots = t.Snapshots()
	}
	for _, root := range slices.Backward(roots) {
		if s.Cut = s.in(ctx, root) != nil; s.Cut {
			break
		}
	}
	return s.Found
}

// in searches a folder of a snapshot, without the parts that a newer one has in the same place.
func (s *searching) in(ctx context.Context, dir Entry) error {
	snap := dir.Snapshot
	machine := fmt.Sprintf("%q%q", snap.Device, snap.Info.Host)
	top := snapshot.Folder{Source: storedTrees{t: s.t, snap: snap}, Tree: dir.Node.Tree, Path: strings.TrimSuffix(dir.Path, "/")}
	_, err := snapshot.Fold[struct{}]{
		Once: &s.parts, Setting: func(path string) string { return machine + path },
		Node: func(_ *struct{}, path string, n *snapshot.Node) error {
			return s.node(ctx, Entry{Node: n, Snapshot: snap, Path: path})
		},
		Failed: func(at snapshot.Folder, err error) error {
			if errors.Is(err, errEnough) || ctx.Err() != nil {
				return err
			}
			s.unread(ctx, Entry{Snapshot: snap, Path: cmp.Or(at.Path, "/")}, at.Tree, err)
			return nil
		},
	}.Run(ctx, top, snapshot.MaxCopied)
	return err
}

// node looks at an entry without a name, whose node is valid during the call.
func (s *searching) node(ctx context.Context, e Entry) error {
	s.q.Entries--
	if s.q.Entries < 0 {
		return errEnough
	}
	e.Name = string(e.Node.Name)
	if s.matches(e.Name) && s.first(e, version{kind: e.Node.Type, content: e.Node.ContentKey()}) {
		if len(s.Hits) == s.q.Hits {
			return errEnough
		}
		n := *e.Node
		e.Node = &n
		s.Hits = append(s.Hits, e)
	}
	if !e.IsDir() {
		return nil
	}
	if err := e.checkDepth(); err != nil {
		s.unread(ctx, e, e.Node.Tree, err)
		return snapshot.SkipDir
	}
	return nil
}

func (s *searching) unread(ctx context.Context, dir Entry, tree seal.ChunkID, err error) {
	if s.first(dir, version{tree: tree}) {
		s.Unread++
		_ = s.t.failed(ctx, dir, err) // it is counted
	}
}

// storedTrees gives a search the tree objects of one snapshot. It reads no content.
type storedTrees struct {
	snapshot.Source
	t    *Tree
	snap *catalog.Snapshot
}

func (s storedTrees) Tree(ctx context.Context, id seal.ChunkID) ([]byte, error) {
	return s.t.searched.get(ctx, key{s.snap.Link.CID, id}, func(ctx context.Context) ([]byte, error) { return s.t.treeBytes(ctx, s.snap, id) })
}

func (s *searching) first(e Entry, v version) bool {
	v.device, v.host, v.path = e.Snapshot.Device, e.Snapshot.Info.Host, e.Path
	before := len(s.seen)
	s.seen[maphash.Comparable(s.seed, v)] = true
	return len(s.seen) > before
}

func (s *searching) matches(name string) bool {
	name = folded(name)
	ok, _ := path.Match(s.q.Text, name) // what is no pattern may be a part of a name
	if ok {
		return true
	}
	for word := range strings.FieldsSeq(s.q.Text) {
		if !strings.Contains(name, word) {
			return false
		}
	}
	return true
}

func folded(s string) string { return strings.ToLower(norm.NFC.String(s)) }
