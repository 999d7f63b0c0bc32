package restorer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"holdfast/internal/system/atomicfile"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// work is one worker.
func (r *restoring) work(ctx context.Context) {
	var buf []byte // for verifying and copying, made when it is needed
	for next := range r.jobs {
		r.ahead.Release(next.weight)
		for j, again := *next, true; again; {
			if ctx.Err() != nil {
				j.dir.done()
				break
			}
			j, again = r.restore(ctx, j, &buf)
		}
	}
}

// restore puts one thing in its place. It may return another name of the same
// file, that has to be restored instead.
func (r *restoring) restore(ctx context.Context, j restoreJob, buf *[]byte) (next restoreJob, again bool) {
	defer j.dir.done()
	if j.link != nil && r.links.known(j.link) {
		r.linkUp(ctx, &j, buf)
		r.follow(ctx, &j, buf)
		return restoreJob{}, false
	}
	if err := r.settle(ctx, &j, buf); err != nil {
		if ctx.Err() == nil || errors.Is(err, snapshot.ErrFull) {
			r.fail(j.path(), j.node.Type, err)
		}
		r.follow(ctx, &j, buf)
		return r.links.another(&j)
	}
	r.follow(ctx, &j, buf)
	for _, w := range r.links.done(&j) {
		r.linkUp(ctx, &w, buf)
		r.follow(ctx, &w, buf)
		w.dir.done()
	}
	return restoreJob{}, false
}

// settle keeps what is there, or writes it anew.
func (r *restoring) settle(ctx context.Context, j *restoreJob, buf *[]byte) error {
	if r.isSame(j) {
		return r.keep(j)
	}
	if err := r.write(ctx, j, buf); err != nil {
		return err
	}
	r.copies.add(&j.node, j.at())
	r.inPlaceNow(j, true)
	return nil
}

// isSame reports whether what the walk has found to be the same still seems so.
func (r *restoring) isSame(j *restoreJob) bool {
	if !j.keep {
		return false
	}
	info, err := j.dir.folder.Lstat(j.spot.name)
	if err != nil || !j.dir.looksSame(j.spot.name, &j.node, info) {
		return false // the job may have waited long
	}
	j.split = r.unsafeToKeep(j, info)
	return !j.split
}

// unsafeToKeep reports whether a thing lacks its owner, mode or attributes, and must not be given them.
// Further hard links may lie outside the target, or be other files in the snapshot. And anybody may
// have written a file that is to run with special rights.
func (r *restoring) unsafeToKeep(j *restoreJob, info fs.FileInfo) bool {
	if filesys.FillSystem(new(snapshot.Node), info).Links() < 2 && !r.grantsRights(&j.node) && !r.isExposedLink(j) {
		return false
	}
	return r.lacksMeta(j, info)
}

// lacksMeta reports whether a thing has another owner, mode or attributes than the restore would give it.
func (r *restoring) lacksMeta(j *restoreJob, info fs.FileInfo) bool {
	var now snapshot.Node
	filesys.FillSystem(&now, info)
	uid, gid := r.owners.of(&j.node)
	if r.asRoot && uid != now.UID || gid != now.GID && r.setsGroup(gid) {
		return true
	}
	if j.node.Type == snapshot.Symlink {
		return false
	}
	now.Xattrs, _ = j.dir.folder.Xattrs(j.spot.name) // it returns all that can be read
	return snapshot.ModeBits(info.Mode()) != j.node.Mode || !slices.EqualFunc(now.OwnXattrs(), j.node.OwnXattrs(), func(a, b snapshot.Xattr) bool {
		return bytes.Equal(a.Name, b.Name) && bytes.Equal(a.Value, b.Value)
	})
}

// grantsRights reports whether this user may restore a node with a setuid or setgid bit, or with capabilities.
func (r *restoring) grantsRights(n *snapshot.Node) bool {
	capable := r.asRoot && slices.ContainsFunc(n.Xattrs, func(x snapshot.Xattr) bool { return string(x.Name) == snapshot.CapabilityXattr })
	if n.Type != snapshot.File || n.Mode&0o6000 == 0 && !capable {
		return false
	}
	uid, _ := r.owners.of(n)
	return r.asRoot || uid == int64(os.Geteuid())
}

// hasMeta reports whether nothing would change if a thing were given its metadata.
func (r *restoring) hasMeta(j *restoreJob) bool {
	in, n := j.dir.folder, &j.node
	info, err := in.Lstat(j.spot.name)
	if err != nil || r.lacksMeta(j, info) || !j.dir.disk.sameTime(info.ModTime(), n.MTime) {
		return false
	}
	if !r.asRoot || len(n.Xattrs) == len(n.OwnXattrs()) {
		return true
	}
	var now snapshot.Node
	now.Xattrs, _ = in.Xattrs(j.spot.name) // it returns all that can be read
	lacksLabel := func(x snapshot.Xattr) bool { return !bytes.Equal(xattrOf(&now, string(x.Name)), x.Value) }
	return !slices.ContainsFunc(n.Xattrs, lacksLabel)
}

