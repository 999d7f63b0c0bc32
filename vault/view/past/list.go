package past

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"holdfast/snapshot"
)

// Entry is a line of a List.
type Entry struct {
	Path     string
	Node     *snapshot.Node // without content; in a tree, a folder's Size is that of the files below it
	Children []*Entry       // only in a tree
}

// Order compares entries.
type Order func(a, b *Entry) int

// ParseOrder reads a sort key. Access times are not stored, so atime means mtime.
func ParseOrder(key string) (Order, error) {
	switch key {
	case "name":
		return func(_, _ *Entry) int { return 0 }, nil // the order of the walk
	case "size":
		return func(a, b *Entry) int { return cmp.Compare(a.Node.Size, b.Node.Size) }, nil
	case "time", "mtime", "atime":
		return func(a, b *Entry) int { return slices.Compare(a.Node.MTime[:], b.Node.MTime[:]) }, nil
	case "ctime":
		return func(a, b *Entry) int { return ChangeTime(a.Node).Time().Compare(ChangeTime(b.Node).Time()) }, nil
	case "extension":
		return func(a, b *Entry) int { return cmp.Compare(path.Ext(a.Path), path.Ext(b.Path)) }, nil
	}
	return nil, fmt.Errorf("%q is not one of name, size, time, mtime, atime, ctime and extension", key)
}

// ChangeTime returns a node's ctime, or its mtime if none is stored.
func ChangeTime(n *snapshot.Node) snapshot.Time { return cmp.Or(n.CTime, n.MTime) }

// ErrLongList says that a List is full, which takes about two million entries.
var ErrLongList = errors.New("too many entries to sort or to show as a tree")

const maxList = 1 << 30

// List collects the entries of a snapshot.Walk.
type List struct {
	Tree bool // nest entries in their folders

	top, open []*Entry
	size      int
}

// Add takes the next entry. The error is ErrLongList.
func (l *List) Add(at string, n *snapshot.Node) error {
	if l.size += briefSize(n) + len(at); l.size > maxList {
		return ErrLongList
	}
	for len(l.open) > 0 && !strings.HasPrefix(at, l.open[len(l.open)-1].Path+"/") {
		l.open = l.open[:len(l.open)-1]
	}
	e, siblings := &Entry{Path: at, Node: brief(n)}, &l.top
	for _, folder := range l.open {
		folder.Node.Size, siblings = plus(folder.Node.Size, n.Size), &folder.Children
	}
	if *siblings = append(*siblings, e); l.Tree && n.Type == snapshot.Dir {
		l.open = append(l.open, e)
	}
	return nil
}

// Sorted returns the top entries, with every level sorted. It is called once, after the last Add.
func (l *List) Sorted(by Order, reverse bool) []*Entry {
	sortEntries(l.top, by, reverse)
	return l.top
}

func sortEntries(entries []*Entry, by Order, reverse bool) {
	if slices.SortStableFunc(entries, by); reverse {
		slices.Reverse(entries)
	}
	for _, e := range entries {
		sortEntries(e.Children, by, reverse)
	}
}
