package journal

// This file holds the rule by which full holders can still be emptied. Space returns only after deletions and
// commits, which are records too, and a record that a holder refuses holds up all later ones.

const (
	leastReserve = 4 << 20 // of each row
	mostRoom     = 1 << 50 // what a holder is taken to have until it has said
)

// tight reports whether new content is refused. If too few holders answer, room is not the problem. The lock is held.
//
// SPEC: Content is refused unless enough holders would still have room for the reserve.
func (w *Writer) tight() bool {
	b := w.bench
	needed := leastReserve + (w.cfg.Reserve()+w.batch.need())/int64(b.K)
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
