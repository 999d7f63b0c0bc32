package disks

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger/pack"
	"holdfast/store/disk"
	"holdfast/store/logs"
)

// Copied counts the work of CopyTo.
type Copied struct {
	Files, Bytes int64
	Skipped      int64 // were copied by an earlier call
	Damaged      int64 // have zeros for bad blocks, or cannot be opened; a folder that cannot be listed counts as one
}

const (
	partSuffix  = ".part"  // of a copy that is not complete
	holesSuffix = ".holes" // of an empty file beside a copy that has zeros for bad blocks

	maxName        = 255 - len(holesSuffix)
	copyNameLength = 16
)

var errLinked = errors.New("it is a link, and links are not copied")

type copier struct {
	set   *Set
	top   string // the folder of the volume that is being copied
	buf   []byte
	names map[uint64]int // by inode, of the volume's files that have several
	live  bool           // the volumes' node may run; see ExportTo
	Copied
}

// CopyTo copies some vaults' files from each volume into a folder of its own below dir, for disks that may
// not survive a second reading. Each file is read once, from start to end; the files of a folder are
// read in the order of their inodes, which is about their order on the disk. Bad blocks become zeros. A copy gets
// its name when it is complete, so the same call continues without reading a finished file again,
// but for bad blocks that the map does not have. The node's keys are not copied, nor is anything behind a link,
// or what OpenWhole refuses. Zeros take no space in a copy. When it returns nil, the copies survive a crash.
func (s *Set) CopyTo(ctx context.Context, dir string, vaults []ident.CID) (Copied, error) {
	return (&copier{set: s}).all(ctx, dir, vaults)
}

// ExportTo is CopyTo for an operator who hands the copy to others, and whose node may run. It leaves out the node's
// databases, which tell of other vaults. A repeated call adds to the same copy, and renews files that have grown.
func (s *Set) ExportTo(ctx context.Context, dir string, vaults []ident.CID) (Copied, error) {
	return (&copier{set: s, live: true}).all(ctx, dir, vaults)
}

func (c *copier) all(ctx context.Context, dir string, vaults []ident.CID) (Copied, error) {
	c.buf = make([]byte, 1<<20)
	if err := atomicfile.MkdirAll(dir, 0o700); err != nil {
		return c.Copied, fmt.Errorf("copy the disks: %w", err)
	}
	for _, v := range c.set.Volumes {
		if v.isCopyIn(dir) {
			continue
		}
		if err := c.marked(ctx, v, filepath.Join(dir, c.nameOf(v)), vaults); err != nil {
			return c.Copied, fmt.Errorf("copy %s: %w", v.Dir, err)
		}
	}
	for range c.set.unlisted.Range {
		c.Damaged++
	}
	return c.Copied, nil
}

// nameOf tells apart disks that are mounted at one path in turn, images of one disk of different ages,
// and copies of one disk at two paths.
func (c *copier) nameOf(v *Volume) string {
	marker, _ := c.set.ReadFile(filepath.Join(v.Dir, disk.MarkerName), maxMarker) // the path alone must do then
	for _, path := range c.databases(v) {
		if info, err := os.Stat(path); err == nil {
			marker = fmt.Append(marker, info.Size(), info.ModTime().Unix())
		}
	}
	return ident.SumRaw(append(marker, v.Dir...)).Hex()[:copyNameLength]
}

// databases returns those of a volume that are copied.
func (c *copier) databases(v *Volume) []string {
	if c.live {
		return nil
	}
	return []string{v.Book(), v.Votes()}
}

// isCopyIn reports whether CopyTo has made the volume in a folder.
func (v *Volume) isCopyIn(dir string) bool {
	path := resolve(v.Dir, maxLinks)
	if filepath.Base(path) == orphanage {
		path = filepath.Dir(path)
	}
	name, parent := filepath.Base(path), filepath.Dir(path)
	return len(name) == copyNameLength && strings.Trim(name, "0123456789abcdef") == "" && Within(parent, dir) && Within(dir, parent)
}

// marked copies a volume. Until that is done, an empty file beside the copy tells later runs so.
func (c *copier) marked(ctx context.Context, v *Volume, to string, vaults []ident.CID) error {
	if err := mark(to + partSuffix); err != nil {
		return err
	}
	if err := c.volume(ctx, v, to, vaults); err != nil {
		return err
	}
	if err := flushFolders(to); err != nil {
		return err
	}
	if err := linkguard.Remove(to + partSuffix); err != nil {
		return err
	}
	return atomicfile.SyncDirIfAble(filepath.Dir(to))
}

