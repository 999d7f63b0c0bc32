package archiver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"holdfast/internal/sqlitefile"
	"holdfast/internal/system/stall"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// pseudoSize is how much is read of a file that claims to be empty, as those of
// /proc do.
const pseudoSize = 16 << 20

// fileJob is a file that is to be read.
type fileJob struct {
	in   *filesys.Folder
	name string // in the folder
	path string // in the snapshot
	node snapshot.Node
	info fs.FileInfo
	dir  *pendingDir
	slot *slot
	link *archivedLink // of a file with several names; nil otherwise

	journaled *journaled // nil unless it has a journal beside it
	unused    bool       // it is a journal, and held no data when its database was stored

	earlier       *snapshot.Node // its reading in the pass before; nil if there is none that could be kept
	earlierNumber loggedNumber
	hasJournals   bool // in this pass or the one before

	before Trace // of its path in the predecessor

	again   bool // another file had taken its place
	layered bool // it is on an overlay
	isAside bool // see pendingDir.setsAside
}

// visitFile hands a file to the readers, unless its content is known already.
func (r *archiving) visitFile(ctx context.Context, v visit, n snapshot.Node, id filesys.Identity, info fs.FileInfo) {
	j := fileJob{in: v.in.Retain(), name: v.name, path: v.path(), node: n, info: info, dir: v.parent}
	j.isAside = v.parent.setsAside(v.nodeName(), snapshot.File)
	j.slot = v.parent.reserve(ctx)
	j.slot.given, j.slot.number = v.src, loggedNumberOf(id, &n)
	v.parent.recall(ctx, j.slot, j.path)
	if r.sink != nil || r.options.Compare != nil {
		if j.node.CTime == (snapshot.Time{}) {
			j.node.CTime = stall.Ask(v.in.MountOf(v.name), func() snapshot.Time { return v.in.ChangeTime(v.name, info) })
		}
		r.describeByFileSystem(&j, id)
	}
	if r.options.Seen != nil && j.dir.earlier.find(v.nodeName()) == nil {
		r.options.Seen(v.in.Path(), v.name)
	}
	if r.sink == nil {
		r.preview(ctx, j)
		return
	}
	if r.takeEarlier(ctx, &v, &j) {
		return
	}
	r.noteBirth(&j)
	j.unused = v.isJournalOf(ctx, storedAtRest)
	if !j.unused { // SQLite touches unused journals when the backup looks at their database
		j.observe()
		r.noteFileWitness(&j)
	}
	j.journaled = r.withJournal(&v)
	j.hasJournals = j.journaled != nil || j.dir.hasJournals(v.nodeName())
	if j.journaled != nil {
		j.node.Link = [2]int64{} // its other names do not have this journal
	} else if r.unchanged(ctx, &j) {
		r.finish(ctx, j, snapshot.Unchanged)
		return
	}
	j.before = r.traceBefore(ctx, j.path)
	v.parent.handOver()
	if j.node.Linked() && !r.links.claim(ctx, &j, id, r) {
		return // another name of it is being read, or was
	}
	select {
	case r.jobs <- j:
	case <-ctx.Done():
		j.in.Release()
	}
}

// describeByFileSystem adds to a file's node what depends on the type of its file system.
func (r *archiving) describeByFileSystem(j *fileJob, id filesys.Identity) {
	on := j.in.On()
	if id.Dev() != j.dir.dev.Dev() || j.in.Self() == nil {
		on = on.Of(filepath.Join(j.in.Path(), j.name), id)
	}
	if on == nil {
		return
	}
	if on.KeepsInodes() {
		j.node.Inode = int64(id.Ino())
	}
	j.layered, j.node.Mapped = on.IsLayered(), r.mayBeMapped(on, j.name, &j.node, id)
}

// preview counts a file in a dry run.
func (r *archiving) preview(ctx context.Context, j fileJob) {
	if r.options.TryOpen {
		if err := tryOpen(j); err != nil {
			r.leaveUnread(ctx, j, err)
			return
		}
	}
	r.count.Bytes.Add(j.node.Size)
	r.finish(ctx, j, snapshot.Done)
}

