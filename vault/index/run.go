package index

import (
	"bytes"
	"encoding/binary"
	"strconv"

	"holdfast/internal/syncmap"
	budget "holdfast/internal/system/memory"
	"holdfast/seal"
)

// A run holds the places of many chunks in the order of their keys, in a table of its own
// that is written once, from one end to the other. So a commit of a million chunks costs what
// it is long, whatever the index holds already; small commits are kept in tableChunks until
// there are enough of them for a run.
//
// Its blocks are found by their numbers: rowsInBlock rows of key and spot each. Of the run as
// a whole two records are kept in memory, about two bytes for each row: the first key of each
// block, and a filter that says of most chunks that they are not there.
type run struct {
	number uint64 // the later it was written the higher
	rows   uint64
}

const (
	keySize     = 1 + len(seal.ChunkID{})
	rowSize     = keySize + spotSize
	rowsInBlock = 72 // with its tag and head one page of most systems

	tableRun  = "run/" // and the run's number
	keyFences = "fences"
	keyFilter = "filter"

	keyRuns      = "runs" // in tableState: all runs, the oldest first
	runEntrySize = 16
)

func (r run) table() string { return tableRun + strconv.FormatUint(r.number, 10) }

func blockKey(n int) string { return string(binary.BigEndian.AppendUint32(nil, uint32(n))) }

// getRuns lists the runs, the oldest first. What is in no listed run was broken off, or is
// in another one.
func getRuns(t tx) []run {
	p, _ := get(t, tableState, keyRuns)
	var all []run
	for ; len(p) >= runEntrySize; p = p[runEntrySize:] {
		all = append(all, run{binary.LittleEndian.Uint64(p), binary.LittleEndian.Uint64(p[8:])})
	}
	return all
}

func putRuns(t tx, all []run) error {
	var p []byte
	for _, r := range all {
		p = binary.LittleEndian.AppendUint64(p, r.number)
		p = binary.LittleEndian.AppendUint64(p, r.rows)
	}
	return put(t, tableState, keyRuns, p)
}

// runHead is what is kept in memory of a run.
type runHead struct {
	fences []byte // the first key of each block
	filter filter

	verified syncmap.Map // number -> block, of a run that is kept
	extents  []extent    // of the blocks of any other run
}

// shortRun is the most blocks, about 2 MiB, of a run whose blocks stay in memory once their tags are verified.
// A walk over all chunks looks into each block once for each of its rows.
const shortRun = 512

// keeps reports whether the blocks of a run stay in memory. On a roomy machine those of longer runs do too, up to 16 MiB in
// all. That is enough for the unchanged backup of a quarter of a million files.
func (x *Index) keeps(blocks int) bool {
	if blocks <= shortRun {
		return true
	}
	if x.longBlocks.Add(int64(blocks)) <= budget.Pick[int64](0, 0, mostLongBlocks) {
		return true
	}
	x.longBlocks.Add(-int64(blocks))
	return false
}

const mostLongBlocks = 4096

// block returns a run's i-th block, or nil if it is damaged. It is valid until the next call.
func (h *runHead) block(t tx, r run, i int) []byte {
	if h.extents != nil {
		table, key := r.table(), blockKey(i)
		p, _ := t.tags().open(table, key, t.getFixed(table, key, &h.extents[i]))
		return p
	}
	if p, ok := h.verified.Load(i); ok {
		return p.([]byte)
	}
	p, ok := get(t, r.table(), blockKey(i))
	if ok {
		h.verified.Store(i, bytes.Clone(p))
	}
	return p
}

func (h *runHead) blocks() int { return len(h.fences) / keySize }

func (h *runHead) fence(i int) []byte { return h.fences[i*keySize : (i+1)*keySize] }

// head returns what is kept of a run, which is read once. A run whose head is damaged is
// empty.
func (x *Index) head(t tx, r run) *runHead {
	if h, ok := x.heads.Load(r.number); ok {
		return h.(*runHead)
	}
	h := &runHead{}
	fences, ok := get(t, r.table(), keyFences)
	if bits, whole := get(t, r.table(), keyFilter); ok && whole && len(fences)%keySize == 0 && len(bits) > 0 {
		h.fences, h.filter = bytes.Clone(fences), bytes.Clone(bits)
	}
	if !x.keeps(h.blocks()) {
		h.extents = make([]extent, h.blocks())
	}
	x.heads.Store(r.number, h)
	return h
}
