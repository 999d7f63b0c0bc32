package snapshottest

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
)

// NightChunk is the size of the chunks of Nights.
const NightChunk = 4

// Patterns are for the trees of Nights. Each line is one matcher.
var Patterns = [][]string{
	{"*.tmp"}, {"/a"}, {"/a/b", "/large/*7.txt"}, {"b/*.txt"}, {"/*/c"}, {"**/a/**/*1.*"}, {"*.tmp", "!/b/*.tmp"}, {"/large/00*"}, {"none"},
}

// Nights draws a tree, and then changes it a little for each further root. The trees have folders in parts, files with
// chunk lists, hard links, equal files, and equal folders in several places.
func Nights(t testing.TB, m *MemStore, rng *rand.Rand, count int) (roots []seal.ChunkID) {
	m.ChunkSize = NightChunk
	d := nights{t, m, rng}
	top := d.nodes(2)
	top["large"] = d.dir("large", d.large(700+rng.IntN(500)))
	if rng.IntN(3) == 0 {
		top["long"] = d.long("long")
	}
	roots = append(roots, d.dir("", top).Tree)
	for len(roots) < count {
		root := roots[len(roots)-1]
		if rng.IntN(6) == 0 {
			root = roots[rng.IntN(len(roots))]
		}
		for range rng.IntN(4) {
			root = d.change(root)
		}
		roots = append(roots, root)
	}
	return roots
}

// QuietNights returns trees with 20 small folders and one in parts, which has so many files. Each night changes one file of either kind.
func QuietNights(t testing.TB, m *MemStore, files, count int) (roots []seal.ChunkID) {
	m.ChunkSize = NightChunk
	d := nights{t, m, rand.New(rand.NewPCG(1, 1))}
	top, large := listing{}, d.large(files)
	for i := range 20 {
		top[fmt.Sprint(i)] = d.dir(fmt.Sprint(i), listing{"sub": d.dir("sub", d.large(5))})
	}
	for night := range count {
		name := fmt.Sprintf("%05d.txt", night*files/count)
		large[name] = m.PutFile(t, name, fmt.Append(nil, "night ", night))
		top["large"], top["today"] = d.dir("large", large), m.PutFile(t, "today", fmt.Append(nil, night))
		roots = append(roots, d.dir("", top).Tree)
	}
	return roots
}

type nights struct {
	t   testing.TB
	m   *MemStore
	rng *rand.Rand
}

type listing map[string]snapshot.Node

func (d nights) dir(name string, nodes listing) snapshot.Node {
	var sorted []snapshot.Node
	for _, name := range slices.Sorted(maps.Keys(nodes)) {
		sorted = append(sorted, nodes[name])
	}
	return snapshot.Node{Name: []byte(name), Type: snapshot.Dir, Mode: 0o755, Tree: d.m.PutTree(d.t, sorted...)}
}

func (d nights) fileName(number int) string {
	if d.rng.IntN(10) == 0 {
		return fmt.Sprintf("%05d.tmp", number)
	}
	return fmt.Sprintf("%05d.txt", number)
}

func (d nights) file(name string) snapshot.Node {
	n := d.m.PutFile(d.t, name, bytes.Repeat(fmt.Append(nil, d.rng.IntN(3000)), d.rng.IntN(3)))
	switch d.rng.IntN(20) {
	case 0:
		n.Link = [2]int64{1, 1 + d.rng.Int64N(3)}
	case 1:
		return snapshot.Node{Name: n.Name, Type: snapshot.Symlink, Target: []byte("x")}
	}
	return n
}

func (d nights) long(name string) snapshot.Node {
	n := d.m.PutFile(d.t, name, bytes.Repeat(fmt.Append(nil, d.rng.IntN(90)+10, "x"), 2*snapshot.MaxRows))
	if err := n.SetRows(d.t.Context(), d.m, n.Content); err != nil {
		d.t.Fatal(err)
	}
	return n
}

