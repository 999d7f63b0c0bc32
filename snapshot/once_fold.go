package snapshot

import (
	"context"
	"errors"

	"holdfast/seal"
)

// Fold is the usual work of a Once: it sums up nodes, parents first and in the order of names.
// Only Once and Node must be set.
type Fold[V any] struct {
	Once *Once[V]
	// Setting names what the sum of a folder depends on besides its nodes. Without it, a folder has the same sum anywhere.
	Setting func(path string) string
	// Node adds a node, which is valid during the call. For a folder it may return SkipDir.
	Node func(sum *V, path string, n *Node) error
	// Object adds a tree object of a folder. It may be told of one several times.
	Object func(sum *V, id seal.ChunkID) error
	// Join adds a later sum. It must neither change that one, nor share its memory.
	Join func(sum *V, more V)
	// Stands reports whether a remembered sum also holds for this snapshot.
	Stands func(V) bool
	// Bulk returns about how many bytes a sum takes.
	Bulk func(V) int
	// Failed is told of an error in a folder. The walk goes on behind that folder if it returns nil.
	Failed func(at Folder, err error) error
	// ReadsAhead has folders read before their turn. It is for a walk that skips none, and goes on to the end.
	ReadsAhead bool
}

// Run sums up what is below a folder that has at most so many nodes. With an error it returns the sum so far.
func (f Fold[V]) Run(ctx context.Context, at Folder, most int64) (V, error) {
	return f.dir(ctx, f.Once.Walker("walk", most), at)
}

func (f *Fold[V]) dir(ctx context.Context, w *Walker[V], at Folder) (V, error) {
	job := &folding[V]{fold: f, walker: w, at: at, setting: f.setting(at.Path)}
	err := f.object(&job.sum, at.Tree)
	if err == nil {
		err = w.Dir(ctx, at, job)
	}
	if err != nil && f.Failed != nil {
		err = f.Failed(at, err)
	}
	return job.sum, err
}

func (f *Fold[V]) setting(path string) string {
	if f.Setting == nil {
		return ""
	}
	return f.Setting(path)
}

func (f *Fold[V]) object(sum *V, id seal.ChunkID) error {
	if f.Object == nil {
		return nil
	}
	return f.Object(sum, id)
}

func (f *Fold[V]) join(sum *V, more V) {
	if f.Join != nil {
		f.Join(sum, more)
	}
}

// folding is the Job of a Fold.
type folding[V any] struct {
	fold    *Fold[V]
	walker  *Walker[V]
	at      Folder
	setting string
	sum     V
}

func (j *folding[V]) Setting() string { return j.setting }

func (j *folding[V]) readsAhead() bool { return j.fold.ReadsAhead }

func (j *folding[V]) settingBelow(n *Node) (string, bool) {
	return j.fold.setting(j.at.PathOf(n)), true
}

func (j *folding[V]) Recall(_ context.Context, _ Part, sum V) bool {
	if j.fold.Stands != nil && !j.fold.Stands(sum) {
		return false
	}
	j.fold.join(&j.sum, sum)
	return true
}

func (j *folding[V]) Visit(ctx context.Context, p Part, nodes *DirReader) (sum V, bulk int, err error) {
	err = j.fold.object(&sum, p.ID)
	if err == nil {
		err = nodes.Each(ctx, func(n *Node) error { return j.node(ctx, &sum, n) })
	}
	j.fold.join(&j.sum, sum)
	if j.fold.Bulk != nil {
		bulk = j.fold.Bulk(sum)
	}
	return sum, bulk, err
}

func (j *folding[V]) node(ctx context.Context, sum *V, n *Node) error {
	err := j.fold.Node(sum, j.at.PathOf(n), n)
	if errors.Is(err, SkipDir) {
		return nil
	}
	if err != nil || n.Type != Dir {
		return err
	}
	below, err := j.fold.dir(ctx, j.walker, j.at.Below(n))
	j.fold.join(sum, below)
	return err
}