func tryOpen(j fileJob) error {
	if filesys.InCloud(j.info) {
		return filesys.ErrCloud
	}
	f, err := j.in.OpenSource(j.name)
	switch {
	case errors.Is(err, syscall.EAGAIN): // a backup would wait for it: see openLent
		return nil
	case err != nil:
		return err
	}
	f.Close()
	return nil
}

// unchanged takes the content of a file over from before.
func (r *archiving) unchanged(ctx context.Context, j *fileJob) bool {
	if r.options.Unchanged == nil {
		return false
	}
	old, ok := r.options.Unchanged(ctx, j.path, &j.node)
	if !ok {
		return false
	}
	takeContent(&j.node, old)
	if old.CTime == j.node.CTime && old.CTime != (snapshot.Time{}) {
		j.node.Xattrs = old.Xattrs // no attribute was set since
	} else {
		j.node.Xattrs = r.xattrs(j.path, func() ([]snapshot.Xattr, error) { return j.in.XattrsOf(j.name) })
	}
	r.count.Skipped.Add(1)
	r.count.SkippedBytes.Add(j.node.Size)
	return true
}

func takeContent(n *snapshot.Node, old *snapshot.Node) {
	n.Size, n.Content, n.List, n.Extents = old.Size, old.Content, old.List, old.Extents
	n.Database, n.Verbatim = old.Database, old.Verbatim
}

// finish completes the node of a file whose content is known.
func (r *archiving) finish(ctx context.Context, j fileJob, a snapshot.Action) {
	defer j.in.Release()
	r.count.Files.Add(1)
	r.report.Tell(snapshot.Event{Path: j.path, Type: snapshot.File, Action: a, Size: j.node.Size})
	if a == snapshot.Unchanged {
		j.dir.fillLater(ctx, j.slot, j.node)
	} else {
		j.dir.fill(ctx, j.slot, j.node)
	}
}

// read is the work of a reader: one file, and other names of it that turn out to
// need reading.
func (r *archiving) read(ctx context.Context, j fileJob) {
	for again := true; again; {
		if ctx.Err() != nil {
			j.in.Release()
			return
		}
		j, again = r.readOne(ctx, j)
	}
}

func (r *archiving) readOne(ctx context.Context, j fileJob) (next fileJob, again bool) {
	r.report.Tell(snapshot.Event{Path: j.path, Type: snapshot.File, Action: snapshot.Started, Size: j.node.Size})
	err := r.content(ctx, &j)
	var source *sourceError
	switch {
	case err == nil:
		next, again = r.links.done(ctx, &j, r)
		r.finish(ctx, j, snapshot.Done)
	case err == errSecret:
		r.dropSecret(ctx, j)
		next, again = r.links.another(&j)
	case errors.As(err, &source) && j.unused:
		r.dropJournal(ctx, j)
		next, again = r.links.another(&j)
	case errors.As(err, &source) && j.hasFallback():
		r.fallBack(ctx, j)
		next, again = r.links.another(&j)
	case errors.As(err, &source) && !j.again && r.replaced(&j, err):
		j.again = true
		return j, true
	case errors.As(err, &source):
		j.journaled.settle(storedPlain)
		r.leaveUnread(ctx, j, source.err)
		next, again = r.links.another(&j)
	default:
		j.in.Release()
		r.fail(err)
	}
	return next, again
}

// leaveUnread ends the job of a file that cannot be read.
func (r *archiving) leaveUnread(ctx context.Context, j fileJob, err error) {
	if given := j.slot.given; given != nil && !given.inFolder() {
		r.skip(j.path, snapshot.File, err)
	} else {
		r.lost(&visit{in: j.in, name: j.name, parent: j.dir}, j.path, snapshot.File, err)
	}
	j.in.Release()
	j.dir.drop(ctx, j.slot)
}

// replaced reports whether a file is gone by an error, and there is another one of its name.
func (r *archiving) replaced(j *fileJob, err error) bool {
	if !filesys.IsGone(err) {
		return false
	}
	info, err := j.in.Lstat(j.name)
	return err == nil && filesys.ModeOf(info).IsRegular()
}