func (d nights) large(files int) listing {
	nodes := listing{}
	for i := range files {
		name := d.fileName(i)
		nodes[name] = d.file(name)
	}
	return nodes
}

func (d nights) nodes(levels int) listing {
	nodes := d.large(d.rng.IntN(5))
	for _, name := range []string{"a", "b", "c"}[:min(3*levels, 3)] {
		nodes[name] = d.dir(name, d.nodes(levels-1))
	}
	return nodes
}

func (d nights) read(tree seal.ChunkID) (nodes listing, folders []string) {
	nodes = listing{}
	r, err := snapshot.NewDirReader(d.t.Context(), d.m.Source(), tree, 0)
	if err == nil {
		err = r.Each(d.t.Context(), func(n *snapshot.Node) error {
			nodes[string(n.Name)] = *n
			if n.Type == snapshot.Dir {
				folders = append(folders, string(n.Name))
			}
			return nil
		})
	}
	if err != nil {
		d.t.Fatal(err)
	}
	return nodes, folders
}

// change makes one change at some depth.
func (d nights) change(tree seal.ChunkID) seal.ChunkID {
	nodes, folders := d.read(tree)
	names := append(slices.Sorted(maps.Keys(nodes)), "new")
	name := names[d.rng.IntN(len(names))]
	n, exists := nodes[name]
	switch kind := d.rng.IntN(4); {
	case len(folders) > 0 && d.rng.IntN(4) > 0:
		name = folders[d.rng.IntN(len(folders))]
		n = nodes[name]
		n.Tree = d.change(n.Tree)
	case !exists || kind == 0:
		name = d.fileName(d.rng.IntN(len(names)))
		n = d.file(name)
	case kind == 1:
		name = []string{"a", "b", "c", "large"}[d.rng.IntN(4)]
		n.Name = []byte(name)
	case kind == 2:
		n.MTime[0]++
	default:
		delete(nodes, name)
		return d.dir("", nodes).Tree
	}
	nodes[name] = n
	return d.dir("", nodes).Tree
}

// PlainCopy stores a tree without the excluded paths, and remembers nothing. Exclude may be nil.
func PlainCopy(t testing.TB, at snapshot.Folder, to snapshot.Sink, exclude func(path string) bool) (_ seal.ChunkID, stats snapshot.Stats) {
	ctx, w := t.Context(), snapshot.NewDirWriter(to)
	copyNode := func(n *snapshot.Node) error {
		if exclude != nil && exclude(at.PathOf(n)) {
			return nil
		}
		below := snapshot.Stats{Others: 1}
		var err error
		switch n.Type {
		case snapshot.Dir:
			n.Tree, below = PlainCopy(t, at.Below(n), to, exclude)
			below.Dirs++
		case snapshot.File:
			below, err = snapshot.Stats{Files: 1, Bytes: n.Size}, plainFile(t, at.Source, to, n)
		}
		stats.Files, stats.Dirs, stats.Others, stats.Bytes = stats.Files+below.Files, stats.Dirs+below.Dirs, stats.Others+below.Others, stats.Bytes+below.Bytes
		return cmp.Or(err, w.Add(ctx, n))
	}
	r, err := snapshot.NewDirReader(ctx, at.Source, at.Tree, at.Level)
	if err == nil {
		err = r.Each(ctx, copyNode)
	}
	tree, failed := w.Close(ctx)
	if err = cmp.Or(err, failed); err != nil {
		t.Fatal(err)
	}
	return tree, stats
}

func plainFile(t testing.TB, from snapshot.Source, to snapshot.Sink, n *snapshot.Node) error {
	var data bytes.Buffer
	err := snapshot.Chunks(t.Context(), from, n, func(_ snapshot.Row, plain []byte) error {
		_, err := data.Write(plain)
		return err
	})
	content, failed := to.File(t.Context(), &data)
	return cmp.Or(err, failed, n.SetRows(t.Context(), to, content.Rows))
}
