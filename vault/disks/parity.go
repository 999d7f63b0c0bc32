package disks

import (
	"bytes"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"holdfast/internal/format/parity"
	"holdfast/internal/ident"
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

// withParity is with for the file as its parity mends it. It reports false if that has rebuilt nothing.
func (f *shardFile) withParity(use func(*Careful) bool) bool {
	if f.repair == nil {
		return false
	}
	set, size := f.seg.shelf.set, f.seg.fileSize()
	var damaged io.ReaderAt = bytes.NewReader(nil)
	if file, err := set.Open(f.Path); err == nil {
		defer file.Close()
		damaged = file
	}
	f.repair.once.Do(func() {
		content, _ := set.ReadFile(f.repair.path, parity.Limit(size)) // Parse refuses nil
		if p, err := parity.Parse(content); err == nil && p.Size == size {
			f.repair.blocks = p.Rebuild(damaged)
		}
		if len(f.repair.blocks) > 0 {
			set.name(f.Path, "%s is damaged; %d of its blocks were rebuilt from its parity", f.Path, len(f.repair.blocks))
		}
	})
	return len(f.repair.blocks) > 0 && use(&Careful{set, patched{damaged, f.repair.blocks}, fileID{Path: f.repair.path, Size: size}})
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
