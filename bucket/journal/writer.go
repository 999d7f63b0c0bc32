package journal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/store/logs"
)

const (
	// logSize is where a log ends at the latest: k times the length of its rows.
	logSize = 32 << 20

	// fullInFlight is how many records may be on their way before a large batch has to wait.
	fullInFlight = 4
)

// Refusals of a Writer, besides logs.ErrFull. What was added before may still become durable.
var (
	// ErrStalled says that too few holders answer.
	ErrStalled = errors.New("too few holders take the records")
	// ErrClosed says that the Writer has ended.
	ErrClosed = errors.New("the journal is closed")
)

// Holders returns a node's logs.
type Holders func(node ident.PublicKey) logs.Holder

// Config says how a Writer writes one epoch.
type Config struct {
	Vault   ident.CID
	Key     ident.PrivateKey
	Epoch   uint64
	Start   Position // the start of a log
	Seating Seating
	Holders Holders
	Keys    seal.Keys
	// Recipient is asked for each record.
	Recipient func() seal.Recipient
	// Sealed, unless it is nil, is told of each record before it is sent. It is quick.
	Sealed func(Sealing)
	// Committed measures the committed logs that the table needs. It is quick.
	Committed func() Extent
	// Reserve returns the room to keep, given these logs and the open ones. It is quick.
	Reserve func(Extent) Reserve
	// Cut is told that the batch takes nothing more. The function that it returns is called when the record is
	// durable, in the order of the records and before any caller learns of it. Both run alone, as a fill does.
	Cut func(sealed uint32) (durable func(end Position))
	// Disk, unless it is nil, names the disk of a seat, or returns "" if that does not matter. It is quick.
	Disk func(Seat) string
	// GivesWay says that a standby may take over while too few holders answer this writer.
	GivesWay bool
	// Now dates the start of each log; time.Now if nil.
	Now func() time.Time
}

// Writer appends records. It is safe for concurrent use.
type Writer struct {
	cfg     Config
	stop    context.CancelFunc
	spawn   func(func(context.Context)) context.CancelFunc
	running sync.WaitGroup
	wake    chan struct{}             // tells the sealer to look at the batch
	alarm   *time.Timer               // does so when the batch will be due
	lease   atomic.Pointer[time.Time] // until when no successor can have written
	refusal atomic.Pointer[error]     // changed under mu
	needs   atomic.Int64              // changed under mu

	mu       sync.Mutex
	changed  chan struct{} // closed and replaced when a wait may have ended
	halted   chan struct{} // closed while there is a refusal
	failure  error         // why it has ended
	alone    bool          // one call has the journal to itself
	batch    *Batch
	last     *Batch // the newest that was cut
	lastCut  time.Time
	flight   []*Batch // cut, and not durable
	progress time.Time
	records  uint64 // durable ones
	bench    *bench // of the next log
	benches  []*bench
	logs     []*openLog
}

// NewWriter begins an epoch. The Writer must be closed.
func NewWriter(cfg Config) *Writer {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	ctx, stop := context.WithCancel(context.Background())
	w := &Writer{cfg: cfg, stop: stop, wake: make(chan struct{}, 1), changed: make(chan struct{}), halted: make(chan struct{})}
	w.spawn = func(f func(context.Context)) context.CancelFunc {
		ctx, cancel := context.WithCancel(ctx)
		w.running.Go(func() { f(ctx) })
		return cancel
	}
	w.alarm = time.NewTimer(never)
	w.lease.Store(new(time.Now()))
	w.refusal.Store(new(error))
	w.last = &Batch{end: cfg.Start, done: make(chan struct{})}
	close(w.last.done)
	w.begin(cfg.Start.Log, 0)
	w.Reseat(cfg.Seating)
	w.spawn(w.sealBatches)
	w.spawn(w.watch)
	return w
}

// Close ends the epoch here. No function of the caller is called after it has returned.
func (w *Writer) Close() {
	w.fail(ErrClosed)
	w.stop()
	w.running.Wait()
}

func (w *Writer) fail(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.failure == nil {
		w.failure = err
	}
	w.review()
}

