package disks

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"holdfast/internal/ident"
	"holdfast/store/disk"
)

// Copied counts the work of CopyTo.
type Copied struct {
	Files, Bytes int64
	Skipped      int64 // were copied by an earlier call
	Damaged      int64 // have zeros for bad blocks, or cannot be opened
}

// maxCopied is the size above which a file is no shard and no ledger file.
const maxCopied = 2 << 30

type copier struct {
	set *Set
	buf []byte
	Copied
}

// CopyTo copies some vaults' files from each volume into a folder of its own below dir, for disks that may
// not survive a second reading. Each file is read once, from start to end; the files of a folder are
// read in the order of their inodes, which is about their order on the disk. Bad blocks become zeros. A copy gets
// its name when it is complete, so the same call continues without reading a finished file again.
// The node's keys are not copied.
func (s *Set) CopyTo(ctx context.Context, dir string, vaults []ident.CID) (Copied, error) {
	c := copier{set: s, buf: make([]byte, 1<<20)}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return c.Copied, fmt.Errorf("copy the disks: %w", err)
	}
	for _, v := range s.Volumes {
		if within(v.Dir, dir) {
			continue
		}
		if err := c.volume(ctx, v, filepath.Join(dir, c.nameOf(v)), vaults); err != nil {
			return c.Copied, fmt.Errorf("copy %s: %w", v.Dir, err)
		}
	}
	return c.Copied, nil
}

// nameOf tells apart disks that are mounted at one path in turn, and copies of one disk at two paths.
func (c *copier) nameOf(v *Volume) string {
	marker, _ := c.set.ReadFile(filepath.Join(v.Dir, disk.MarkerName), maxMarker) // the path alone must do then
	return ident.SumRaw(append(marker, v.Dir...)).Hex()[:16]
}

func (c *copier) volume(ctx context.Context, v *Volume, to string, vaults []ident.CID) error {
	copyOf := &Volume{Dir: to}
	files := [][2]string{{filepath.Join(v.Dir, disk.MarkerName), filepath.Join(to, disk.MarkerName)}, {v.Votes(), copyOf.Votes()}}
	for _, id := range vaults {
		if _, err := os.Stat(filepath.Join(v.Ledger(id), "charter")); err != nil {
			files = append(files, [2]string{v.Book(), copyOf.Book()})
		}
		for _, folder := range []string{"charter", "entry", "release", "request", "placement"} {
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
			path := to.Shard(f.Key)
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
	type named struct {
		name  string
		inode uint64
	}
	var files []named
	for e := range c.set.List(from) {
		files = append(files, named{e.Name(), inodeOf(e)})
	}
	slices.SortFunc(files, func(a, b named) int { return cmp.Or(cmp.Compare(a.inode, b.inode), cmp.Compare(a.name, b.name)) })
	for _, f := range files {
		if err := c.file(ctx, filepath.Join(from, f.name), filepath.Join(to, f.name)); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// file fails only for the copy, never for the disk that is read.
func (c *copier) file(ctx context.Context, from, to string) error {
	if _, err := os.Lstat(to); err == nil {
		c.Skipped++
		return nil
	}
	f, err := c.set.Open(from)
	if err != nil {
		if !os.IsNotExist(err) {
			c.Damaged++
		}
		return nil
	}
	defer f.Close()
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	out, err := os.OpenFile(to+".part", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	if err := cmp.Or(c.fill(ctx, out, f), out.Sync(), out.Close()); err != nil {
		return err
	}
	c.Files++
	return os.Rename(out.Name(), to)
}

// fill goes on from where an interrupted copy ended.
func (c *copier) fill(ctx context.Context, out *os.File, f *Careful) error {
	at, err := out.Seek(0, io.SeekEnd)
	damaged := false
	for size := min(f.Size(), maxCopied); at < size && err == nil; {
		p := c.buf[:min(int64(len(c.buf)), size-at)]
		_, unread := f.ReadAt(p, at)
		_, err = out.Write(p)
		at, c.Bytes, damaged, err = at+int64(len(p)), c.Bytes+int64(len(p)), damaged || unread != nil, cmp.Or(err, ctx.Err())
	}
	if damaged {
		c.Damaged++
	}
	return err
}