// keep sets the metadata of what is there. It does not do that in vain, because the next backup would take the
// new ctime for a change.
func (r *restoring) keep(j *restoreJob) error {
	if r.hasMeta(j) {
		r.inPlaceNow(j, false)
		return nil
	}
	h, err := openHandle(j.dir.folder, j.spot.name, j.node.Type)
	if err != nil {
		return onTarget(err)
	}
	defer h.close()
	if r.isExposedLink(j) { // isSame has found its owner right; another link may have the name by now
		h.keepsOwner = true
	}
	if !r.grantsRights(&j.node) { // isSame has found its metadata right; another file may have the name by now
		r.setMeta(h, &j.node, j.path())
	}
	r.inPlaceNow(j, false)
	return nil
}

// write makes the thing under a temporary name, complete with metadata, and then
// renames it.
func (r *restoring) write(ctx context.Context, j *restoreJob, buf *[]byte) error {
	temp, failures := r.tempName(), r.times.failures.Load()
	in := j.dir.folder
	var err error
	switch j.node.Type {
	case snapshot.File:
		err = r.writeFile(ctx, j, &temp, buf)
	case snapshot.Symlink:
		err = r.writeSymlink(j, temp)
	default:
		if err = onTarget(makeSpecial(in, temp, &j.node)); err == nil {
			err = r.setMetaOf(j, in, temp)
		}
	}
	if damage := (*Damage)(nil); errors.As(err, &damage) {
		return r.keepDamaged(ctx, j, temp, damage)
	}
	if err == nil {
		err = r.rename(j, temp)
	}
	if err != nil {
		if !strings.HasPrefix(temp, partPrefix) || errors.Is(err, snapshot.ErrFull) || errors.Is(err, snapshot.ErrVerify) || errors.Is(err, snapshot.ErrInTheWay) {
			in.Root().Remove(temp)
		}
		return err
	}
	r.finishLater(j, failures)
	return nil
}

func (r *restoring) setMetaOf(j *restoreJob, in *filesys.Folder, temp string) error {
	h, err := openHandle(in, temp, j.node.Type)
	if err != nil {
		return onTarget(err)
	}
	defer h.close()
	r.setMeta(h, &j.node, j.path())
	return nil
}

// rename gives a complete thing its name, or another one if the disk refuses only its own, or
// has that for something else that was restored. A directory gives way as the walk has decided, and
// an empty one to Always.
func (r *restoring) rename(j *restoreJob, temp string) error {
	d := j.dir
	d.placing.Lock()
	defer d.placing.Unlock()
	info, err := d.folder.Lstat(j.spot.name)
	if err == nil && !j.spot.found && !d.appeared(j.spot.name) {
		j.spot = spot{name: otherName(string(j.node.Name)), why: snapshot.ErrClash}
		if !d.reserve(j.spot.name, string(j.node.Name)) {
			return snapshot.ErrClash
		}
		info, err = d.folder.Lstat(j.spot.name)
	}
	if err == nil && j.damaged && !isDamaged(info) {
		return errOccupied
	}
	if err == nil && info.IsDir() && j.inTheWay != nil {
		if err := r.clearWay(j); err != nil {
			return fmt.Errorf("%w: a directory: %w", snapshot.ErrInTheWay, filesys.Cause(err))
		}
		info, err = d.folder.Lstat(j.spot.name)
	}
	if err == nil && info.IsDir() {
		if r.options.Overwrite != Always {
			return fmt.Errorf("%w: a directory", snapshot.ErrInTheWay)
		}
		if err := d.folder.Root().Remove(j.spot.name); err != nil {
			return fmt.Errorf("%w: a directory: %w", snapshot.ErrInTheWay, filesys.Cause(err))
		}
	}
	if err == nil && j.spot.why == nil && r.changedSince(j, info) {
		return fmt.Errorf("%w: it was made or changed during the restore", snapshot.ErrInTheWay)
	}
	err = r.moveAside(j, j.oldJournals(), func() error { return atomicfile.RenameIn(d.folder.Root(), temp, j.spot.name) })
	if err != nil && info == nil && j.spot.why == nil {
		other := spot{name: otherName(string(j.node.Name)), why: snapshot.ErrName}
		if d.reserve(other.name, string(j.node.Name)) && d.folder.Root().Rename(temp, other.name) == nil {
			j.spot = other
			return nil
		}
	}
	return onTarget(err)
}

