package bucket

import (
	"encoding/binary"
	"fmt"
	"math"
	"time"

	"holdfast/bucket/checksum"
	"holdfast/bucket/table"
)

// format is the first byte of every value. docs/spec/buckets.md specifies the rest.
const format = 1

type encoder []byte

func newEncoder() encoder { return append(make(encoder, 0, 160), format) }

func (e *encoder) number(n uint64) { *e = binary.AppendUvarint(*e, n) }
func (e *encoder) count(n int)     { e.number(uint64(n)) }

func (e *encoder) text(s string) {
	e.count(len(s))
	*e = append(*e, s...)
}

func (e *encoder) time(t time.Time) {
	if t.IsZero() {
		e.number(0)
		return
	}
	e.number(uint64(max(1, t.UnixMilli())))
}

func (e *encoder) flags(flags ...bool) {
	var n uint64
	for i, set := range flags {
		if set {
			n |= 1 << i
		}
	}
	e.number(n)
}

func (e *encoder) pairs(pairs []Pair) {
	e.count(len(pairs))
	for _, p := range pairs {
		e.text(p.Name)
		e.text(p.Value)
	}
}

func (e *encoder) sum(s checksum.Sum) {
	e.number(uint64(s.Kind))
	e.text(s.Digest)
	e.count(s.Parts)
}

// decoder reads a value. After a fault it returns zeros, and end reports the fault.
// The texts that it returns share one copy of the value.
type decoder struct {
	rest string
	bad  bool
}

func newDecoder(row table.Row) decoder {
	if len(row.Value) == 0 || row.Value[0] != format {
		return decoder{bad: true}
	}
	return decoder{rest: string(row.Value[1:])}
}

func (d *decoder) end(row table.Row) error {
	if d.bad || d.rest != "" {
		return fmt.Errorf("read row %q: %w", row.Key, ErrFormat)
	}
	return nil
}

func (d *decoder) upTo(limit uint64) uint64 {
	n, size := binary.Uvarint([]byte(d.rest[:min(len(d.rest), binary.MaxVarintLen64)]))
	if size <= 0 || n > limit {
		*d = decoder{bad: true}
		return 0
	}
	d.rest = d.rest[size:]
	return n
}

func (d *decoder) number() uint64 { return d.upTo(math.MaxUint64) }
func (d *decoder) size() int64    { return int64(d.upTo(1 << 60)) }

// count reads a number of items, each of which takes at least one byte.
func (d *decoder) count() int { return int(d.upTo(uint64(max(0, len(d.rest)-1)))) }

func (d *decoder) text() string {
	n := d.count()
	if n > len(d.rest) {
		*d = decoder{bad: true}
		return ""
	}
	s := d.rest[:n]
	d.rest = d.rest[n:]
	return s
}

func (d *decoder) time() time.Time {
	if n := d.size(); n != 0 {
		return time.UnixMilli(n).UTC()
	}
	return time.Time{}
}

func (d *decoder) flags(flags ...*bool) {
	n := d.upTo(1<<len(flags) - 1)
	for i, f := range flags {
		*f = n>>i&1 == 1
	}
}

func (d *decoder) pairs() []Pair {
	n := d.count()
	if n == 0 {
		return nil
	}
	pairs := make([]Pair, n)
	for i := range pairs {
		pairs[i] = Pair{d.text(), d.text()}
	}
	return pairs
}

func (d *decoder) kind() checksum.Kind { return checksum.Kind(d.upTo(uint64(checksum.XXHash128))) }

func (d *decoder) sum() checksum.Sum {
	return checksum.Sum{Kind: d.kind(), Digest: d.text(), Parts: int(d.upTo(MaxParts))}
}
