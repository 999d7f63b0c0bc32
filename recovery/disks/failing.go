package disks

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"holdfast/internal/syncmap"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
)

// This file spares a volume after its first read error: it is read block by block, so that an error names
// its block, and what was read is kept, because mending comes back to the same blocks.

// maxSpooled is how many blocks are kept: 256 MiB, eight segments.
const maxSpooled = 1 << 16

type blockID struct {
	file   fileID
	number int64
}

// spared is the volumes that have had a read error, and the blocks that were last read from them.
type spared struct {
	some    atomic.Bool
	volumes syncmap.Map // by folder

	mu    sync.Mutex // held during a read, so that two readers do not try the same block
	dir   string     // for the spool; empty if none is to be made
	spool *os.File
	slots map[blockID]int
	ring  []blockID
	next  int
}

// SpoolIn names a folder for the blocks of failing volumes. It is called before the set is shared.
func (s *Set) SpoolIn(dir string) { s.spared.dir = dir }

// Close removes the blocks that were kept.
func (s *Set) Close() {
	s.spared.mu.Lock()
	defer s.spared.mu.Unlock()
	if f := s.spared.spool; f != nil {
		f.Close()
		linkguard.Remove(f.Name())
	}
}

// volumeOf returns the folder of the innermost volume that has a path, or else the given folder that has it.
func (s *Set) volumeOf(path string) (dir string) {
	consider := func(d string) {
		const sep = string(filepath.Separator)
		if len(d) > len(dir) && strings.HasPrefix(path+sep, strings.TrimSuffix(d, sep)+sep) {
			dir = d
		}
	}
	for _, d := range s.given {
		consider(d)
	}
	for _, v := range s.Volumes {
		consider(v.Dir)
	}
	return dir
}

func (s *Set) noteFailing(path string) {
	dir := s.volumeOf(path)
	s.spared.some.Store(true)
	if _, told := s.spared.volumes.LoadOrStore(dir, true); !told && s.cfg.Failing != nil {
		s.cfg.Failing(dir)
	}
}

func (s *Set) isFailing(path string) (failing bool) {
	if s.spared.some.Load() {
		_, failing = s.spared.volumes.Load(s.volumeOf(path))
	}
	return failing
}

// readBlocks is readRun on a failing volume.
func (c *Careful) readBlocks(p []byte, off int64) (n int) {
	buf := make([]byte, blockSize)
	for at := off; n < len(p) && at < c.Size(); at = off + int64(n) {
		block := buf[:min(blockSize, c.Size()-at+at%blockSize)]
		if !c.readBlock(block, at/blockSize) {
			break
		}
		n += copy(p[n:], block[at%blockSize:])
	}
	return n
}

func (c *Careful) readBlock(p []byte, number int64) bool {
	s, id := &c.set.spared, blockID{c.id, number}
	s.mu.Lock()
	defer s.mu.Unlock()
	if slot, ok := s.slots[id]; ok {
		if _, err := s.spool.ReadAt(p, int64(slot)*blockSize); err == nil {
			return true
		}
	}
	if c.set.cfg.Map.before(c.id, number*blockSize, 1) == 0 {
		return false
	}
	n, err := c.file.ReadAt(p, number*blockSize)
	c.set.read.Add(int64(n))
	if n == len(p) {
		s.keep(id, p)
	} else if !errors.Is(err, io.EOF) {
		c.noteBad(number, err)
	}
	return n == len(p)
}

func (c *Careful) noteBad(block int64, err error) {
	c.set.cfg.Map.note(c.id, block)
	c.set.trouble(c.id.Path, err)
}

// keepRun keeps the whole blocks of what a failed read has returned.
func (c *Careful) keepRun(p []byte, off int64) {
	s := &c.set.spared
	s.mu.Lock()
	defer s.mu.Unlock()
	for at := (blockSize - off%blockSize) % blockSize; at+blockSize <= int64(len(p)); at += blockSize {
		s.keep(blockID{c.id, (off + at) / blockSize}, p[at:][:blockSize])
	}
}

// keep replaces the oldest block. One that cannot be kept is read from its disk again. The caller holds s.mu.
func (s *spared) keep(id blockID, p []byte) {
	if s.dir != "" {
		if f, err := linkguard.CreateTemp(s.dir, "blocks-"); err == nil {
			linkguard.Remove(f.Name()) // where the system allows it, so that a crash leaves nothing
			s.spool, s.slots, s.ring = f, map[blockID]int{}, make([]blockID, maxSpooled)
		}
		s.dir = ""
	}
	if s.spool == nil {
		return
	}
	grows := s.ring[s.next] == blockID{}
	if grows && diskspace.Allow(filepath.Dir(s.spool.Name()), blockSize) != nil {
		if s.next == 0 {
			return
		}
		s.next = 0 // the file keeps its length
	}
	delete(s.slots, s.ring[s.next])
	if _, err := s.spool.WriteAt(p, int64(s.next)*blockSize); err == nil {
		s.slots[id], s.ring[s.next] = s.next, id
		s.next = (s.next + 1) % maxSpooled
	}
}