// sourceError is a failure of the source: it is listed and the backup goes on.
type sourceError struct{ err error }

func (e *sourceError) Error() string { return e.err.Error() }
func (e *sourceError) Unwrap() error { return e.err }

// content reads the file into the sink and completes the node: size, content,
// extents as read.
func (r *archiving) content(ctx context.Context, j *fileJob) error {
	if filesys.InCloud(j.info) { // all of it would be fetched, and this disk may have no room
		return &sourceError{filesys.ErrCloud}
	}
	r.clock.note(r.options.Now())
	f, err := openLent(ctx, j.in, j.name)
	if err != nil {
		return &sourceError{err}
	}
	defer f.Close()
	before, err := f.Stat()
	if err != nil {
		return &sourceError{err}
	}
	if !filesys.ModeOf(before).IsRegular() {
		return &sourceError{filesys.ErrReplaced}
	}
	r.describeOpened(j, before)
	if r.withholds(j, f) {
		return errSecret
	}
	if j.observeOpened() == duringPass && j.hasFallback() {
		return &sourceError{errChanging}
	}
	j.node.Xattrs = r.xattrs(j.path, f.Xattrs)
	r.exposeMappedWrites(j, f)
	if stored, err := r.storeDatabase(ctx, j, f, before); stored {
		return err
	}
	return r.storePlain(ctx, j, f, before)
}

// storePlain stores a file as it is read. Before describes it at its opening.
func (r *archiving) storePlain(ctx context.Context, j *fileJob, f filesys.SourceFile, before fs.FileInfo) error {
	in := newPieceReader(r, f, before)
	defer in.holes.Finish()
	if err := r.store(ctx, j, in); err != nil {
		return err
	}
	in.describe(&j.node)
	f.Refresh()
	after, err := f.Stat()
	changing := err != nil || in.short || touched(before, after)
	switch {
	case errors.Is(err, stall.ErrNoAnswer):
		return &sourceError{err}
	case j.unused && (changing || sqlitefile.HoldsData(in.start[:], in.read)):
		return &sourceError{errLaterJournal}
	}
	r.notePlainReading(j, in, changing)
	switch {
	case in.endless && err == nil && after.Size() == before.Size():
		r.skip(j.path, snapshot.File, errEndless)
	case changing:
		j.disturb()
		r.noteChanged(j, nil) // and kept as it was read
	default:
		r.noteAltered(j, f)
	}
	return nil
}

// describeOpened renews the node of a file, which may have changed since the walk found it.
func (r *archiving) describeOpened(j *fileJob, info fs.FileInfo) {
	link, changed, numbered, mapped := j.node.Link, j.node.CTime, j.node.Inode != 0, j.node.Mapped
	if !os.SameFile(j.info, info) {
		link = [2]int64{} // who shares it is not known
	}
	var id filesys.Identity
	j.node, id, _ = r.owners.Meta(string(j.node.Name), info)
	j.node.Mode = j.slot.given.storedMode(j.node.Mode)
	j.node.Link, j.node.Mapped, j.slot.number = link, mapped, loggedNumberOf(id, &j.node)
	if numbered {
		j.node.Inode = int64(id.Ino())
	}
	if j.node.CTime == (snapshot.Time{}) {
		j.node.CTime = changed // an earlier one at most: then the next backup reads it again
	}
}

// observeOpened marks the folder of a file that has changed during the pass, up to its opening.
func (j *fileJob) observeOpened() timing {
	if j.unused {
		return beforePass
	}
	when := j.observe()
	j.slot.recent = when != beforePass && !filesys.StampsOfNode(&j.node).SettledAt(snapshot.TimeOf(systemTime()))
	return when
}

// touched reports whether a file's size, mtime or ctime differs between two looks.
func touched(before, after fs.FileInfo) bool {
	var was, is snapshot.Node
	filesys.FillSystem(&was, before)
	filesys.FillSystem(&is, after)
	return after.Size() != before.Size() || !after.ModTime().Equal(before.ModTime()) || was.CTime != is.CTime
}

