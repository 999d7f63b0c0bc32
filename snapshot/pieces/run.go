package pieces

import (
	"encoding/binary"
	"maps"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/seal"
)

// Mode says what a run does with the databases that it finds.
type Mode int

// The modes.
const (
	// Watch splits nothing. Its note lets a later backup split at once.
	Watch Mode = iota
	// Split follows the note.
	Split
	// Keep splits whatever it is given, since that is in pieces already where it is copied from.
	Keep
)

// Run follows a note through one backup, and counts for the next note. It is safe for concurrent use.
type Run struct {
	mode  Mode
	note  Note
	avoid map[ident.CID]bool

	mu     sync.Mutex
	read   totals
	stored int64 // of the chunks that were read, and that earlier backups have stored
	pieces int
	uses   map[ident.CID]use
	seen   map[uint64]bool // by the beginning of its ID, whether a chunk that is counted was read
}

// Chunk is a chunk or a piece of a database, as a backup has found it.
type Chunk struct {
	ID      seal.ChunkID
	Plain   int
	IsPiece bool
	Earlier Place // the zero value if it is new
}

// Place is where an earlier backup has stored a chunk.
type Place struct {
	Segment     ident.CID
	SegmentSize int64
	Stored      int64
}

// directoryRow is what a chunk takes in its segment besides its bytes.
const directoryRow = 48

// Begin starts a run under the source's last note.
func Begin(mode Mode, note Note) *Run {
	if mode == Keep {
		note.Size, note.Busy, note.Pause = max(note.Size, leastSize), 0, 0
	}
	r := &Run{mode: mode, note: note, avoid: map[ident.CID]bool{}, uses: map[ident.CID]use{}, seen: map[uint64]bool{}}
	for _, segment := range note.Avoid {
		r.avoid[segment] = true
	}
	return r
}

// Size returns the size of pieces for the next chunk that is not stored, or 0 if it stays whole.
func (r *Run) Size() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.mode == Watch || r.note.Pause > 0 || r.pieces >= mostPieces {
		return 0
	}
	return r.note.Size
}

// Avoids reports whether the pieces in a segment are stored again.
func (r *Run) Avoids(segment ident.CID) bool { return r.avoid[segment] }

// Count is told of all bytes of each database.
func (r *Run) Count(c Chunk) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.read.all += int64(c.Plain)
	if c.IsPiece {
		r.pieces++
	}
	switch {
	case c.Earlier.Segment.Defined():
		r.countEarlier(c, true)
	case c.IsPiece && r.mode != Keep:
		r.read.fresh += int64(c.Plain)
	}
}

// CountUnchanged is told of the chunks of a file that has pieces and is not read. It shares segments with the others.
//
// SPEC: The pieces of a database that has not changed count as used, although it is not read.
// SPEC: Its size, and its share of the unused bytes, are left out.
func (r *Run) CountUnchanged(c Chunk) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if c.Earlier.Segment.Defined() {
		r.countEarlier(c, false)
	}
}

// countEarlier counts a chunk once, however often the databases have it.
func (r *Run) countEarlier(c Chunk, isRead bool) {
	key, at := binary.LittleEndian.Uint64(c.ID[:]), c.Earlier
	wasRead, isCounted := r.seen[key]
	r.seen[key] = wasRead || isRead
	u := r.uses[at.Segment]
	u.segment, u.size = at.Segment, at.SegmentSize
	if !isCounted {
		u.used += at.Stored + directoryRow
	}
	if isRead && !wasRead {
		u.read += at.Stored + directoryRow
		r.stored += at.Stored
	}
	if c.IsPiece && !r.avoid[at.Segment] {
		r.uses[at.Segment] = u
	}
}

// First returns the note that the run would leave if it had begun without one.
func (r *Run) First() Note {
	r.mu.Lock()
	defer r.mu.Unlock()
	return Note{Size: sizeFor(r.read.all)}
}

// Next returns the note for the next backup. If the run has read no database, the last note stays in force.
func (r *Run) Next() (next Note, hasRead bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.read.all == 0 {
		return r.note, false
	}
	next = r.note.after(r.read)
	uses := slices.DeleteFunc(slices.Collect(maps.Values(r.uses)), func(u use) bool { return u.read == 0 }) // naming those would free nothing
	next.Avoid = avoided(emptiest(uses, r.stored, r.pieces), r.note.Avoid)
	return next, true
}
