package tablestore

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"path/filepath"

	"holdfast/bucket/table"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/ringfile"
)

// This file holds what the disk cache stores: the heads, pieces and excerpts of sealed sections, as the holders have them.
//
// SPEC: The disk cache is trusted no more than a holder.
// An entry's key is only its place. After a cut or a takeover at a named time, that place may hold another record. The old
// entry then fails like a damaged one, and is replaced.

var errNotCached = errors.New("the piece is not in the disk cache")

// openDiskCache opens the cache, or removes it if it is turned off. The Store works without one that fails.
func (s *Store) openDiskCache() {
	path := filepath.Join(s.cfg.Dir, "sealed.cache")
	var err error
	if s.cfg.CacheSize >= ringfile.MinSize {
		s.disk, err = ringfile.Open(path, s.cfg.CacheSize)
	} else if s.cfg.CacheSize < 0 {
		err = linkguard.Remove(path)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.log.Warn("the disk cache cannot be used, so reads go to the nodes", "error", err)
	}
}

// cacheFiles returns those that are open.
func (c *content) cacheFiles() (files []*ringfile.Cache) {
	if c.disk != nil {
		files = append(files, c.disk)
	}
	if c.keyFile != nil {
		files = append(files, c.keyFile.ring)
	}
	return files
}

// cachedSection is the section of a chunk's record. Each read is its head, one whole piece or one excerpt.
type cachedSection struct {
	disk  *ringfile.Cache
	chunk table.Chunk
	src   io.ReaderAt // unless nil, it is read in place of the cache, which keeps what it gives
}

func (c *content) onDisk(_ context.Context, chunk table.Chunk) (io.ReaderAt, error) {
	return cachedSection{disk: c.disk, chunk: chunk}, nil
}

func (s cachedSection) key(offset int64) (key []byte) {
	for _, n := range []uint64{s.chunk.Log, uint64(s.chunk.Record), uint64(s.chunk.Sealed), uint64(offset)} {
		key = binary.LittleEndian.AppendUint64(key, n)
	}
	return key
}

func (s cachedSection) ReadAt(p []byte, offset int64) (int, error) {
	if s.src == nil {
		if !s.disk.Get(s.key(offset), p) {
			return 0, errNotCached
		}
		return len(p), nil
	}
	n, err := s.src.ReadAt(p, offset)
	if n == len(p) {
		s.disk.Put(s.key(offset), p)
	}
	return n, err
}
