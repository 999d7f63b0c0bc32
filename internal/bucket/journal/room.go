package journal

// This file holds the rule by which full holders can still be emptied or rewound. Space returns only after deletions and
// commits, which are records too, and a record that a holder refuses holds up all later ones.

const (
	leastReserve = 4 << 20 // of each row
	mostRoom     = 1 << 50 // what a holder is taken to have until it has said
)

// Reserve is how many bytes, before coding, each kind of ordinary write leaves free.
type Reserve struct{ Content, Rows, Deletions int64 }

// Room says which changes the holders still have room for.
type Room int

// Each of these includes the ones after it.
const (
	RoomForRows Room = iota
	RoomForDeletions
	RoomForVital
)

// tight reports whether new content is refused. The lock is held.
//
// SPEC: A write is refused unless enough holders would still have room for the reserve.
func (w *Writer) tight() bool { return w.lacks(leastReserve, w.cfg.Reserve().Content) }

// room reports which changes are still accepted. The lock is held.
func (w *Writer) room() Room {
	switch r := w.cfg.Reserve(); {
	case !w.lacks(leastReserve/2, r.Rows):
		return RoomForRows
	case !w.lacks(leastReserve/4, r.Deletions):
		return RoomForDeletions
	}
	return RoomForVital
}

// Spare returns how many bytes of content the holders would take now.
func (w *Writer) Spare() int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	b, most := w.bench, int64(0)
	for row := range b.queues {
		if each := w.roomAt(b, row); b.Enough(w.haveRoom(b, each)) {
			most = max(most, each)
		}
	}
	return max((most-leastReserve)*int64(b.K)-w.cfg.Reserve().Content, 0)
}

// lacks reports whether too few holders have room for some bytes of each row, and for their part of a reserve.
// If too few answer, room is not the problem.
func (w *Writer) lacks(each, reserve int64) bool {
	b := w.bench
	needed := each + (reserve+w.batch.need())/int64(b.K)
	return !b.Enough(w.haveRoom(b, needed)) && b.Enough(func(row int) bool { return b.queues[row].answers() })
}

// haveRoom selects the seats that answer and have room for some bytes.
func (w *Writer) haveRoom(b *bench, bytes int64) func(row int) bool {
	return func(row int) bool { return w.roomAt(b, row) >= bytes && b.queues[row].answers() }
}

// roomAt returns the room that a seat will have left when it has all records so far.
func (w *Writer) roomAt(b *bench, row int) int64 {
	room := b.queues[row].limit - b.queues[row].taken
	for _, l := range w.logs {
		if l.bench == b && !l.out[row] {
			room -= l.cut - l.acked[row]
		}
	}
	return room
}