func (c *copier) volume(ctx context.Context, v *Volume, to string, vaults []ident.CID) error {
	copyOf := &Volume{Dir: to}
	c.top, c.names = v.Dir, map[uint64]int{}
	files := [][2]string{{filepath.Join(v.Dir, disk.MarkerName), filepath.Join(to, disk.MarkerName)}}
	if !c.live {
		files = append(files, [2]string{v.Votes(), copyOf.Votes()}, [2]string{v.Book(), copyOf.Book()})
	}
	for _, id := range vaults {
		for _, folder := range []string{"charter", "entry", "release", "request", pack.Dir, "placement"} {
			if err := c.folder(ctx, filepath.Join(v.Ledger(id), folder), filepath.Join(copyOf.Ledger(id), folder)); err != nil {
				return err
			}
		}
	}
	for _, f := range files {
		if err := c.file(ctx, f[0], f[1]); err != nil {
			return err
		}
	}
	for _, id := range vaults {
		guard := filepath.Join(v.Logs(id), logs.GuardName)
		if _, err := os.Lstat(guard); !isAbsent(err) {
			if err := c.file(ctx, guard, filepath.Join(copyOf.Logs(id), logs.GuardName)); err != nil {
				return err
			}
		}
		for _, dir := range c.set.lanes(v, id) {
			if err := c.folder(ctx, dir, filepath.Join(copyOf.Logs(id), filepath.Base(dir))); err != nil {
				return err
			}
		}
		if err := c.shards(ctx, v, disk.Raw(to), id); err != nil {
			return err
		}
	}
	return nil
}

