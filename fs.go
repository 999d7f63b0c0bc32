package holdfast

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/view/tree"
)

// FS is one snapshot as a read-only file system. It is safe for concurrent use, and fetches data when it is read.
//
// Names are full paths without the first slash, such as "srv/shop/prices.csv". Symbolic links are followed
// within the snapshot. Files implement [io.Seeker] and [io.ReaderAt].
type FS struct {
	ctx    context.Context // the methods of fs.FS take none
	cancel context.CancelCauseFunc
	ended  chan struct{}
	tree   *tree.Tree
	root   tree.Entry
}

var _ interface {
	fs.StatFS
	fs.ReadLinkFS
} = (*FS)(nil)

// FS opens a snapshot, which the caller closes. The context applies to reading too.
func (v *Vault) FS(ctx context.Context, ref string) (*FS, error) {
	ctx, done, err := v.begin(ctx)
	if err != nil {
		return nil, err
	}
	t, err := tree.New(ctx, tree.Config{
		Connect: func(ctx context.Context) (tree.Vault, error) { return v.serve(ctx, ref) },
		Warn:    v.options.Warn, Failed: func(error) {}, // the reader gets the error
	})
	if err != nil {
		defer done()
		return nil, explain(ctx, err)
	}
	f := &FS{tree: t, root: t.Snapshots()[0], ended: make(chan struct{})}
	f.ctx, f.cancel = context.WithCancelCause(ctx)
	context.AfterFunc(f.ctx, func() {
		t.Close()
		done()
		close(f.ended)
	})
	return f, nil
}

// serve hands a session over to a tree that shows one snapshot.
func (v *Vault) serve(ctx context.Context, ref string) (tree.Vault, error) {
	s, err := v.connect(ctx, toServe)
	if err != nil {
		return tree.Vault{}, err
	}
	snap, err := resolve(ctx, s, ref, "/")
	if err == nil && !snap.Open {
		err = fmt.Errorf("snapshot %.8s cannot be opened: %w", snap.ID(), snap.Closed)
	}
	if err != nil {
		s.close()
		return tree.Vault{}, err
	}
	only := func([]catalog.Snapshot) (catalog.Snapshot, error) { return snap, nil }
	return s.ServeChoice(catalog.Choice{All: []catalog.Snapshot{snap}, Latest: only}), nil
}

// Close ends all reading, also of files that are still open.
func (f *FS) Close() error {
	f.cancel(ErrClosed)
	<-f.ended
	return nil
}

// Open implements [fs.FS].
func (f *FS) Open(name string) (fs.File, error) {
	e, err := f.find(name, true)
	if err != nil {
		return nil, f.failed("open", name, err)
	}
	return f.open(name, e), nil
}

// Stat implements [fs.StatFS].
func (f *FS) Stat(name string) (fs.FileInfo, error) { return f.stat("stat", name, true) }

// Lstat implements [fs.ReadLinkFS].
func (f *FS) Lstat(name string) (fs.FileInfo, error) { return f.stat("lstat", name, false) }

func (f *FS) stat(op, name string, follow bool) (fs.FileInfo, error) {
	e, err := f.find(name, follow)
	if err != nil {
		return nil, f.failed(op, name, err)
	}
	return fileInfo{path.Base(name), e.Node}, nil
}

// ReadLink implements [fs.ReadLinkFS].
func (f *FS) ReadLink(name string) (string, error) {
	e, err := f.find(name, false)
	if err == nil && e.Node.Type != snapshot.Symlink {
		err = fs.ErrInvalid
	}
	if err != nil {
		return "", f.failed("readlink", name, err)
	}
	return string(e.Node.Target), nil
}

// mostLinks is how many symbolic links one name may lead through, as on Linux.
const mostLinks = 40

var errLinks = errors.New("too many levels of symbolic links")

// find walks to a name. Follow says whether a link at its end is followed too. A name need not be UTF-8.
func (f *FS) find(name string, follow bool) (tree.Entry, error) {
	if err := f.ctx.Err(); err != nil {
		return tree.Entry{}, err
	}
	if !fs.ValidPath(strings.ToValidUTF8(name, "_")) {
		return tree.Entry{}, fs.ErrInvalid
	}
	walked, rest, links := []tree.Entry{f.root}, strings.Split(name, "/"), 0
	for len(rest) > 0 {
		next := rest[0]
		rest = rest[1:]
		switch next {
		case "", ".":
			continue
		case "..":
			walked = walked[:max(1, len(walked)-1)]
			continue
		}
		e, err := f.tree.Lookup(f.ctx, walked[len(walked)-1], next)
		if err != nil {
			return tree.Entry{}, err
		}
		if e.Node.Type != snapshot.Symlink || len(rest) == 0 && !follow {
			walked = append(walked, e)
			continue
		}
		if links++; links > mostLinks {
			return tree.Entry{}, errLinks
		}
		target := string(e.Node.Target)
		if path.IsAbs(target) {
			walked = walked[:1]
		}
		rest = append(strings.Split(target, "/"), rest...)
	}
	return walked[len(walked)-1], nil
}

// failed says fs.ErrNotExist only of a name that a folder lacks, never of data that cannot be read.
func (f *FS) failed(op, name string, err error) error {
	switch {
	case errors.Is(err, tree.ErrNotFound):
		err = fs.ErrNotExist
	case !errors.Is(err, fs.ErrInvalid):
		err = explain(f.ctx, err)
	}
	return &fs.PathError{Op: op, Path: name, Err: err}
}
