package disks

import (
	"bytes"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"holdfast/erasure/parity"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/store"
	"holdfast/store/disk"
)

// This file reads the shard files of an off-site copy through their parity, which is only opened after a read has failed.

// repair is the parity of one shard file.
type repair struct {
	path   string
	once   sync.Once
	blocks map[int64][]byte // that it has rebuilt, by number
}

// addParity gives the files of the data rows their parity. A row whose file is lost gets one, since parity may have all of it.
func (seg *segment) addParity(cid ident.CID) {
	sh := seg.shelf
	for _, v := range sh.set.Volumes {
		for row := range int(seg.K) {
			path := filepath.Join(v.Dir, filepath.FromSlash(parity.Name(sh.vault, cid, row)))
			if _, err := os.Lstat(path); err != nil {
				continue
			}
			key := store.Key{Vault: sh.vault, Segment: cid, Index: row}
			own := Copy{Key: key, Path: disk.Raw(v.Dir).Shard(key)}
			i := slices.IndexFunc(seg.rows[row], func(f *shardFile) bool { return f.Copy == own })
			if i < 0 {
				i, seg.rows[row] = len(seg.rows[row]), append(seg.rows[row], &shardFile{Copy: own, seg: seg})
			}
			seg.rows[row][i].repair = &repair{path: path}
		}
	}
}

// descriptorByParity returns the descriptor from the mended header of a segment's first row; nil if that fails.
func (sh *Shelf) descriptorByParity(cid ident.CID) []byte {
	for _, v := range sh.set.Volumes {
		content, _ := sh.set.ReadFile(filepath.Join(v.Dir, filepath.FromSlash(parity.Name(sh.vault, cid, 0))), parity.MaxLength) // Parse refuses nil
		p, err := parity.Parse(content)
		if err != nil {
			continue
		}
		head := make([]byte, min(p.Size, disk.MaxHeader))
		sh.set.orEmpty(disk.Raw(v.Dir).Shard(store.Key{Vault: sh.vault, Segment: cid}), func(damaged io.ReaderAt) {
			_, _ = patched{damaged, p.Rebuild(damaged)}.ReadAt(head, 0) // it never fails
		})
		if encoded, err := disk.HeaderDescriptor(head); err == nil && ident.SumDagCBOR(encoded) == cid {
			return encoded
		}
	}
	return nil
}

// orEmpty calls use with a file, or with an empty one if that cannot be opened.
func (s *Set) orEmpty(path string, use func(io.ReaderAt)) {
	file, err := s.Open(path)
	if err != nil {
		use(bytes.NewReader(nil))
		return
	}
	defer file.Close()
	use(file)
}

// withParity is with for the file as its parity mends it. It reports false if that has rebuilt nothing.
func (f *shardFile) withParity(use func(*Careful) bool) (ok bool) {
	if f.repair == nil {
		return false
	}
	set, r := f.seg.shelf.set, f.repair
	set.orEmpty(f.Path, func(damaged io.ReaderAt) {
		r.once.Do(func() { f.rebuild(damaged) })
		ok = len(r.blocks) > 0 && use(&Careful{set, patched{damaged, r.blocks}, fileID{Path: r.path, Size: f.seg.fileSize()}})
	})
	return ok
}

func (f *shardFile) rebuild(damaged io.ReaderAt) {
	set, size := f.seg.shelf.set, f.seg.fileSize()
	content, _ := set.ReadFile(f.repair.path, parity.Limit(size)) // Parse refuses nil
	if p, err := parity.Parse(content); err == nil && p.Size == size {
		f.repair.blocks = p.Rebuild(damaged)
	}
	if len(f.repair.blocks) > 0 {
		set.name(f.Path, "%s is damaged; its parity has rebuilt %s", f.Path, prose.Plural(len(f.repair.blocks), "block"))
	}
}

// patched is a file with some blocks replaced, and with zeros for the others that cannot be read.
type patched struct {
	file   io.ReaderAt
	blocks map[int64][]byte
}

func (f patched) ReadAt(p []byte, off int64) (int, error) {
	clear(p)
	_, _ = f.file.ReadAt(p, off) // the caller verifies the content
	for number := off / parity.BlockSize; number*parity.BlockSize < off+int64(len(p)); number++ {
		if block, at := f.blocks[number], number*parity.BlockSize-off; block != nil {
			copy(p[max(at, 0):], block[min(max(-at, 0), int64(len(block))):])
		}
	}
	return len(p), nil
}

func (patched) Close() error { return nil }

func (patched) Stat() (fs.FileInfo, error) { return nil, fs.ErrInvalid }
