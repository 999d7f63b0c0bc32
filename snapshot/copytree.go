package snapshot

import (
	"context"
	"fmt"

	"holdfast/seal"
)

// Store is the Sink of a commit, which also knows what earlier commits have stored.
type Store interface {
	Sink
	// Reuse reports whether a chunk is stored already, and if so makes the snapshot refer to its segment.
	// Every chunk of a tree must have passed through File, Tree or a successful Reuse of the same Store.
	Reuse(kind seal.Kind, id seal.ChunkID) bool
}

// Copier writes a stored tree into a commit.
type Copier struct {
	From Source
	To   Store
	// SameKeys says that both belong to one vault. Then only the chunks that To cannot reuse are fetched.
	SameKeys bool
	// Exclude, if set, chooses nodes to leave out, a directory with all that is in it.
	Exclude func(path string, n *Node) bool
	// Earlier, if set, spares fetching what is unchanged since an earlier copy between two vaults.
	Earlier *EarlierCopy
	// Gaps, if set, leaves out what is lost in a copy between two vaults.
	Gaps *Gaps
	// KeepPieces has a copy between two vaults store a database in pieces if its original is.
	KeepPieces bool
}

// EarlierCopy is a tree and its copy.
type EarlierCopy struct {
	From, To         Source
	FromRoot, ToRoot seal.ChunkID
	Incomplete       bool // the copy lacks files, so none of its folders is reused as a whole
}

// MaxCopied bounds the nodes of a tree that is copied: a few tree objects can stand for any number.
const MaxCopied = 1 << 28

// ErrManyNodes is the ErrTree of a tree with more than MaxCopied nodes.
var ErrManyNodes = fmt.Errorf("%w: too many files and folders", ErrTree)

// maxRemembered bounds the directories, and the files, whose copies are kept in memory.
const maxRemembered = 1 << 17

// Copy returns the new root and counts what is below it. Anything that cannot be read is an error, unless Gaps takes it.
func (c Copier) Copy(ctx context.Context, root seal.ChunkID) (seal.ChunkID, Stats, error) {
	run := copying{Copier: c, dirs: map[seal.ChunkID]copiedDir{}, files: map[[32]byte]copiedFile{}}
	at := copyPlace{tree: root}
	if c.Earlier != nil {
		at.before, at.became = c.Earlier.FromRoot, c.Earlier.ToRoot
	}
	done, err := run.dir(ctx, at)
	return done.tree, done.stats, err
}

// copying is one call of Copy.
type copying struct {
	Copier
	dirs  map[seal.ChunkID]copiedDir
	files map[[32]byte]copiedFile // by Node.body
	kept  int                     // rows in files
	gaps  int                     // nodes that are left out as lost
}

type copiedDir struct {
	tree  seal.ChunkID
	stats Stats
}

// copyPlace is a directory to copy. Before and became are its trees in the EarlierCopy, or zero.
type copyPlace struct {
	path                 string
	level                int
	tree, before, became seal.ChunkID
}

func (c *copying) dir(ctx context.Context, at copyPlace) (done copiedDir, err error) {
	if done, ok := c.dirs[at.tree]; ok {
		return done, nil
	}
	gaps := c.gaps
	if c.Exclude == nil && at.tree == at.before && !c.Earlier.Incomplete {
		own := Copier{From: c.Earlier.To, To: c.To, SameKeys: true}
		done.tree, done.stats, err = own.Copy(ctx, at.became)
	}
	if err != nil || done.tree == (seal.ChunkID{}) { // a damaged earlier copy is no obstacle
		done, err = c.nodes(ctx, at)
	}
	if err == nil && c.Exclude == nil && c.gaps == gaps && len(c.dirs) < maxRemembered {
		c.dirs[at.tree] = done
	}
	return done, err
}

func (c *copying) nodes(ctx context.Context, at copyPlace) (done copiedDir, err error) {
	d, err := NewDirReader(ctx, c.From, at.tree, at.level)
	if err != nil {
		return done, fmt.Errorf("copy %q: %w", at.path, err)
	}
	w, earlier := DirWriter{sink: c.To}, c.Earlier.open(ctx, at)
	for {
		next, err := d.Read(ctx)
		if IsEnd(err) {
			done.tree, err = w.Close(ctx)
			return done, err
		}
		if err != nil {
			return done, fmt.Errorf("copy %q: %w", at.path, err)
		}
		n, path := *next, at.path+"/"+string(next.Name)
		if c.Exclude != nil && c.Exclude(path, &n) {
			continue
		}
		before, became := earlier.find(ctx, &n)
		below := copiedDir{stats: Stats{Others: 1}}
		switch n.Type {
		case Dir:
			d.Rest()
			below, err = c.dir(ctx, copyPlace{path, at.level + 1, n.Tree, before.Tree, became.Tree})
			n.Tree = below.tree
			below.stats.Dirs++
		case File:
			below.stats = Stats{Files: 1, Bytes: n.Size}
			if err = c.file(ctx, &n, before, became); err != nil {
				err = fmt.Errorf("copy %q: %w", path, err)
			}
		}
		if c.Gaps != nil && c.Gaps.Lost(err) {
			c.gaps++
			c.Gaps.Found(path, err)
			continue
		}
		if err == nil {
			err = done.stats.addCopied(below.stats)
		}
		if err == nil {
			err = w.Add(ctx, &n)
		}
		if err != nil {
			return done, err
		}
	}
}

func (s *Stats) addCopied(t Stats) error {
	s.Files, s.Dirs, s.Others, s.Bytes = s.Files+t.Files, s.Dirs+t.Dirs, s.Others+t.Others, s.Bytes+t.Bytes
	if s.Files+s.Dirs+s.Others > MaxCopied {
		return ErrManyNodes
	}
	return nil
}

// earlierDir reads one directory of an EarlierCopy on both sides in step. After an error it knows nothing.
type earlierDir struct {
	from, to       *DirReader
	before, became *Node
}

func (e *EarlierCopy) open(ctx context.Context, at copyPlace) *earlierDir {
	if at.before == (seal.ChunkID{}) || at.level > deepLevel {
		return &earlierDir{}
	}
	from, err := NewDirReader(ctx, e.From, at.before, at.level)
	to, failed := NewDirReader(ctx, e.To, at.became, at.level)
	if err != nil || failed != nil {
		return &earlierDir{}
	}
	return &earlierDir{from, to, &Node{}, &Node{}}
}

// find returns the nodes of the same name and type, or zero ones. Names must be asked for in order.
func (e *earlierDir) find(ctx context.Context, n *Node) (before, became *Node) {
	reach := func(d *DirReader, at **Node) bool {
		for e.from != nil && string((*at).Name) < string(n.Name) {
			var err error
			if *at, err = d.Read(ctx); err != nil {
				e.from = nil
			}
		}
		return e.from != nil && string((*at).Name) == string(n.Name) && (*at).Type == n.Type
	}
	if !reach(e.from, &e.before) || !reach(e.to, &e.became) {
		return &Node{}, &Node{}
	}
	return e.before, e.became
}
