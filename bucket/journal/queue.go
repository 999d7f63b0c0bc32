package journal

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/pace"
	"holdfast/store/logs"
)

const (
	joinedAppend = 1 << 20 // up to this size, queued records go in one append

	firstRetry = 50 * time.Millisecond
	lastRetry  = 2 * time.Second

	callTime = 10 * time.Second // for a call to a holder, besides its bytes
	slowRate = 32 << 10         // bytes a second that a holder is expected to move at least
)

// timeFor returns how long a call that moves so many bytes may take, unless it is still carried.
func timeFor(bytes int64) time.Duration {
	return callTime + time.Duration(bytes/slowRate)*time.Second
}

// bench is a seating in use.
type bench struct {
	Seating
	queues []*queue
	stops  []context.CancelFunc
}

// queue feeds one seat. The Writer's lock guards it.
type queue struct {
	row    int
	holder logs.Holder // nil for the zero Seat
	health Health
	wake   chan struct{}
	askNow chan struct{} // ends the pause between two pings

	speed
	pieces    []piece
	failing   error         // of the last append
	asking    *pace.Request // the last ping; nil before the first
	sending   *pace.Request // the last append; likewise
	heard     time.Time     // when the last answer came
	confirmed time.Time     // when the last call was sent that showed no fence
	fenced    bool
	abandoned bool // the holder has given the epoch up, so a successor need not fence it
	late      bool // a record has waited for it in vain, and it has not caught up since

	taken, limit int64 // the bytes that it has flushed, and up to how many it has room
	askAt        int64 // when taken reaches this, the holder is asked for its room early
	forFreeing   int64 // its room beyond limit, for writes that free space
	diskFails    bool  // the holder has said so with its room
}

// piece is one row of one record, with its header.
type piece struct {
	log    *openLog
	offset int64
	p      []byte
}

// openLog is a log that no commit has yet. The Writer's lock guards all but the Log, which is the sealer's until it has ended.
type openLog struct {
	*Log
	number       uint64
	bench        *bench
	since        time.Time
	cut, durable int64
	acked        []int64
	out          []bool // the row gets no more appends, and is put when the log is closed
}

func newOpenLog(number uint64, b *bench, now time.Time) *openLog {
	n := len(b.Seats)
	return &openLog{Log: NewLog(b.Code(), b.Seats), number: number, bench: b, since: now, acked: make([]int64, n), out: make([]bool, n)}
}

// Reseat chooses the seats of all logs that begin later. The present log ends, since its seats may be full.
func (w *Writer) Reseat(s Seating) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.failure != nil {
		return
	}
	b := &bench{Seating: s}
	for row, seat := range s.Seats {
		q := &queue{
			row: row, limit: mostRoom, askAt: mostRoom, speed: speed{never, never, never},
			wake: make(chan struct{}, 1), askNow: make(chan struct{}, 1),
		}
		if b.queues = append(b.queues, q); !seat.Node.IsZero() {
			q.holder = w.cfg.Holders(seat.Node)
			w.inherit(q, seat)
			b.stops = append(b.stops, w.spawn(func(ctx context.Context) { w.feed(ctx, b, q) }), w.spawn(func(ctx context.Context) { w.ping(ctx, b, q) }))
		}
	}
	w.bench, w.benches = b, append(w.benches, b)
	switch batch := w.batch; {
	case batch.Offset == 0:
	case batch.empty():
		w.begin(batch.Log+1, 0)
	default:
		batch.endsLog = true
	}
}

// inherit carries over what is known of a seat that stays. It would otherwise count as silent, and as without a limit,
// until its first answer. The lock is held.
func (w *Writer) inherit(q *queue, seat Seat) {
	if w.bench == nil {
		return
	}
	if row := slices.Index(w.bench.Seats, seat); row >= 0 {
		old := w.bench.queues[row]
		q.speed, q.heard, q.limit = old.speed, old.heard, w.roomAt(w.bench, row)
		q.forFreeing = old.forFreeing
	}
}

// AwaitSeats waits until each seat has answered once, but no longer than a Ping.
func (w *Writer) AwaitSeats(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, Ping)
	defer cancel()
	w.mu.Lock()
	defer w.mu.Unlock()
	_ = w.await(ctx, func() bool { // a seat that is late counts as silent
		return !slices.ContainsFunc(w.bench.queues, func(q *queue) bool { return q.holder != nil && q.heard.IsZero() })
	})
}

// send queues a record's rows. A holder that is two logs behind loses the older one, so memory is bounded.
func (w *Writer) send(b *Batch, rows [][]byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	l := b.log
	for row, q := range l.bench.queues {
		if q.holder == nil || l.out[row] {
			continue
		}
		if len(q.pieces) > 0 {
			if old := q.pieces[0].log; old.number+1 < l.number && old.durable == old.cut {
				q.drop(old)
			}
		}
		q.pieces = append(q.pieces, piece{l, int64(b.Offset), rows[row]})
		signal(q.wake)
	}
}

func (q *queue) drop(l *openLog) {
	l.out[q.row] = true
	q.pieces = slices.DeleteFunc(q.pieces, func(p piece) bool { return p.log == l })
}

// Ended returns the logs before a position that EndLog has returned, once the holders that answer have their
// rows or have made no progress for some seconds. A row that is late is put, which sends all of it again.
//
// SPEC: A commit waits for a holder's queue until no append has been carried for five seconds.
func (w *Writer) Ended(ctx context.Context, end Position) (ended []*Log) {
	w.mu.Lock()
	defer w.mu.Unlock()
	busy := func(q *queue) bool {
		return q.answers() && q.failing == nil && len(q.pieces) > 0 && q.pieces[0].log.number < end.Log
	}
	moved := time.Now()
	_ = w.await(ctx, func() bool { // the watch wakes it each second
		if w.anyQueue(func(q *queue) bool { return busy(q) && q.sending.IsCarried() }) {
			moved = time.Now()
		}
		return !w.anyQueue(busy) || time.Since(moved) >= callTime/2 || w.failure != nil
	})
	for _, l := range w.logs {
		if l.number < end.Log {
			ended = append(ended, l.Log)
		}
	}
	return ended
}

// anyQueue reports whether something is true of a queue of any seating. The lock is held.
func (w *Writer) anyQueue(is func(*queue) bool) bool {
	return slices.ContainsFunc(w.benches, func(b *bench) bool { return slices.ContainsFunc(b.queues, is) })
}

// Forget lets go of the logs before a position, which a commit has made segments, and of seats that are no longer used.
func (w *Writer) Forget(end Position) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.logs) > 0 && w.logs[0].number < end.Log {
		for _, q := range w.logs[0].bench.queues {
			q.drop(w.logs[0])
		}
		w.logs = slices.Delete(w.logs, 0, 1)
	}
	for w.benches[0] != w.bench && (len(w.logs) == 0 || w.logs[0].bench != w.benches[0]) {
		for _, stop := range w.benches[0].stops {
			stop()
		}
		w.benches = slices.Delete(w.benches, 0, 1)
	}
}

// Seatings returns where the logs from a position on are or will be written, the present seating last.
func (w *Writer) Seatings(from Position) (all []Seating) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, b := range w.benches {
		if b == w.bench || slices.ContainsFunc(w.logs, func(l *openLog) bool { return l.bench == b && l.number >= from.Log }) {
			all = append(all, b.Seating)
		}
	}
	return all
}

// Rows implements Source, with the bytes that each holder has flushed.
func (w *Writer) Rows(log uint64) []Row {
	_, rows := w.Locate(log)
	return rows
}
