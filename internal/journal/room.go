package journal

// This file holds the rule by which full holders can still be emptied or rewound. Space returns only after deletions and
// commits, which are records too, and a record that a holder refuses holds up all later ones.

const (
	leastReserve = 4 << 20 // of each row
	mostRoom     = 1 << 50 // what a holder is taken to have until it has said
)

// Reserve is how many bytes, before coding, ordinary writes leave free.
type Reserve struct{ Content, Rows int64 }

// tight reports whether new content is refused. The lock is held.
//
// SPEC: A write is refused unless enough holders would still have room for the reserve.
func (w *Writer) tight() bool { return w.lacks(leastReserve, w.cfg.Reserve().Content) }

// spent is tight for new rows. The lock is held.
func (w *Writer) spent() bool { return w.lacks(leastReserve/2, w.cfg.Reserve().Rows) }

// lacks reports whether too few holders have room for some bytes of each row, and for their part of a reserve.
// If too few answer, room is not the problem.
func (w *Writer) lacks(each, reserve int64) bool {
	b := w.bench
	needed := each + (reserve+w.batch.need())/int64(b.K)
	answers := func(row int) bool { return b.queues[row].answers() }
	return !b.Enough(func(row int) bool { return w.roomAt(b, row) >= needed && answers(row) }) && b.Enough(answers)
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
