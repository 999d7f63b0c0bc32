package download

import (
	"bytes"
	"sync"

	"holdfast/offsite/remote"
	"holdfast/store"
)

const (
	blockSize = store.GroupSize
	maxBlocks = 512 // 8 MiB
	// shortFile is the length up to which one request takes all of a file.
	shortFile = 3 * blockSize
)

// blocks keeps what was last read of the copy, unverified. Neighbouring files and folders share their blocks, and each
// block is requested once. It is safe for concurrent use.
type blocks struct {
	mu    sync.Mutex
	known map[blockName]*block
	order []blockName // the oldest first
}

type blockName struct {
	version remote.Version
	number  int64
}

type block struct {
	ready chan struct{} // closed when the rest is set
	data  []byte
	err   error
}

// blockFile is a file that is read in blocks.
type blockFile struct {
	version remote.Version
	length  int64
	get     func(off int64, dst []byte) error
}

// read returns n bytes of a file from an offset on. It makes at most one request.
func (b *blocks) read(f blockFile, off, n int64) ([]byte, error) {
	from, to := off/blockSize, (off+n-1)/blockSize
	if f.length <= shortFile {
		from, to = 0, (f.length-1)/blockSize
	}
	all, unread := b.claim(f.version, from, to)
	if len(unread) > 0 {
		first, last := unread[0], unread[len(unread)-1]
		content := make([]byte, min(f.length, (last+1)*blockSize)-first*blockSize)
		err := f.get(first*blockSize, content)
		for _, number := range unread {
			rest, k := content[(number-first)*blockSize:], all[number-from]
			k.data, k.err = bytes.Clone(rest[:min(len(rest), blockSize)]), err
			close(k.ready)
		}
	}
	joined := make([]byte, 0, len(all)*blockSize)
	for _, k := range all {
		if <-k.ready; k.err != nil {
			return nil, k.err
		}
		joined = append(joined, k.data...)
	}
	return joined[off-from*blockSize:][:n], nil
}

// claim returns some blocks of a version, and the numbers of those that the caller must read.
func (b *blocks) claim(v remote.Version, from, to int64) (all []*block, unread []int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.known == nil {
		b.known = map[blockName]*block{}
	}
	for number := from; number <= to; number++ {
		name := blockName{v, number}
		if b.known[name] == nil {
			b.known[name], b.order = &block{ready: make(chan struct{})}, append(b.order, name)
			unread = append(unread, number)
		}
		all = append(all, b.known[name])
	}
	for ; len(b.order) > maxBlocks; b.order = b.order[1:] {
		delete(b.known, b.order[0])
	}
	return all, unread
}
