package archiver

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"golang.org/x/sync/errgroup"

	"holdfast/seal"
	"holdfast/snapshot"
)

// NamedStream is one of several streams that become files in the root.
type NamedStream struct {
	Name string // one path element, unique among them
	Open func() (io.ReadCloser, error)
}

// Streams stores several streams as files of the root, a few at once. The first error ends
// it, and nothing is to be kept then.
func (a *Archiver) Streams(ctx context.Context, all []NamedStream) (seal.ChunkID, snapshot.Stats, error) {
	run := newArchiving(a.Sink, a.Options)
	ctx, run.cancel = context.WithCancelCause(ctx)
	defer run.cancel(nil)
	nodes := make([]snapshot.Node, len(all))
	g, reading := errgroup.WithContext(ctx)
	g.SetLimit(workers(a.Options.Workers))
	for i, one := range all {
		g.Go(func() (err error) {
			if nodes[i], err = run.named(reading, one); err != nil {
				return fmt.Errorf("store %q: %w", one.Name, err)
			}
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return seal.ChunkID{}, snapshot.Stats{}, cmp.Or(context.Cause(ctx), err)
	}
	slices.SortFunc(nodes, func(a, b snapshot.Node) int { return bytes.Compare(a.Name, b.Name) })
	for _, n := range nodes {
		run.root.fill(ctx, run.root.reserve(ctx), n)
	}
	run.root.leave(ctx)
	if ctx.Err() != nil {
		return seal.ChunkID{}, snapshot.Stats{}, context.Cause(ctx)
	}
	if int(run.files.Load()) != len(all) {
		return seal.ChunkID{}, snapshot.Stats{}, fmt.Errorf("%w: bad name", snapshot.ErrTree)
	}
	return run.root.id, run.stats(), nil
}

// named stores one of several streams.
func (r *archiving) named(ctx context.Context, s NamedStream) (snapshot.Node, error) {
	if err := ctx.Err(); err != nil {
		return snapshot.Node{}, context.Cause(ctx)
	}
	in, err := s.Open()
	if err != nil {
		return snapshot.Node{}, err
	}
	defer in.Close()
	return r.fromStream(ctx, s.Name, in)
}

// fromStream stores what a stream gives, and returns the file that it becomes.
func (r *archiving) fromStream(ctx context.Context, name string, in io.Reader) (snapshot.Node, error) {
	c, err := r.sink.File(ctx, &countingReader{r: in, count: r.count})
	if err != nil {
		return snapshot.Node{}, err
	}
	if sum, err := snapshot.SumRows(c.Rows); err != nil || sum != c.Size {
		return snapshot.Node{}, fmt.Errorf("%w: %d bytes read, %d stored", snapshot.ErrContent, c.Size, sum)
	}
	n := r.plain(name, snapshot.File, 0o600)
	n.Size = c.Size
	r.added.Add(c.New)
	err = r.setRows(ctx, &n, c.Rows)
	return n, err
}
