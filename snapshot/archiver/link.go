package archiver

import (
	"context"
	"maps"
	"sync"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// maxLinked is how many files with several names are remembered, some 400 bytes for each. The
// other names of most may never come up: they lie outside the backup.
const maxLinked = 1 << 19

// archivedLinks makes sure that a file with several names is read once. The first
// name that comes up is read; the others take over its content, when it is known. What was
// forgotten is read again.
type archivedLinks struct {
	mu    sync.Mutex
	files map[[2]uint64]*archivedLink
	most  int // of files
}

// archivedLink is one file with several names.
type archivedLink struct {
	key     [2]uint64
	size    int64 // as it was when it came up
	mtime   snapshot.Time
	ctime   snapshot.Time
	content linkedContent // only if known
	known   bool
	names   uint64 // that came up
	waiting []fileJob
}

// linkedContent is what all names of a file have in common.
type linkedContent struct {
	size       int64
	rows, list []byte
	extents    []int64
	xattrs     []snapshot.Xattr

	database, verbatim, changed, mapped bool

	stamps filesys.Stamps // when it was opened
}

// claim reports whether the caller has to read the file. If not, the job is taken
// over: it is finished now or when the first name has been read.
func (l *archivedLinks) claim(ctx context.Context, j *fileJob, id filesys.Identity, r *archiving) bool {
	l.mu.Lock()
	key := [2]uint64{id.Dev(), id.Ino()}
	f := l.files[key]
	if f == nil {
		if len(l.files) >= l.most {
			maps.DeleteFunc(l.files, func(_ [2]uint64, f *archivedLink) bool { return f.known })
		}
		f = &archivedLink{key: key, size: j.node.Size, mtime: j.node.MTime, ctime: j.node.CTime, names: 1}
		l.files[key] = f
		j.link = f
		l.mu.Unlock()
		return true
	}
	if f.size != j.node.Size || f.mtime != j.node.MTime {
		j.node.Link = [2]int64{} // it changed since: another content, so a file of its own
		l.mu.Unlock()
		return true
	}
	if f.ctime != j.node.CTime { // it has got or lost a name, or is another file: some shares repeat inode numbers
		l.mu.Unlock()
		return true // a restore joins only names with the same content and permissions
	}
	if f.names++; f.names >= id.Links() {
		delete(l.files, key) // no other name will come
	}
	if !f.known {
		f.waiting = append(f.waiting, *j)
		l.mu.Unlock()
		return false
	}
	l.mu.Unlock()
	r.finishLink(ctx, f, *j)
	return false
}

// done gives the content of a first name to those that wait for it. If that name
// was no longer the same file when it was read, another name is returned, to be
// read.
func (l *archivedLinks) done(ctx context.Context, j *fileJob, r *archiving) (fileJob, bool) {
	f := j.link
	if f == nil {
		return fileJob{}, false
	}
	if !j.node.Linked() {
		return l.another(j)
	}
	l.mu.Lock()
	f.content = linkedContent{j.node.Size, j.node.Content, j.node.List, j.node.Extents, j.node.Xattrs, j.node.Database, j.node.Verbatim, j.node.Changed, j.node.Mapped, filesys.StampsOfNode(&j.node)}
	f.known = true
	waiting := f.waiting
	f.waiting = nil
	l.mu.Unlock()
	for _, w := range waiting {
		r.finishLink(ctx, f, w)
	}
	return fileJob{}, false
}

func (r *archiving) finishLink(ctx context.Context, f *archivedLink, j fileJob) {
	c := &f.content
	j.node.Size, j.node.Content, j.node.List, j.node.Extents, j.node.Xattrs = c.size, c.rows, c.list, c.extents, c.xattrs
	j.node.Database, j.node.Verbatim, j.node.Changed = c.database, c.verbatim, c.changed
	j.node.Mapped = j.node.Mapped || c.mapped
	if isLater := !c.database && c.stamps != filesys.StampsOfNode(&j.node); isLater || c.changed {
		j.dir.disturb()
	}
	r.count.Spared.Add(j.node.Size)
	r.finish(ctx, j, snapshot.Done)
}

// another returns another name of a file whose first name could not be read, to be
// read instead.
func (l *archivedLinks) another(j *fileJob) (fileJob, bool) {
	f := j.link
	if f == nil {
		return fileJob{}, false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(f.waiting) == 0 {
		if l.files[f.key] == f {
			delete(l.files, f.key)
		}
		return fileJob{}, false
	}
	next := f.waiting[0]
	f.waiting = f.waiting[1:]
	next.link = f
	f.size, f.mtime = next.node.Size, next.node.MTime
	return next, true
}
