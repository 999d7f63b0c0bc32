package dbfolder

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"holdfast/internal/errkind"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/snapshot/dblog"
)

// ErrNotEmpty says that the target has files. Nothing in it was changed.
var ErrNotEmpty = errkind.New(errkind.Invalid, "the target is not empty")

// ErrMisfit says that a base is not the one of its log. Nothing is restored from them.
var ErrMisfit = errkind.New(errkind.Integrity, "the base does not fit the log")

// lostAndFound is at the top of a new file system.
const lostAndFound = "lost+found"

// Base is the stream of a base. It is foreign input.
type Base struct {
	Size  int64
	Write func(context.Context, io.Writer) error
}

// Progress counts the bytes that a restore has fetched.
type Progress struct{ Base, Log atomic.Int64 }

// Job joins a log to its base.
type Job struct {
	Point    dblog.Point
	Archive  dblog.Archive
	Base     Base
	Progress *Progress // may be nil
}

// Result is a finished restore.
type Result struct {
	dblog.Log
	Step     string // what Command does, and what it needs
	Command  string // for sh
	Warnings []string
}

// layout is the folder of one product.
type layout interface {
	logFolder() string
	// readStart returns the position from which the base needs the log.
	readStart(base io.Reader) (dblog.Position, error)
	// writeBase writes all but the file that lets the folder be used, and also returns that position.
	writeBase(ctx context.Context, root *os.Root, base io.Reader) (dblog.Position, error)
	// finish flushes the folder, and then writes that file.
	finish(root *os.Root, dir string, start dblog.Position, log dblog.Log) (Result, error)
}

func (j Job) layout() layout {
	if j.Point.Server.Product == dblog.PostgreSQL {
		return &dataFolder{server: j.Point.Server, size: j.Base.Size}
	}
	return dumpFolder{j.Point.Server}
}

// CheckTarget returns ErrNotEmpty unless a folder is absent or empty.
func CheckTarget(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != lostAndFound }) {
		return ErrNotEmpty
	}
	return err
}

// Restore fetches the base and the log at the same time. After an error the target is empty again. After a crash it
// lacks a file without which no server starts and nothing is loaded.
func (j Job) Restore(ctx context.Context, target string) (Result, error) {
	dir, err := filepath.Abs(target)
	if err != nil {
		return Result{}, err
	}
	l := j.layout()
	root, err := claim(dir, l.logFolder())
	if err != nil {
		return Result{}, err
	}
	defer root.Close()
	result, err := j.fill(ctx, l, root, dir)
	if err != nil {
		return Result{}, errors.Join(err, empty(root))
	}
	return result, nil
}

// claim opens an empty folder, and makes its first entry. Of two restores at once, only one can.
func claim(dir, first string) (*os.Root, error) {
	if err := CheckTarget(dir); err != nil {
		return nil, err
	}
	if err := atomicfile.MkdirAll(dir, 0o755); err != nil { // the server's user must pass through new parents
		return nil, err
	}
	root, err := linkguard.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	err = root.Chmod(".", 0o700)
	if err == nil {
		err = root.Mkdir(first, 0o700)
	}
	if errors.Is(err, fs.ErrExist) {
		err = ErrNotEmpty
	}
	if err != nil {
		return nil, errors.Join(err, root.Close())
	}
	return root, nil
}

func empty(root *os.Root) error {
	entries, err := fs.ReadDir(root.FS(), ".")
	for _, e := range entries {
		if e.Name() != lostAndFound {
			err = errors.Join(err, root.RemoveAll(e.Name()))
		}
	}
	return err
}

func (j Job) fill(ctx context.Context, l layout, root *os.Root, dir string) (Result, error) {
	if j.Progress == nil {
		j.Progress = &Progress{}
	}
	var start dblog.Position
	var log dblog.Log
	group, both := errgroup.WithContext(ctx)
	group.Go(func() error {
		return j.Base.read(both, &j.Progress.Base, func(r io.Reader) (err error) {
			start, err = l.writeBase(both, root, r)
			return err
		})
	})
	group.Go(func() (err error) {
		log, err = j.Point.Cut(both, counted{j.Archive, &j.Progress.Log}, filepath.Join(dir, l.logFolder()))
		return err
	})
	if err := group.Wait(); err != nil {
		return Result{}, err
	}
	if err := j.checkFit(start, log); err != nil {
		return Result{}, err
	}
	return l.finish(root, dir, start, log)
}

// Verify reads the chain, and the start of the base.
func (j Job) Verify(ctx context.Context) (dblog.Log, error) {
	var start dblog.Position
	err := j.Base.read(ctx, new(atomic.Int64), func(r io.Reader) (err error) {
		start, err = j.layout().readStart(r)
		return err
	})
	if err != nil {
		return dblog.Log{}, err
	}
	log, err := j.Point.Verify(ctx, j.Archive)
	if err != nil {
		return log, err
	}
	return log, j.checkFit(start, log)
}

func (j Job) checkFit(start dblog.Position, log dblog.Log) error {
	if !slices.Contains(log.Files, start.File) || start.Compare(j.Point.End) > 0 {
		return fmt.Errorf("%w: it needs the log from %s on, which reaches from %s to %s", ErrMisfit, start, j.Point.Base.FirstFile, j.Point.End)
	}
	return nil
}

// read passes the stream to use, which may stop early. A failure of the stream is the error of its reader.
func (b Base) read(ctx context.Context, count *atomic.Int64, use func(io.Reader) error) error {
	ctx, cancel := context.WithCancel(ctx)
	r, w := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		w.CloseWithError(b.Write(ctx, countingWriter{w, count}))
	}()
	err := use(r)
	cancel()
	r.Close()
	<-done
	return err
}

type countingWriter struct {
	io.Writer
	count *atomic.Int64
}

func (w countingWriter) Write(p []byte) (int, error) {
	n, err := w.Writer.Write(p)
	w.count.Add(int64(n))
	return n, err
}

// counted is an archive that counts the bytes which are read.
type counted struct {
	dblog.Archive
	count *atomic.Int64
}

func (c counted) Arrivals(ctx context.Context, from, to time.Time) iter.Seq2[dblog.Arrival, error] {
	return func(yield func(dblog.Arrival, error) bool) {
		for a, err := range c.Archive.Arrivals(ctx, from, to) {
			read := a.Read
			a.Read = func(ctx context.Context) ([]byte, error) {
				body, err := read(ctx)
				c.count.Add(int64(len(body)))
				return body, err
			}
			if !yield(a, err) {
				return
			}
		}
	}
}
