package journal

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/zeebo/blake3"

	"holdfast/erasure"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/internal/syncmap"
	"holdfast/store/logs"
)

const (
	// EndMagic begins the last SuffixSize bytes of each row of a closed log.
	EndMagic   = "hfend1\x00\x00"
	SuffixSize = len(EndMagic) + signatureSize

	endLabel = "log-end"
)

// Log is what must be known of a log to close it.
type Log struct {
	Code   erasure.Code
	Seats  []Seat
	Start  Position
	Size   int64 // of each row
	hashes []*blake3.Hasher
}

// NewLog returns a log without records.
func NewLog(code erasure.Code, seats []Seat) *Log {
	l := &Log{Code: code, Seats: seats}
	for range code.N {
		l.hashes = append(l.hashes, blake3.New())
	}
	return l
}

// Add takes in the log's next record.
func (l *Log) Add(r Record) error {
	if r.Code != l.Code || int64(r.At.Offset) != l.Size {
		return errors.New("a record does not continue its log")
	}
	if err := r.complete(r.Code.N); err != nil {
		return err
	}
	if l.Size == 0 {
		l.Start = r.At
	}
	hashEach(r.rows, func(i int) {
		_, _ = l.hashes[i].Write(r.raw) // a hash does not fail
		_, _ = l.hashes[i].Write(r.rows[i])
	})
	l.Size += recordSize(r.Code, r.Sealed)
	return nil
}

func describe(code erasure.Code, size int64, shards []ident.CID) []byte {
	return erasure.Descriptor{V: 1, K: uint64(code.K), N: uint64(code.N), Size: uint64(size) * uint64(code.K), Shards: shards}.Encode()
}

// Segment is a closed log.
type Segment struct {
	Descriptor []byte
	Nodes      []ident.PublicKey // that have each row; zero for none
}

// Closer makes the segments of one attempt to commit. Each attempt after the same commit makes the same segments,
// so repeating one takes no more space.
type Closer struct {
	Chain                    // of the logs
	Key     ident.PrivateKey // of the committing lane
	After   ident.CID        // its newest commit
	Nonce   [16]byte
	Holders Holders
	Silent  func() []ident.PublicKey // the nodes that do not answer now, for which no call waits; may be nil
	Leaving []ident.PublicKey        // the nodes that take no rows, and still close their logs

	out syncmap.Map // nodes that are not asked again
}

// Skip leaves out a node that is known not to answer.
func (c *Closer) Skip(node ident.PublicKey) { c.out.Store(node, true) }

func (c *Closer) usable(node ident.PublicKey) bool {
	_, out := c.out.Load(node)
	return !out && !node.IsZero()
}

func (c *Closer) takesRows(node ident.PublicKey) bool {
	return c.usable(node) && !slices.Contains(c.Leaving, node)
}

// suffix cannot be foreseen by another lane, which could otherwise introduce the segment first.
func (c *Closer) suffix(log uint64) []byte {
	signed := c.Key.Sign(endLabel, c.Vault, binary.LittleEndian.AppendUint64(c.After.Bytes(), log))
	return append([]byte(EndMagic), signed.Signature[:]...)
}

// call reports whether a node has done what f asks. One that fails for another reason than the log's state is left out from then on.
func (c *Closer) call(ctx context.Context, node ident.PublicKey, bytes int64, f func(context.Context, logs.Holder) error) bool {
	if !c.usable(node) {
		return false
	}
	ctx, request := pace.StartRequest(ctx, bytes, timeFor(bytes)+2*callTime)
	var watching sync.WaitGroup
	if c.Silent != nil {
		watching.Go(func() { c.awaitSilence(ctx, node); request.End() })
	}
	err := f(ctx, c.Holders(node))
	request.End()
	watching.Wait()
	if err != nil && !errors.Is(err, logs.ErrDiverged) && !errors.Is(err, logs.ErrNotFound) {
		c.Skip(node)
	}
	return err == nil
}

// awaitSilence returns when a node that was answering has stopped, or when ctx ends.
func (c *Closer) awaitSilence(ctx context.Context, node ident.PublicKey) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			if slices.Contains(c.Silent(), node) {
				return
			}
		}
	}
}

func (c *Closer) closeAt(ctx context.Context, node ident.PublicKey, name logs.Name, closing logs.Closing) bool {
	return c.call(ctx, node, 0, func(ctx context.Context, h logs.Holder) error { return h.Close(ctx, name, closing) })
}

func (c *Closer) putAt(ctx context.Context, node ident.PublicKey, index int, descriptor, row []byte) bool {
	put := func(ctx context.Context, h logs.Holder) error { return h.Put(ctx, c.Nonce, index, descriptor, row) }
	return c.takesRows(node) && c.call(ctx, node, int64(len(row)), put)
}

func indexes(n int) []int {
	all := make([]int, n)
	for i := range all {
		all[i] = i
	}
	return all
}

