package offline

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// Loss is a path that cannot be restored whole from these disks.
type Loss struct {
	Path    string
	Type    snapshot.Type
	Size    int64 // of a file
	Missing int64 // bytes of a file; all of them if its list of chunks is lost
}

// Tally counts the files that were looked at. What is in a lost folder is unknown.
type Tally struct {
	Files, Bytes        int64
	LostFiles, LostDirs int64
	MissingBytes        int64
}

// Whole reports whether nothing is lost.
func (t Tally) Whole() bool { return t.LostFiles+t.LostDirs == 0 }

// Inspection looks for what the disks lack, without writing a file.
type Inspection struct {
	// ReadData reads and verifies every chunk. Otherwise only the trees are read, and the chunks of segments
	// with fewer than k shards that seem whole.
	ReadData bool
	// Found is told of each loss, in the order of paths. An error ends the inspection.
	Found func(Loss) error
	// Passed is told of the size of each file; it may be nil.
	Passed func(int64)
}

type inspecting struct {
	Inspection
	src     *Source
	sources []string // the paths that were backed up
	tally   Tally
	stocked map[ident.CID]bool
}

// Inspect goes through what is at sub in a snapshot.
func (v *Vault) Inspect(ctx context.Context, snap catalog.Snapshot, sub string, how Inspection) (Tally, error) {
	in := inspecting{Inspection: how, src: v.ReadSnapshot(snap, nil), stocked: map[ident.CID]bool{}}
	defer in.src.Close()
	for _, p := range catalog.Texts(snap.Info.Paths) {
		in.sources = append(in.sources, snapshot.PathIn(p))
	}
	sub, err := snap.Info.Spell(ctx, in.src, path.Clean("/"+sub))
	if err != nil {
		return in.tally, err
	}
	n, err := snapshot.Find(ctx, in.src, snap.Info.Root, sub)
	switch {
	case isLost(err):
		err = in.loseFolder(sub)
	case err == nil:
		err = in.node(ctx, sub, n, 0)
	}
	return in.tally, err
}

// maxDepth ends a descent that no restore would finish.
const maxDepth = 4096

func (in *inspecting) node(ctx context.Context, at string, n *snapshot.Node, depth int) error {
	switch {
	case n.Type == snapshot.File:
		return in.file(ctx, at, n)
	case n.Type != snapshot.Dir:
		return nil
	case depth > maxDepth:
		return snapshot.ErrTree
	}
	err := snapshot.Walk(ctx, in.src, n.Tree, "/", func(name string, child *snapshot.Node) error {
		if err := in.node(ctx, path.Join(at, name), child, depth+1); err != nil || child.Type != snapshot.Dir {
			return err
		}
		return snapshot.SkipDir
	})
	if isLost(err) {
		return in.loseFolder(at)
	}
	return err
}

func (in *inspecting) file(ctx context.Context, at string, n *snapshot.Node) error {
	loss := Loss{Path: at, Type: n.Type, Size: n.Size}
	err := snapshot.Rows(ctx, in.src, n, func(rows []byte) error {
		missing, err := in.rows(ctx, rows)
		loss.Missing += missing
		return err
	})
	if isLost(err) {
		loss.Missing, err = n.Size, nil
	}
	in.tally.Files++
	in.tally.Bytes += n.Size
	if in.Passed != nil {
		in.Passed(n.Size)
	}
	if err != nil || loss.Missing == 0 {
		return err
	}
	return in.lose(loss)
}

// rows returns how many bytes of some chunks cannot be read.
func (in *inspecting) rows(ctx context.Context, rows []byte) (missing int64, err error) {
	ctx = snapshot.ForRows(ctx, rows)
	var doubtful []byte
	for row := range slices.Chunk(rows, snapshot.RowSize) {
		if id := snapshot.RowAt(row, 0).ID; in.ReadData || !in.seemsThere(id) {
			in.src.Expect(id)
			doubtful = append(doubtful, row...)
		}
	}
	for row := range slices.Chunk(doubtful, snapshot.RowSize) {
		switch err := in.src.Chunks(ctx, row, func(int, []byte) error { return nil }); {
		case isLost(err):
			missing += snapshot.RowAt(row, 0).Length
		case err != nil:
			return 0, err
		}
	}
	return missing, ctx.Err()
}

const maxStocked = 1 << 16

func (in *inspecting) seemsThere(id seal.ChunkID) bool {
	places, _ := in.src.v.chunks.places(seal.KindData, id) // reading the chunk gives the error
	for _, p := range places {
		enough, known := in.stocked[p.Segment]
		if !known {
			enough = in.src.v.seemsAvailable(p.Segment)
			if len(in.stocked) == maxStocked {
				clear(in.stocked)
			}
			in.stocked[p.Segment] = enough
		}
		if enough {
			return true
		}
	}
	return false
}

// loseFolder names the paths that were backed up, if the folder only leads to them.
func (in *inspecting) loseFolder(at string) error {
	below := slices.DeleteFunc(slices.Clone(in.sources), func(p string) bool { return !strings.HasPrefix(p, strings.TrimSuffix(at, "/")+"/") })
	if len(below) == 0 || slices.Contains(in.sources, at) {
		below = []string{at}
	}
	for _, p := range below {
		if err := in.lose(Loss{Path: p, Type: snapshot.Dir}); err != nil {
			return err
		}
	}
	return nil
}

func (in *inspecting) lose(l Loss) error {
	if l.Type == snapshot.Dir {
		in.tally.LostDirs++
	} else {
		in.tally.LostFiles++
	}
	in.tally.MissingBytes += l.Missing
	return in.Found(l)
}

// maxEarlier is how many earlier snapshots of a source are inspected.
const maxEarlier = 100

// Earlier returns the newest snapshot of the same source before one, of which the disks seem to have
// everything. Call Help first: what this finds missing adds to it.
func (v *Vault) Earlier(ctx context.Context, snap catalog.Snapshot) (Snapshot, bool) {
	errLoss, tried := errors.New("loss"), 0
	source := catalog.InOrder(v.where(func(s Snapshot) bool { return s.SameSource(snap) }))
	at := slices.IndexFunc(source, func(s catalog.Snapshot) bool { return s.Link.CID == snap.Link.CID })
	for _, before := range slices.Backward(catalog.Preferred(source[:max(at, 0)])) {
		s := v.Describe(before)
		if !s.Open || s.Info.Partial || !s.counts() || s.emptierThan(snap) {
			continue
		}
		if _, err := v.Inspect(ctx, s.Snapshot, "/", Inspection{Found: func(Loss) error { return errLoss }}); err == nil {
			return s, true
		}
		if tried++; tried == maxEarlier {
			break
		}
	}
	return Snapshot{}, false
}

// emptierThan reports whether s has an emptied source that another snapshot may have files in.
func (s Snapshot) emptierThan(other catalog.Snapshot) bool {
	emptied := catalog.Texts(other.Info.Emptied)
	return s.Info.EmptiedMore() || slices.ContainsFunc(catalog.Texts(s.Info.Emptied), func(p string) bool { return !slices.Contains(emptied, p) })
}