func (c *copier) shards(ctx context.Context, v *Volume, to disk.Raw, vault ident.CID) error {
	for first := range 256 {
		shards, trash := disk.Raw(v.Dir).Folders(vault, byte(first))
		toShards, toTrash := to.Folders(vault, byte(first))
		if err := cmp.Or(c.folder(ctx, shards, toShards), c.folder(ctx, trash, toTrash)); err != nil {
			return err
		}
	}
	for k, copies := range v.loose {
		for _, f := range copies {
			// A shard may have several files, and disks that are mounted in turn other shards at one path.
			name := ident.SumRaw(fmt.Appendf(nil, "%s %s.%d", f.Path, k.segment.Hex(), f.Key.Index)).Hex()
			path := filepath.Join(string(to), orphanage, name)
			if f.Quarantined {
				path = filepath.Join(to.Quarantine(), filepath.Base(f.Path))
			}
			if k.vault != vault {
				break
			}
			if err := c.file(ctx, f.Path, path); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *copier) folder(ctx context.Context, from, to string) error {
	type listed struct {
		name  string
		inode uint64
	}
	var files []listed
	for e := range c.set.List(from) {
		info, _ := e.Info() // without it the name gives the order
		inode, _ := inodeOf(info)
		files = append(files, listed{e.Name(), inode})
	}
	slices.SortFunc(files, func(a, b listed) int { return cmp.Or(cmp.Compare(a.inode, b.inode), cmp.Compare(a.name, b.name)) })
	for _, f := range files {
		if err := c.file(ctx, filepath.Join(from, f.name), filepath.Join(to, f.name)); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// linked reports whether a path in the volume leads through a link. A disk could name any file of this
// machine with one, such as the recovery kit.
func (c *copier) linked(path string) bool {
	for ; len(path) > len(c.top); path = filepath.Dir(path) {
		if isLink(path) {
			c.set.trouble(path, errLinked)
			return true
		}
	}
	return false
}

// repeated reports whether a file has come up under too many names: each would be a copy of its own.
func (c *copier) repeated(path string) bool {
	info, _ := os.Lstat(path) // opening it reports the error
	inode, shared := inodeOf(info)
	if !shared {
		return false
	}
	c.names[inode]++
	return c.names[inode] > maxCopies
}

// hasGrown reports whether a running node has added to a file since it was copied, as it does to an open log.
func (c *copier) hasGrown(path string, copied int64) bool {
	if !c.live {
		return false
	}
	info, err := os.Lstat(path)
	return err == nil && info.Size() > copied
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// file fails only for the copy, never for the disk that is read.
func (c *copier) file(ctx context.Context, from, to string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	name := filepath.Base(to)
	if len(name) > maxName || filepath.Ext(name) == partSuffix || filepath.Ext(name) == holesSuffix {
		return nil // no node gives a file such a name
	}
	if c.repeated(from) {
		c.set.trouble(from, errManyNames)
		c.Damaged++
		return nil
	}
	info, err := os.Lstat(to)
	copied := err == nil && info.Size() > 0 && !c.hasGrown(from, info.Size())
	if copied && !exists(to+holesSuffix) {
		c.Skipped++
		return nil
	}
	if c.linked(from) {
		c.Damaged++
		return nil
	}
	f, size, err := c.set.OpenWhole(from, MaxFile)
	if err != nil {
		return c.unopened(to, err)
	}
	defer f.Close()
	if copied {
		c.Skipped++
		err = c.patch(ctx, f, size, to)
	} else {
		err = c.create(ctx, f, size, to)
	}
	if exists(to + holesSuffix) {
		c.Damaged++
	}
	return err
}

// unopened leaves an empty copy of a file that cannot be opened: its name may be the only sign of a snapshot.
func (c *copier) unopened(to string, cause error) error {
	if os.IsNotExist(cause) {
		return nil
	}
	if c.Damaged++; errors.Is(cause, errUnfit) || exists(to) {
		return nil
	}
	if err := linkguard.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	return linkguard.WriteFile(to, nil, 0o600)
}

func keepDate(f *Careful, to string) {
	if info, err := f.file.Stat(); err == nil {
		_ = linkguard.Touch(to, info.ModTime()) // without its date a shard only seems newer
	}
}

func (c *copier) create(ctx context.Context, f *Careful, size int64, to string) error {
	if err := linkguard.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	resumed := exists(to + partSuffix)
	if resumed { // after a power cut, it may have zeros for what was not flushed
		if err := mark(to + holesSuffix); err != nil {
			return err
		}
	}
	out, err := linkguard.OpenFile(to+partSuffix, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	if err := cmp.Or(c.fill(ctx, out, f, size, to+holesSuffix), out.Sync(), out.Close()); err != nil {
		return err
	}
	keepDate(f, out.Name())
	c.Files++
	if err := atomicfile.Rename(out.Name(), to); err != nil || !resumed {
		return err
	}
	return c.patch(ctx, f, size, to)
}

// fill goes on from where an interrupted copy ended. It creates the file holes before it writes one.
func (c *copier) fill(ctx context.Context, out *os.File, f *Careful, size int64, holes string) error {
	at, err := out.Seek(0, io.SeekEnd)
	for at < size && err == nil {
		p := c.buf[:min(int64(len(c.buf)), size-at)]
		if _, unread := f.ReadAt(p, at); unread != nil {
			if err := mark(holes); err != nil {
				return err
			}
		}
		err = extend(out, p, at)
		at, c.Bytes, err = at+int64(len(p)), c.Bytes+int64(len(p)), cmp.Or(err, ctx.Err())
	}
	return err
}

// extend writes at the end of a file, and leaves holes for blocks of zeros.
func extend(out *os.File, p []byte, end int64) error {
	zeros, from := make([]byte, blockSize), 0
	for at := 0; at < len(p); at += blockSize {
		if !bytes.HasPrefix(p[at:], zeros) {
			continue
		}
		if _, err := out.WriteAt(p[from:at], end+int64(from)); err != nil {
			return err
		}
		from = at + blockSize
	}
	if from == len(p) {
		return out.Truncate(end + int64(len(p)))
	}
	_, err := out.WriteAt(p[from:], end+int64(from))
	return err
}

// patch reads again the blocks that have zeros in a copy: the fault may have been a cable's, or a power cut.
func (c *copier) patch(ctx context.Context, f *Careful, size int64, to string) error {
	out, err := linkguard.OpenFile(to, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer keepDate(f, to)
	whole, zeros := true, make([]byte, blockSize)
	for at := int64(0); at < size && err == nil; at += blockSize {
		p := c.buf[:min(blockSize, size-at)]
		n, _ := out.ReadAt(p, at) // a copy that cannot be read is written again
		if err = ctx.Err(); err != nil || !mayLackData(p[:n]) {
			continue
		}
		if _, unread := f.ReadAt(p, at); unread != nil {
			whole = false
			continue
		}
		if n < len(p) || !bytes.Equal(p, zeros[:n]) {
			_, err = out.WriteAt(p, at)
		}
		c.Bytes += int64(len(p))
	}
	if err := cmp.Or(err, out.Sync(), out.Close()); err != nil || !whole {
		return err
	}
	return linkguard.Remove(to + holesSuffix)
}