func (c *Closer) nameOf(l *Log, row int) logs.Name {
	return logs.Name{Lane: c.Lane, Epoch: c.Epoch, Number: l.Start.Log, Row: row}
}

// FileOf returns the uncovered file that a seat has of a log's row.
func (c *Closer) FileOf(ctx context.Context, l *Log, row int) (file logs.File, found bool) {
	name := c.nameOf(l, row)
	c.call(ctx, l.Seats[row].Node, 0, func(ctx context.Context, h logs.Holder) error {
		_, err := List(ctx, h, logs.Query{From: name, Uncovered: true}, func(f logs.File) bool {
			file, found = f, f.Name == name
			return false
		})
		return err
	})
	return file, found
}

// Close closes a log at its holders, and puts each row that the wanted seat then lacks. A row that no node takes stays unplaced.
func (c *Closer) Close(ctx context.Context, l *Log, wanted []Seat) Segment {
	suffix := c.suffix(l.Start.Log)
	var shards []ident.CID
	for _, h := range l.hashes {
		h = h.Clone()
		_, _ = h.Write(suffix)
		shards = append(shards, ident.NewCID(ident.Raw, [ident.HashSize]byte(h.Sum(nil))))
	}
	s := Segment{describe(l.Code, l.Size+int64(SuffixSize), shards), make([]ident.PublicKey, l.Code.N)}
	closeRow := func(i int) bool {
		return c.closeAt(ctx, l.Seats[i].Node, c.nameOf(l, i), logs.Closing{Nonce: c.Nonce, Descriptor: s.Descriptor, Index: i, Size: l.Size, Suffix: suffix})
	}
	var missing []int
	for i, closed := range fan.Map(indexes(l.Code.N), fan.All, closeRow) {
		if closed {
			s.Nodes[i] = l.Seats[i].Node
		}
		if s.Nodes[i] != wanted[i].Node && c.takesRows(wanted[i].Node) {
			missing = append(missing, i)
		}
	}
	for some := range slices.Chunk(missing, l.Code.K) { // so that they take no more memory than the log's data
		rows := c.rebuild(ctx, l, some)
		if rows == nil {
			break
		}
		fan.Each(some, fan.All, func(i int) {
			if !c.putAt(ctx, wanted[i].Node, i, s.Descriptor, append(rows[i], suffix...)) {
				return
			}
			if s.Nodes[i] = wanted[i].Node; wanted[i] == l.Seats[i] {
				closeRow(i) // the shard covers the part that the holder has
			}
		})
	}
	return s
}

// rebuild returns some rows of a log by their index, or nil if it cannot be read.
func (c *Closer) rebuild(ctx context.Context, l *Log, wanted []int) [][]byte {
	rows := make([][]byte, l.Code.N)
	for _, i := range wanted {
		rows[i] = make([]byte, 0, l.Size+int64(SuffixSize))
	}
	log := c.open(l.Start.Log, readAhead)
	for at := l.Start; int64(at.Offset) < l.Size; {
		r, ok := log.record(ctx, at.Offset, &at)
		if !ok || r.Code != l.Code || r.complete(l.Code.N) != nil {
			return nil
		}
		for _, i := range wanted {
			rows[i] = append(append(rows[i], r.raw...), r.rows[i]...)
		}
		at = r.Next()
	}
	return rows
}

// Sweep makes a segment whose every row begins with a leftover file, closes the file onto it, and puts the other
// rows. It reports whether the segment is on enough seats.
func (c *Closer) Sweep(ctx context.Context, node ident.PublicKey, f logs.File, s Seating) (Segment, bool) {
	row, read := make([]byte, 0, f.Size+int64(SuffixSize)), Row{Read: reading(c.Holders(node), f.Name)}
	for int64(len(row)) < f.Size {
		p, err := read.read(ctx, int64(len(row)), min(readAhead, f.Size-int64(len(row))))
		if err != nil {
			return Segment{}, false
		}
		row = append(row, p...)
	}
	row = append(row, c.suffix(0)...)
	n := len(s.Seats)
	seg := Segment{describe(s.Code(), int64(len(row)), slices.Repeat([]ident.CID{ident.SumRaw(row)}, n)), make([]ident.PublicKey, n)}
	index := max(0, slices.IndexFunc(s.Seats, func(seat Seat) bool { return seat.Node == node }))
	if !c.closeAt(ctx, node, f.Name, logs.Closing{Nonce: c.Nonce, Descriptor: seg.Descriptor, Index: index, Size: f.Size, Suffix: row[f.Size:]}) {
		return Segment{}, false
	}
	fan.Each(indexes(n), fan.All, func(i int) {
		if to := s.Seats[i].Node; i == index && to == node || c.putAt(ctx, to, i, seg.Descriptor, row) {
			seg.Nodes[i] = to
		}
	})
	return seg, s.Enough(func(i int) bool { return !seg.Nodes[i].IsZero() })
}
