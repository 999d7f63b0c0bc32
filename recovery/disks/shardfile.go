package disks

import (
	"bytes"
	"io"
	"sync"
	"sync/atomic"

	"holdfast/internal/ident"
	"holdfast/store"
)

// shardFile is one file of a row. Its header is never used: the segment's descriptor says where the
// payload is and what it must be.
type shardFile struct {
	Copy
	seg    *segment
	repair *repair // nil without parity

	wrong atomic.Bool // the payload as a whole is not the row

	once   sync.Once
	proofs []store.GroupProof // nil if the file cannot be opened
}

func (f *shardFile) root() ident.CID { return f.seg.Shards[f.Key.Index] }

// with calls use with the open file, and reports whether it succeeded. If not, the map notes the file.
func (f *shardFile) with(use func(*Careful) bool) bool {
	set := f.seg.shelf.set
	file, err := set.Open(f.Path)
	if err != nil {
		return f.withParity(use)
	}
	defer file.Close()
	hollow := file.hollow(f.seg.start + f.seg.RowSize())
	if hollow {
		set.trouble(f.Path, errSparse)
	}
	ok := !hollow && (use(file) || f.withParity(use))
	if !ok {
		set.cfg.Map.note(file.id, wrongBytes)
	}
	return ok
}

// readWhole fills dst with the payload, and reports whether it is the row. It needs no outboard.
func (f *shardFile) readWhole(dst []byte) bool {
	if f.wrong.Load() {
		return false
	}
	ok := f.with(func(file *Careful) bool {
		// A bad block ends it: the rest of this file is read only if other shards cannot replace it.
		return file.readRun(dst, f.seg.start) == len(dst) && ident.SumRaw(dst) == f.root()
	})
	f.wrong.Store(!ok)
	return ok
}

// outboard returns the outboard, with zeros for what is lost of it.
func (f *shardFile) outboard(file *Careful) []byte {
	size := f.seg.RowSize()
	p := make([]byte, store.OutboardSize(size))
	file.ReadAt(p, f.seg.start+size) // each node is verified when it is used
	store.PutOutboardSize(p, size)
	return p
}

func (f *shardFile) payload(file *Careful) io.ReaderAt {
	return io.NewSectionReader(file, f.seg.start, f.seg.RowSize())
}

// readRange fills dst with the bytes at off, and reports whether the outboard as it is verifies them.
func (f *shardFile) readRange(off int64, dst []byte) bool {
	return f.with(func(file *Careful) bool {
		p, err := store.NewPayload(f.payload(file), f.seg.RowSize(), f.outboard(file), f.root())
		groups := bytes.NewBuffer(make([]byte, 0, len(dst)+2*store.GroupSize))
		if err != nil || p.WriteGroups(groups, off, int64(len(dst))) != nil {
			return false
		}
		copy(dst, groups.Bytes()[off%store.GroupSize:])
		return true
	})
}

// reading is one group as one file has it.
type reading struct {
	data  []byte // nil if the file has none of it
	proof store.GroupProof
}

// readGroup returns a group, which may be damaged, and what the file proves about it.
func (f *shardFile) readGroup(group int64) (r reading) {
	read := func(file *Careful) bool {
		if off := f.seg.start + group*store.GroupSize; off < file.Size() { // else the outboard is cut off too
			f.once.Do(func() { f.proofs = store.ProveGroups(f.payload(file), f.seg.RowSize(), f.outboard(file), f.root()) })
			r.proof, r.data = f.proofs[group], make([]byte, f.seg.groupLength(group))
			file.ReadAt(r.data, off) // a part may still help
		}
		return true
	}
	if !f.withParity(read) {
		f.with(read)
	}
	return r
}

func (seg *segment) fileSize() int64 {
	return seg.start + seg.RowSize() + store.OutboardSize(seg.RowSize())
}

func (seg *segment) groupLength(group int64) int64 {
	return min(store.GroupSize, seg.RowSize()-group*store.GroupSize)
}
