package snapshot

import (
	"context"
	"fmt"
)

// Gaps lets a Copier leave out the files and folders whose data is lost. One value serves all trees of a source vault.
type Gaps struct {
	Lost  func(error) bool             // reports whether an error proves a loss; it is safe for concurrent use
	Found func(path string, why error) // is told of each path that a copy lacks

	files map[[32]byte]error // the lost ones by Node.body, which are not fetched again
}

// maxRemembered bounds the lost files that are kept in memory.
const maxRemembered = 1 << 17

// fetch calls read, unless the file is known to be lost. G may be nil, as for the next three methods.
func (g *Gaps) fetch(n *Node, read func() error) error {
	if err := g.lossOf(n); err != nil {
		return err
	}
	err := read()
	g.note(n, err)
	return err
}

// takes reports whether an error makes a gap.
func (g *Gaps) takes(err error) bool { return g != nil && g.Lost(err) }

// lossOf returns why a file is known to be lost, or nil.
func (g *Gaps) lossOf(n *Node) error {
	if g == nil || len(g.files) == 0 {
		return nil
	}
	return g.files[n.Body()]
}

// note remembers a file if the error of reading it proves its loss.
func (g *Gaps) note(n *Node, err error) {
	if !g.takes(err) || len(g.files) >= maxRemembered {
		return
	}
	if g.files == nil {
		g.files = map[[32]byte]error{}
	}
	g.files[n.Body()] = err
}

// Back reports whether anything that an incomplete copy lacks can be read now. If not, Found has been told of all of it.
func (g *Gaps) Back(ctx context.Context, e *EarlierCopy) (bool, error) {
	return g.backIn(ctx, e, copyPlace{before: e.FromRoot, became: e.ToRoot})
}

func (g *Gaps) backIn(ctx context.Context, e *EarlierCopy, at copyPlace) (back bool, err error) {
	from, err := NewDirReader(ctx, e.From, at.before, at.Level)
	if err != nil {
		return false, err
	}
	to, err := NewDirReader(ctx, e.To, at.became, at.Level)
	if err != nil {
		return false, err
	}
	became, failed := to.Read(ctx)
	for !back && err == nil {
		if failed != nil && !IsEnd(failed) {
			return false, failed
		}
		var n *Node
		if n, err = from.Read(ctx); err != nil {
			break
		}
		path := at.Path + "/" + string(n.Name)
		if failed != nil || string(became.Name) != string(n.Name) {
			why := g.try(ctx, e.From, n, at.Level+1)
			if back = why == nil; !back {
				g.Found(path, why)
			}
			continue
		}
		if n.Type == Dir {
			below := copyPlace{Folder: Folder{Path: path, Level: at.Level + 1}, before: n.Tree, became: became.Tree}
			from.Rest()
			to.Rest()
			back, err = g.backIn(ctx, e, below)
		}
		became, failed = to.Read(ctx)
	}
	if IsEnd(err) {
		err = nil
	}
	return back, err
}

// try reads a file, or lists a folder.
func (g *Gaps) try(ctx context.Context, from Source, n *Node, level int) error {
	if n.Type != Dir {
		return g.fetch(n, func() error { return Chunks(ctx, from, n, func(Row, []byte) error { return nil }) })
	}
	d, err := NewDirReader(ctx, from, n.Tree, level)
	for err == nil {
		_, err = d.Read(ctx)
	}
	if IsEnd(err) {
		return nil
	}
	return fmt.Errorf("list the folder: %w", err)
}