// store runs the file through the sink and checks what the sink says.
func (r *archiving) store(ctx context.Context, j *fileJob, in *pieceReader) error {
	c, err := r.sink.File(ctx, in)
	switch {
	case in.err != nil:
		return &sourceError{in.err}
	case err != nil:
		return fmt.Errorf("store %q: %w", j.path, err)
	}
	sum, err := snapshot.SumRows(c.Rows)
	if err == nil && (sum != in.read || c.Size != in.read) {
		err = fmt.Errorf("%w: %d bytes read, %d stored", snapshot.ErrContent, in.read, sum)
	}
	if err != nil {
		return fmt.Errorf("store %q: %w", j.path, err)
	}
	r.added.Add(c.New)
	return r.setRows(ctx, &j.node, c.Rows)
}

// setRows makes a node name what was stored of a file or a stream.
func (r *archiving) setRows(ctx context.Context, n *snapshot.Node, rows []byte) error {
	if err := n.SetRowsApart(ctx, r.sink, bytes.Clone(rows)); err != nil {
		return err
	}
	if len(n.List) > 0 && r.options.RowsListed != nil {
		r.options.RowsListed(n, rows)
	}
	return nil
}

// pieceReader reads the data of a file, holes left out, up to the size that it had
// when it was opened.
type pieceReader struct {
	file  filesys.SourceFile
	count *snapshot.Counters
	pairs []int64 // the pieces, as extents
	size  int64
	whole bool // no holes
	holes snapshot.HoleProgress

	piece   int   // the one in hand
	at      int64 // and how much of it was read
	read    int64
	start   [8]byte // the first bytes, as they were read
	short   bool    // the file ended early
	endless bool    // it claims to be empty, and was read up to pseudoSize
	err     error   // of the file
}

func newPieceReader(r *archiving, f filesys.SourceFile, info fs.FileInfo) *pieceReader {
	p := &pieceReader{file: f, count: r.progress, size: info.Size(), whole: true}
	switch {
	case p.size <= 0:
		p.pairs = []int64{0, pseudoSize}
		return p
	case filesys.Sparse(info):
		pairs, err := filesys.FindExtents(f, p.size)
		if err == nil && !f.KnowsHoles() {
			pairs, err = filesys.ConfirmHoles(f, pairs, p.size)
		}
		if err == nil && (len(pairs) != 2 || pairs[0] != 0 || pairs[1] != p.size) {
			p.pairs, p.whole = pairs, false
			p.holes = snapshot.NewHoleProgress(r.count, p.size, pairs)
			return p
		}
	}
	p.pairs = []int64{0, p.size}
	return p
}

// Read implements io.Reader.
func (p *pieceReader) Read(b []byte) (int, error) {
	for p.piece < len(p.pairs) && p.at == p.pairs[p.piece+1] {
		p.piece, p.at = p.piece+2, 0
	}
	if p.err != nil {
		return 0, p.err
	}
	if p.piece >= len(p.pairs) || p.short {
		return 0, io.EOF
	}
	off, length := p.pairs[p.piece], p.pairs[p.piece+1]
	n, err := p.file.ReadAt(b[:min(int64(len(b)), length-p.at)], off+p.at)
	if at := off + p.at; at < int64(len(p.start)) {
		copy(p.start[at:], b[:n])
	}
	p.at += int64(n)
	p.read += int64(n)
	p.count.Bytes.Add(int64(n))
	p.holes.Advance(n)
	switch {
	case err == io.EOF:
		p.short = true
		if n == 0 {
			return 0, io.EOF
		}
	case err != nil:
		p.err = err
		return n, err
	}
	return n, nil
}

// describe writes size and extents into the node, as they were read.
func (p *pieceReader) describe(n *snapshot.Node) {
	n.Extents = nil
	if p.size <= 0 { // how long such a file is, only reading it shows
		n.Size = p.read
		p.endless, p.short = p.read == pseudoSize, false
		return
	}
	n.Size = p.size
	if p.short {
		p.pairs, n.Size = snapshot.CutExtents(p.pairs, p.read)
	}
	if !p.whole {
		n.Extents = p.pairs
	}
}
