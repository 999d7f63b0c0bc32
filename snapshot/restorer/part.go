package restorer

import (
	"context"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/zeebo/blake3"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// What is written has a temporary name, and is removed if it cannot be completed. Of a large
// file it stays as a part, and the next run goes on where that ends: each chunk in it is
// checked, so it may have been cut by a power failure. A part is named after its file and
// content; those of other content are removed when the file comes up.
const (
	tempPrefix = ".holdfast-"
	partPrefix = tempPrefix + "part-"
	partSize   = 16 << 20 // files from this size on
)

// partName returns the name of a file's part, and how those of other content begin.
func partName(n *snapshot.Node) (name, family string) {
	sum, body := blake3.Sum256(n.Name), n.Body()
	family = partPrefix + hex.EncodeToString(sum[:6]) + "-"
	return family + hex.EncodeToString(body[:8]), family
}

// openTemp makes the file that is to become j, or opens its part.
func (r *restoring) openTemp(ctx context.Context, j *restoreJob, temp *string) (f *os.File, found bool, err error) {
	in := j.dir.folder
	if j.node.Size >= partSize && r.options.Check != nil {
		name, family := partName(&j.node)
		j.dir.before.dropOthers(in, name, family)
		f, found = openPart(in, name)
		if found && !r.canContinue(ctx, f, j) {
			if ctx.Err() != nil {
				f.Close()
				return nil, false, context.Cause(ctx)
			}
			in.Root().Remove(name)
			f.Close()
			if f, found = openPart(in, name); found { // it could not be removed
				f.Close()
				f = nil
			}
		}
		if f != nil {
			*temp = name
			return f, found, nil
		}
	}
	f, err = createPrivate(in, *temp)
	return f, false, onTarget(err)
}

func createPrivate(in *filesys.Folder, name string) (*os.File, error) {
	return in.Root().OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
}

// canContinue checks all of a part but its chunks: it is private, and has no data in the file's
// holes or past its end, which nothing would overwrite.
func (r *restoring) canContinue(ctx context.Context, f *os.File, j *restoreJob) bool {
	dropCache(f) // it may hold data that the disk failed to write
	info, err := f.Stat()
	return err == nil && info.Size() <= j.node.Size && r.isPrivate(j.dir.folder, info) &&
		verifyHoles(ctx, f, &j.node, info.Size(), make([]byte, filesys.HoleRead)) == nil
}

// isPrivate reports whether a file has the owner and mode that createPrivate gives in its folder;
// sticks and shares choose their own. Another user may hold any other file open.
func (r *restoring) isPrivate(in *filesys.Folder, info fs.FileInfo) bool {
	name := r.tempName()
	f, err := createPrivate(in, name)
	if err != nil {
		return false
	}
	fresh, err := f.Stat()
	f.Close()
	in.Root().Remove(name)
	if err != nil {
		return false
	}
	var got, want snapshot.Node
	filesys.FillSystem(&got, info)
	filesys.FillSystem(&want, fresh)
	return got.UID == want.UID && info.Mode() == fresh.Mode()
}

// openPart returns nil if another run writes the part. What is not a plain file with one name
// is no part of ours: it is removed, and never written to.
func openPart(in *filesys.Folder, name string) (f *os.File, found bool) {
	f, err := createPrivate(in, name)
	if os.IsExist(err) {
		found = true
		f, err = in.Root().OpenFile(name, os.O_RDWR|filesys.ReadFlags, 0)
	}
	if err != nil {
		in.Root().Remove(name)
		return nil, false
	}
	info, err := f.Stat()
	switch {
	case err != nil || !info.Mode().IsRegular() || filesys.FillSystem(new(snapshot.Node), info).Links() > 1:
		in.Root().Remove(name)
	case lockAlone(f) && hasName(in, name, f): // its last writer may have finished it meanwhile
		return f, found
	}
	f.Close()
	return nil, false
}

// hasName reports whether an open file is still the one of that name.
func hasName(in *filesys.Folder, name string, f *os.File) bool {
	opened, errOpened := f.Stat()
	named, err := in.Lstat(name)
	return errOpened == nil && err == nil && os.SameFile(opened, named)
}

// takePart gives a complete part a temporary name of this run while it is still locked. Once it is
// closed, another restore may put a new part in its place, which must not get the file's name.
func (r *restoring) takePart(in *filesys.Folder, f *os.File, temp *string) error {
	if !strings.HasPrefix(*temp, partPrefix) {
		return nil
	}
	if !hasName(in, *temp, f) {
		return errPartGone
	}
	if own := r.tempName(); in.Root().Rename(*temp, own) == nil { // some shares rename no open file
		*temp = own
	}
	return nil
}

var errPartGone = errors.New("another program removed it while it was written")

// dropOthers removes the parts of a file that have another content.
func (l *listing) dropOthers(in *filesys.Folder, name, family string) {
	i, _ := slices.BinarySearch(l.names, family)
	for ; i < len(l.names) && strings.HasPrefix(l.names[i], family); i++ {
		if other := l.names[i]; other != name {
			if f, _ := openPart(in, other); f != nil {
				in.Root().Remove(other)
				f.Close()
			}
		}
	}
}

// dropTemps removes what earlier runs were writing when they were killed, unless a restore
// into the same target goes on.
func (d *place) dropTemps() {
	if !d.run.alone {
		return
	}
	i, _ := slices.BinarySearch(d.before.names, tempPrefix)
	for ; i < len(d.before.names) && strings.HasPrefix(d.before.names[i], tempPrefix); i++ {
		if name := d.before.names[i]; isTemp(name) {
			removeTemp(d.folder, name)
		}
	}
}

// isTemp reports whether tempName makes such names.
func isTemp(name string) bool {
	run, number, ok := strings.Cut(strings.TrimPrefix(name, tempPrefix), "-")
	isHex := func(s string) bool { return s != "" && strings.Trim(s, "0123456789abcdef") == "" }
	return ok && strings.HasPrefix(name, tempPrefix) && len(run) == 8 && isHex(run) && isHex(number)
}

// continued gives the chunks at the beginning of a file from its part, as far as they are
// there, and the others from the source.
type continued struct {
	snapshot.Source
	check func(kind seal.Kind, id seal.ChunkID, plain []byte) error
	data  io.Reader // of the part; nil when it has ended
	buf   []byte
	there bool // what is given now is in the part
}

func (c *continued) Chunks(ctx context.Context, rows []byte, f func(i int, plain []byte) error) error {
	done := 0
	for ; c.data != nil && done < len(rows)/snapshot.RowSize; done++ {
		row := snapshot.RowAt(rows, done)
		plain := c.buf[:row.Length]
		_, err := io.ReadFull(c.data, plain)
		if err != nil || c.check(seal.KindData, row.ID, plain) != nil {
			c.data = nil
			break
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		c.there = true
		err = f(done, plain)
		c.there = false
		if err != nil {
			return err
		}
	}
	if rows = rows[done*snapshot.RowSize:]; len(rows) == 0 {
		return nil
	}
	return c.Source.Chunks(ctx, rows, func(i int, plain []byte) error { return f(done+i, plain) })
}
