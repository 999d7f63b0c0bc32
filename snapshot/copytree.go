package snapshot

import (
	"context"
	"fmt"

	"holdfast/seal"
)

// Copier writes a stored tree into a commit.
type Copier struct {
	From Source
	To   Store
	// SameKeys says that both belong to one vault. Then only the chunks that To cannot reuse are fetched.
	SameKeys bool
	// Exclude, if set, chooses nodes to leave out, a directory with all that is in it. Its answer depends only on its arguments.
	Exclude func(path string, n *Node) bool
	// MayExclude, if set, is false for a folder in which Exclude chooses nothing at any depth.
	MayExclude func(folder string) bool
	// Excluded, if set, is told of each path that Exclude leaves out, in the order of the walk.
	Excluded func(path string)
	// Earlier, if set, spares fetching what is unchanged since an earlier copy between two vaults.
	Earlier *EarlierCopy
	// Gaps, if set, leaves out what is lost in a copy between two vaults.
	Gaps *Gaps
	// KeepPieces has a copy between two vaults store a database in pieces if its original is.
	KeepPieces bool
	// Memory, if set, spares walking what other snapshots had too.
	Memory *CopyMemory
}

// CopyMemory serves copies one after another. All are between the same vaults, and those with an Exclude have the same.
type CopyMemory struct {
	reuser Reuser
	parts  *Once[*copiedPart]
	files  Memo[[32]byte, *copiedFile]        // between two vaults; by rowsKey
	lists  Memo[[ListRowSize]byte, *keptList] // within one, as are chunks
	chunks Memo[chunkName, chunkAt]
	roots  map[seal.ChunkID]bool // whose files were all put into files

	hasSkipped bool // files lacks some: a folder was taken from an earlier copy, or a file has too many chunks
}

// NewCopyMemory returns a memory of about three times so many bytes at most.
func NewCopyMemory(room int) *CopyMemory {
	m := &CopyMemory{parts: NewOnce[*copiedPart](room), roots: map[seal.ChunkID]bool{}}
	m.files.Room, m.lists.Room, m.chunks.Room = room, room/4, room-room/4
	return m
}

// hasFilesOf reports whether the copy of a snapshot could tell nothing that is not remembered.
func (m *CopyMemory) hasFilesOf(root seal.ChunkID) bool {
	return m.roots[root] && m.files.isComplete()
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

// Copy returns the new root and counts what is below it. Anything that cannot be read is an error, unless Gaps takes it.
func (c Copier) Copy(ctx context.Context, root seal.ChunkID) (seal.ChunkID, Stats, error) {
	if c.Memory == nil {
		c.Memory = NewCopyMemory(UsualRoom())
	}
	c.Memory.reuser.Begin(c.To)
	if c.Earlier != nil && c.Memory.hasFilesOf(c.Earlier.FromRoot) {
		c.Earlier = nil
	}
	run := copying{c, c.Memory.parts.Walker("copy", MaxCopied)}
	at := copyPlace{Folder: Folder{Source: c.From, Tree: root}}
	if c.Earlier != nil {
		at.before, at.became = c.Earlier.FromRoot, c.Earlier.ToRoot
	}
	tree, sum, err := run.dir(ctx, at)
	if err == nil && !sum.isUnfit && !c.Memory.hasSkipped {
		c.Memory.roots[root] = true
	}
	return tree, sum.stats, err
}

// copying is one call of Copy.
type copying struct {
	Copier
	walker *Walker[*copiedPart]
}

// copyPlace is a directory to copy. Before and became are its trees in the EarlierCopy, or zero.
type copyPlace struct {
	Folder
	before, became seal.ChunkID
}

func (c *copying) dir(ctx context.Context, at copyPlace) (seal.ChunkID, *copySum, error) {
	job := c.newFolder(at)
	if c.isAsBefore(at) && !c.walker.Knows(at.Tree, job.Setting()) {
		own := copying{Copier{From: c.Earlier.To, To: c.To, SameKeys: true, Memory: c.Memory}, c.walker}
		tree, sum, err := own.dir(ctx, copyPlace{Folder: Folder{own.From, at.became, at.Path, at.Level}})
		if err == nil { // a damaged earlier copy is no obstacle
			c.Memory.hasSkipped = true
			return tree, sum, nil
		}
	}
	if err := c.walker.Dir(ctx, at.Folder, job); err != nil {
		return seal.ChunkID{}, &job.sum, err
	}
	job.writer.sink = job.sum.needs.Into(c.To)
	tree, err := job.writer.Close(ctx)
	return tree, &job.sum, err
}

// isAsBefore reports whether a folder's copy is that of the EarlierCopy.
func (c *copying) isAsBefore(at copyPlace) bool {
	return c.Earlier != nil && c.Exclude == nil && at.Tree == at.before && !c.Earlier.Incomplete
}

// copySum is what the folders above need to know of some copied nodes.
type copySum struct {
	stats    Stats
	needs    Needs
	excluded []string
	isUnfit  bool // to be remembered: it has gaps, which are tried again, or too many excluded paths
}

const mostExcluded = 1 << 12

func (s *copySum) add(more *copySum) error {
	s.needs.Add(&more.needs)
	s.isUnfit = s.isUnfit || more.isUnfit
	s.exclude(more.excluded...)
	return s.stats.addCopied(more.stats)
}

func (s *copySum) exclude(paths ...string) {
	if s.isUnfit || len(s.excluded)+len(paths) > mostExcluded {
		s.excluded, s.isUnfit = nil, true
		return
	}
	s.excluded = append(s.excluded, paths...)
}

func (s *Stats) addCopied(t Stats) error {
	s.Files, s.Dirs, s.Others, s.Bytes = s.Files+t.Files, s.Dirs+t.Dirs, s.Others+t.Others, s.Bytes+t.Bytes
	if s.Files+s.Dirs+s.Others > MaxCopied {
		return ErrManyNodes
	}
	return nil
}