// changedSince reports whether a program has put something in the place of a thing, since that was
// judged, which has to stay.
func (r *restoring) changedSince(j *restoreJob, info fs.FileInfo) bool {
	switch {
	case isIncomplete(info) || j.split && j.dir.looksSame(j.spot.name, &j.node, info):
		return false
	case j.follows: // the old journals have gone, so a program has opened the database
		return true
	case j.placed != nil && j.placed.Size() == info.Size() && j.placed.ModTime().Equal(info.ModTime()):
		return false
	case r.options.Overwrite == IfOutdated:
		return !j.replacesOnlySaved()
	case r.options.Overwrite != IfNewer:
		return r.options.Overwrite == Never
	default:
		at, own := j.dir.changedAt(j.spot.name, &j.node, info), j.changed()
		return at.After(own.Time()) && !j.dir.disk.sameTime(at, own)
	}
}

// writeFile fills the file of that temporary name, or of the one that it sets.
func (r *restoring) writeFile(ctx context.Context, j *restoreJob, temp *string, buf *[]byte) error {
	r.report.Tell(snapshot.Event{Path: j.path(), Type: snapshot.File, Action: snapshot.Started, Size: j.node.Size})
	f, found, err := r.openTemp(ctx, j, temp)
	if err != nil {
		return err
	}
	src, done := r.sourceOf(ctx, j)
	with := filling{src: src, buf: buf, found: found}
	if r.options.Partial {
		err = r.fillPartial(ctx, f, j, with)
	} else {
		err = r.fill(ctx, f, &j.node, with)
	}
	r.countReused(done())
	if err == nil && r.back != nil && !j.dir.disk.flushed {
		err = onTarget(syncFile(f))
	}
	if err == nil && r.options.Verify { // while it is private: a part with its final owner is not continued
		err = r.verify(ctx, r.src, f, &j.node, buf)
	}
	if err == nil {
		err = r.takePart(j.dir.folder, f, temp)
	}
	if err == nil {
		n := j.node
		if r.waits(j) {
			n.MTime = unfinished
		}
		r.setMeta(handle{in: j.dir.folder, name: *temp, file: f}, &n, j.path())
	}
	closed := f.Close()
	if err == nil {
		err = onTarget(closed)
	}
	return err
}

// filling is what fill needs besides the file.
type filling struct {
	src   snapshot.Source
	buf   *[]byte
	found bool // the file is a part from an earlier run

	salvage *salvage // nil if the first missing chunk ends the file
}

// fill writes a file's data where it belongs; what is left out is a hole.
func (r *restoring) fill(ctx context.Context, f *os.File, n *snapshot.Node, with filling) error {
	mayHaveHoles := r.options.Sparse || len(n.Extents) > 0 || n.Hole()
	inOneGo := !with.found && with.salvage == nil
	if n.Size >= partSize && inOneGo && !mayHaveHoles {
		return r.fillLarge(ctx, f, n, with.src)
	}
	out := fileWriter{file: f, sparse: r.options.Sparse, used: with.found}
	src := &continued{Source: with.src, check: r.options.Check}
	if with.found {
		src.data, src.buf = dataReader(f, n), make([]byte, snapshot.MaxChunk)
	}
	var data int64
	holes := snapshot.NewHoleProgress(r.count, n.Size, n.Pieces())
	put := func(off int64, p []byte) error {
		data += int64(len(p))
		holes.Advance(len(p))
		if src.there {
			out.end = off + int64(len(p))
			r.count.Spared.Add(int64(len(p)))
			return nil
		}
		written, err := out.write(off, p)
		r.back.Wrote(written)
		if err != nil {
			data -= int64(len(p))
			return onTarget(err)
		}
		r.count.Bytes.Add(int64(len(p)))
		return nil
	}
	copied, err := r.copyContent(ctx, n, with.buf, put)
	switch {
	case copied:
	case with.salvage != nil:
		err = with.salvage.place(ctx, src, n, put)
	default:
		err = snapshot.PlaceContent(ctx, src, n, put)
	}
	if err == nil && out.end < n.Size {
		if r.back == nil && out.end > 0 { // the size must not outlive a power failure that the data does not
			err = onTarget(syncFile(f))
		}
		if err == nil {
			err = onTarget(f.Truncate(n.Size))
		}
	}
	r.count.Spared.Add(n.Size - data - holes.Counted())
	return err
}

// syncFile brings a file to the disk. Some shares cannot be told to.
func syncFile(f *os.File) error {
	return atomicfile.UnlessUnable(f.Sync())
}