func (w *Writer) begin(log uint64, offset uint32) {
	w.batch = &Batch{Log: log, Offset: offset, done: make(chan struct{})}
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func (w *Writer) broadcast() {
	close(w.changed)
	w.changed = make(chan struct{})
}

// await waits until ready is true. The lock is held before and after, and while ready runs.
func (w *Writer) await(ctx context.Context, ready func() bool) error {
	for ctx.Err() == nil && !ready() {
		changed := w.changed
		w.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		w.mu.Lock()
	}
	return ctx.Err()
}

// admit waits until the batch is smaller than a limit. The lock is held.
func (w *Writer) admit(ctx context.Context, limit int64) error {
	hasRoom := func() bool { return w.batch.need() < limit && !w.excludes(ctx) }
	for {
		if err := w.await(ctx, func() bool { return w.Refusal() != nil || hasRoom() }); err != nil {
			return err
		}
		if err := w.refusalFor(ctx); err != nil || hasRoom() {
			return err
		}
	}
}

// Write calls fill, alone among all fills, to add one chunk of that size. It waits for room, and not for the holders.
// The record is sent when it is full, or when a caller waits for it. The chunk is refused with logs.ErrFull rather
// than take the room that its kind must leave.
func (w *Writer) Write(ctx context.Context, r Room, size int, fill func(*Batch)) error {
	limit := int64(fullBatch)
	if size <= smallChunk || r == RoomForVital {
		limit = brimBatch
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.admit(ctx, limit); err != nil {
		return err
	}
	if w.lacks(r) {
		return logs.ErrFull
	}
	if fill(w.batch); w.batch.full() {
		signal(w.wake)
	}
	return nil
}

// Transact calls fill as Write does, and returns when all changes up to its own are durable.
func (w *Writer) Transact(ctx context.Context, fill func(*Batch)) error {
	b, err := w.want(ctx, func(b *Batch) bool {
		b.Room = w.room()
		fill(b)
		return len(b.changes) > 0
	})
	if err != nil {
		return err
	}
	return w.wait(ctx, b)
}

// Flush returns when everything that was added is durable.
func (w *Writer) Flush(ctx context.Context) error {
	b, err := w.want(ctx, func(b *Batch) bool { return !b.empty() })
	if err != nil {
		return err
	}
	return w.wait(ctx, b)
}

// EndLog flushes, and begins a new log unless the current one is empty. It returns that log's start.
func (w *Writer) EndLog(ctx context.Context) (Position, error) {
	b, err := w.want(ctx, func(b *Batch) bool {
		if b.endsLog = !b.empty(); !b.endsLog && b.Offset > 0 {
			w.begin(b.Log+1, 0)
		}
		return b.endsLog
	})
	if err == nil {
		err = w.wait(ctx, b)
	}
	if err != nil {
		return Position{}, err
	}
	return b.end.NextLog(), nil
}

// want returns the batch to wait for: the gathering one if needed says so, and otherwise the one before.
func (w *Writer) want(ctx context.Context, needed func(*Batch) bool) (*Batch, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.admit(ctx, brimBatch); err != nil {
		return nil, err
	}
	if !needed(w.batch) {
		return w.last, nil
	}
	w.batch.wanted = true
	signal(w.wake)
	return w.batch, nil
}

func (w *Writer) wait(ctx context.Context, b *Batch) error {
	for {
		w.mu.Lock()
		err := w.refusalFor(ctx)
		halted := w.halted
		w.mu.Unlock()
		select {
		case <-b.done:
			return nil
		default:
		}
		if err != nil {
			return err
		}
		select {
		case <-b.done:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		case <-halted:
		}
	}
}

// sealBatches turns batches into records, one after another.
func (w *Writer) sealBatches(ctx context.Context) {
	prev := w.cfg.Start.Prev
	for {
		select {
		case <-ctx.Done():
			return
		case <-w.wake:
		case <-w.alarm.C:
		}
		for b := w.cut(); b != nil; b = w.cut() {
			rows, err := w.encode(b, prev)
			if err != nil {
				w.fail(fmt.Errorf("%w: seal a record: %w", ErrClosed, err))
				return
			}
			prev = b.end.Prev
			w.send(b, rows)
		}
	}
}

// cut takes the batch if its time has come.
func (w *Writer) cut() *Batch {
	w.mu.Lock()
	defer w.mu.Unlock()
	b := w.batch
	if !w.due() || w.failure != nil {
		return nil
	}
	if b.Offset == 0 {
		w.logs = append(w.logs, newOpenLog(b.Log, w.bench, w.cfg.Now()))
	}
	if len(w.flight) == 0 {
		w.progress = time.Now()
	}
	b.log, b.sealed = w.logs[len(w.logs)-1], uint32(seal.SealedSize(b.plainSize(), 1))
	b.durable = w.cfg.Cut(b.sealed)
	w.last, w.lastCut, w.flight = b, time.Now(), append(w.flight, b)
	b.log.cut = int64(b.Offset) + recordSize(b.log.Code, b.sealed)
	if b.endsLog || b.log.cut*int64(b.log.Code.K) >= w.logLimit() {
		w.begin(b.Log+1, 0)
	} else {
		w.begin(b.Log, uint32(b.log.cut))
	}
	w.broadcast()
	return b
}

// encode returns what each holder appends, in Buffers.
func (w *Writer) encode(b *Batch, prev [32]byte) ([][]byte, error) {
	code := b.log.Code
	sealed, err := b.seal(&w.cfg, code.K)
	if err != nil {
		return nil, err
	}
	defer Recycle(sealed)
	framed, rows := make([][]byte, code.N), make([][]byte, code.N)
	for i := range framed {
		framed[i] = Buffer(int(recordSize(code, b.sealed)))
		rows[i] = framed[i][headerSize(code):]
	}
	coded, err := coderOf(code).Encode(code.Pad(sealed), rows[code.K:])
	if err != nil {
		return nil, err
	}
	for i := range code.K {
		copy(rows[i], coded[i])
	}
	h := Header{Code: code, Sealed: b.sealed, Epoch: w.cfg.Epoch, At: Position{b.Log, b.Offset, prev}}
	h.sign(rows, w.cfg.Key, w.cfg.Vault)
	for _, p := range framed {
		copy(p, h.raw)
	}
	b.end = h.Next()
	return framed, b.log.Add(Record{h, rows})
}

// acknowledge declares records durable. The lock is held.
//
// SPEC: A record is **durable** when it and all earlier records are on enough rows.
func (w *Writer) acknowledge() {
	for len(w.flight) > 0 && w.failure == nil {
		b := w.flight[0]
		if !b.log.bench.Enough(b.isOn) || w.awaitsDisk(b) {
			break
		}
		b.durable(b.end)
		b.log.durable = int64(b.end.Offset)
		b.durable, b.log = nil, nil // an upload may keep the batch for long
		close(b.done)
		w.flight, w.progress = slices.Delete(w.flight, 0, 1), time.Now()
		w.records++
		signal(w.wake)
	}
}

// isOn reports whether a holder has flushed its row of a record in flight.
func (b *Batch) isOn(row int) bool { return b.log.acked[row] > int64(b.Offset) }
