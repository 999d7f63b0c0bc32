package archiver

import (
	"context"
	"fmt"
	"io"
	"os"
	"path"
	"strings"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/treepath"
)

// Stream stores what r gives as the one file of that name, which may be a path:
// `dump.sql` is stored as /dump.sql. An error of r is returned, and nothing is to
// be kept then.
func (a *Archiver) Stream(ctx context.Context, name string, r io.Reader) (seal.ChunkID, snapshot.Stats, error) {
	elements := treepath.Split(path.Clean("/" + name))
	if len(elements) == 0 || strings.ContainsRune(name, 0) {
		return seal.ChunkID{}, snapshot.Stats{}, fmt.Errorf("store stream: %w: no name in %q", snapshot.ErrTree, name)
	}
	run := newArchiving(a.Sink, a.Options)
	ctx, run.cancel = context.WithCancelCause(ctx)
	defer run.cancel(nil)
	n, err := run.fromStream(ctx, elements[len(elements)-1], r)
	if err != nil {
		return seal.ChunkID{}, snapshot.Stats{}, fmt.Errorf("store stream: %w", err)
	}
	root, err := run.wrap(ctx, elements[:len(elements)-1], n)
	if err != nil {
		return seal.ChunkID{}, snapshot.Stats{}, fmt.Errorf("store stream: %w", err)
	}
	return root, run.stats(), nil
}

// wrap puts one file into its directories and returns the root's tree object.
func (r *archiving) wrap(ctx context.Context, parents []string, file snapshot.Node) (seal.ChunkID, error) {
	d := r.root
	all := []*pendingDir{d}
	for _, name := range parents {
		d = newPendingDir(r, d, r.plain(name, snapshot.Dir, 0o755))
		all = append(all, d)
	}
	d.fill(ctx, d.reserve(ctx), file)
	for i := len(all) - 1; i >= 0; i-- {
		all[i].leave(ctx)
	}
	if ctx.Err() != nil {
		return seal.ChunkID{}, context.Cause(ctx)
	}
	if r.found.Load() == 0 || r.files.Load() == 0 {
		return seal.ChunkID{}, fmt.Errorf("%w: bad name", snapshot.ErrTree)
	}
	return all[0].id, nil
}

// plain describes something that is in no file system.
func (r *archiving) plain(name string, t snapshot.Type, mode int64) snapshot.Node {
	n := snapshot.Node{Name: []byte(name), Type: t, Mode: mode, MTime: snapshot.TimeOf(r.options.Now())}
	n.UID, n.GID = max(0, int64(os.Getuid())), max(0, int64(os.Getgid()))
	r.owners.Fill(&n)
	return n
}

// countingReader counts what goes through it.
type countingReader struct {
	r     io.Reader
	count *snapshot.Counters
}

func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.count.Bytes.Add(int64(n))
	return n, err
}
