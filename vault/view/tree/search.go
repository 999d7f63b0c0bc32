package tree

import (
	"context"
	"errors"
	"hash/maphash"
	"path"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"holdfast/seal"
	"holdfast/snapshot"
)

// Query asks for the names that contain Text or match it as a pattern, in any case.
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
	t    *Tree
	q    Query
	seed maphash.Seed
	seen map[uint64]bool
}

// version is what is searched or listed once, however many snapshots have it.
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

func (s *searching) in(ctx context.Context, dir Entry) error {
	if !s.first(dir, version{tree: dir.Node.Tree}) {
		return nil
	}
	for e, err := range s.t.List(ctx, dir) {
		if err != nil {
			s.Unread++
			break
		}
		if s.q.Entries--; s.q.Entries < 0 {
			return errEnough
		}
		if s.matches(e.Name) && s.first(e, version{kind: e.Node.Type, content: e.Node.ContentKey()}) {
			if len(s.Hits) == s.q.Hits {
				return errEnough
			}
			s.Hits = append(s.Hits, e)
		}
		if e.IsDir() {
			if err := s.in(ctx, e); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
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
	return ok || strings.Contains(name, s.q.Text)
}

func folded(s string) string { return strings.ToLower(norm.NFC.String(s)) }
