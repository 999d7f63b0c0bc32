package journal

import "holdfast/store/logs"

// This file holds the rule by which full holders can still be emptied or rewound. Space returns only after deletions and
// commits, which are records too, and a record that a holder refuses holds up all later ones.

const (
	mostRoom = 1 << 50 // what a holder is taken to have until it has said

	leastLogSize = 4 << 20

	trustedShare = 64 // the part of a reported room that is used without a new question
	leastTrusted = 256 << 10
)

// Room is a kind of write. Each leaves the room that the later ones need.
type Room int

// The kinds, in the order in which they are refused.
const (
	RoomForContent Room = iota
	RoomForRows
	RoomForCompaction
	RoomForExpiry
	RoomForDeletions
	RoomForVital // is never refused here
)

// least returns how many bytes a kind of write leaves at each holder, besides that holder's part of the Reserve.
func (r Room) least() int64 {
	return [RoomForVital]int64{4 << 20, 2 << 20, 3 << 19, 5 << 18, 1 << 20}[r]
}

// frees reports whether a kind of write may use the room that holders have only for freeing space.
func (r Room) frees() bool { return r >= RoomForCompaction }

// Reserve is how many bytes, before coding, each kind of write leaves free.
type Reserve [RoomForVital]int64

// Extent measures some logs, in bytes before coding.
type Extent struct{ All, Largest int64 }

// With adds a log.
func (e Extent) With(size int64) Extent { return Extent{e.All + size, max(e.Largest, size)} }

// extent measures the open logs and the committed ones. The lock is held.
func (w *Writer) extent() Extent {
	e := w.cfg.Committed()
	for _, l := range w.logs {
		e = e.With(l.cut * int64(l.Code.K))
	}
	return e
}

// tight reports whether new content is refused. The lock is held.
func (w *Writer) tight() bool { return w.lacks(RoomForContent) }

// room returns the first kind of change that is still accepted. The lock is held.
func (w *Writer) room() Room {
	r := RoomForRows
	for r < RoomForVital && w.lacks(r) {
		r++
	}
	return r
}

// lacks reports whether too few holders have room for a kind of write. If too few answer or have working disks,
// room is not the problem. The lock is held.
//
// SPEC: A write is refused unless enough holders would still have room for the reserve.
func (w *Writer) lacks(r Room) bool {
	b := w.bench
	return r != RoomForVital && !b.Enough(w.haveRoom(b, r, w.left(r)+w.batch.need()/int64(b.K))) && b.works()
}

// left returns the room that a kind of write leaves at each holder. The lock is held.
func (w *Writer) left(r Room) int64 {
	return r.least() + w.cfg.Reserve(w.extent())[r]/int64(w.bench.K)
}

func (b *bench) answers() bool {
	return b.Enough(func(row int) bool { return b.queues[row].answers() })
}

// works reports whether enough holders answer, and have disks that take writes.
func (b *bench) works() bool {
	return b.Enough(func(row int) bool { return b.queues[row].answers() && !b.queues[row].diskFails })
}

// Spare returns how many bytes of a kind of write, other than a vital one, the holders would take now.
func (w *Writer) Spare(r Room) int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return max(w.commonRoom(r)-w.left(r), 0) * int64(w.bench.K)
}

// commonRoom returns the most room that enough holders have for a kind of write. The lock is held.
func (w *Writer) commonRoom(r Room) (most int64) {
	b := w.bench
	for row := range b.queues {
		if each := w.roomFor(r, b, row); b.Enough(w.haveRoom(b, r, each)) {
			most = max(most, each)
		}
	}
	return most
}

// Needs returns how many more bytes each holder must offer before compaction has room for the largest log. It is cheap,
// and up to a Ping old.
func (w *Writer) Needs() int64 { return w.needs.Load() }

// reviewNeeds counts twice what is missing, since a holder keeps as much as an open log free for closing it. The lock is held.
func (w *Writer) reviewNeeds() {
	if b := w.bench; b.works() {
		w.needs.Store(2 * max(w.left(RoomForCompaction)+w.extent().Largest/int64(b.K)-w.commonRoom(RoomForCompaction), 0))
	}
}

// logLimit returns the size at which a log ends. Compaction needs room for a whole log, so a small quota has small logs.
// The lock is held.
//
// SPEC: A log ends when k times its row length reaches 32 MiB, or an eighth of the holders' room but at least 4 MiB, and at each commit.
func (w *Writer) logLimit() int64 {
	if !w.bench.answers() {
		return logSize
	}
	return min(logSize, max(leastLogSize, w.commonRoom(RoomForContent)*int64(w.bench.K)/8))
}

// haveRoom selects the seats that answer and have room for some bytes of a kind of write.
func (w *Writer) haveRoom(b *bench, r Room, bytes int64) func(row int) bool {
	return func(row int) bool { return w.roomFor(r, b, row) >= bytes && b.queues[row].answers() }
}

// roomFor is roomAt for one kind of write.
func (w *Writer) roomFor(r Room, b *bench, row int) int64 {
	if r.frees() {
		return w.roomAt(b, row) + b.queues[row].forFreeing
	}
	return w.roomAt(b, row)
}

// onlyFrees reports whether appends to a holder say that they free space. The lock is held.
//
// SPEC: While content is refused, the writer's appends say that they free space.
func (w *Writer) onlyFrees(q *queue) bool { return q.forFreeing > 0 && w.tight() }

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

// noteRoom takes in the room that a holder had when it had taken so many bytes. The lock is held.
func (q *queue) noteRoom(taken int64, l logs.Listing) {
	room := min(max(l.Room, 0), mostRoom)
	q.diskFails = l.Failing
	q.forFreeing = min(max(l.ForFreeing, 0), mostRoom)
	q.limit, q.askAt = taken+room, taken+max(room/trustedShare, leastTrusted)
	q.askIfRoomIsStale()
}

// askIfRoomIsStale keeps fast uploads out of the reserve while a backup fills the same disk. The lock is held.
//
// SPEC: It asks sooner once it has used a 64th of that room, and at least 256 KiB.
func (q *queue) askIfRoomIsStale() {
	if q.taken >= q.askAt {
		q.askAt = q.taken + mostRoom
		signal(q.askNow)
	}
}
