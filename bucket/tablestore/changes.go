package tablestore

import (
	"encoding/binary"
	"errors"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/seal"
)

// ErrMalformed says that a manifest, a run or a record's changes are not what docs/spec/buckets.md describes.
var ErrMalformed = errors.New("the stored table is malformed")

const chunkSize = 61 // bytes of an encoded chunk

// change is a row that is put, or a key that is deleted. It is not modified once views can see it.
type change struct {
	table.Row
	gone   bool
	number uint64 // of the transaction; of the run's last for a row from a run, and 0 for one from a base
}

// weight is what a row counts toward the limit of a transaction, and toward the size of a run.
func weight(r table.Row) int64 { return int64(len(r.Key) + len(r.Value) + 64*len(r.Chunks)) }

func appendBytes(p, b []byte) []byte { return append(binary.AppendUvarint(p, uint64(len(b))), b...) }

func appendChunks(p []byte, chunks []table.Chunk) []byte {
	le := binary.LittleEndian
	p = binary.AppendUvarint(p, uint64(len(chunks)))
	for _, c := range chunks {
		p = le.AppendUint64(le.AppendUint32(append(p, c.ID[:]...), c.Size), c.Log)
		p = le.AppendUint32(le.AppendUint32(p, c.Record), c.Sealed)
		p = append(le.AppendUint32(le.AppendUint32(p, c.Offset), c.Stored), byte(c.Coding))
	}
	return p
}

func appendBody(p []byte, r table.Row) []byte { return appendChunks(appendBytes(p, r.Value), r.Chunks) }

func appendChange(p []byte, c *change) []byte {
	if p = appendBytes(p, c.Key); c.gone {
		return append(p, 0)
	}
	return appendBody(append(p, 1), c.Row)
}

// transaction is what one Update has changed.
type transaction struct {
	number  uint64
	time    int64 // milliseconds since 1970
	changes []*change
	author  table.Author
}

func appendTransaction(p []byte, t transaction) []byte {
	p = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(p, t.number), uint64(t.time))
	if t.author.ID == "" {
		p = binary.AppendUvarint(p, uint64(len(t.changes)))
	} else {
		p = appendChange(binary.AppendUvarint(p, uint64(len(t.changes)+1)), authorChange(t.author))
	}
	for _, c := range t.changes {
		p = appendChange(p, c)
	}
	return p
}

// parser reads the encodings above. Its results refer to the input. After a failure it returns zeros.
type parser struct {
	rest   []byte
	failed bool
}

func (p *parser) fail() { p.rest, p.failed = nil, true }

func (p *parser) err() error {
	if p.failed || len(p.rest) > 0 {
		return ErrMalformed
	}
	return nil
}

func (p *parser) take(n int) []byte {
	if n > len(p.rest) {
		p.fail()
		return make([]byte, n)
	}
	b := p.rest[:n:n]
	p.rest = p.rest[n:]
	return b
}

// count reads a number of items, of which each takes at least size bytes.
func (p *parser) count(most, size int) int {
	n, length := binary.Uvarint(p.rest)
	if length <= 0 || length > 1 && p.rest[length-1] == 0 || n > uint64(min(most, (len(p.rest)-length)/size)) {
		p.fail()
		return 0
	}
	p.rest = p.rest[length:]
	return int(n)
}

func (p *parser) chunks(most int) []table.Chunk {
	n, le := p.count(most, chunkSize), binary.LittleEndian
	if n == 0 {
		return nil
	}
	chunks, all := make([]table.Chunk, n), p.take(n*chunkSize)
	for i := range chunks {
		b := all[i*chunkSize:]
		chunks[i] = table.Chunk{ID: seal.ChunkID(b), Size: le.Uint32(b[32:]), Place: table.Place{
			Log: le.Uint64(b[36:]), Record: le.Uint32(b[44:]), Sealed: le.Uint32(b[48:]),
			Offset: le.Uint32(b[52:]), Stored: le.Uint32(b[56:]), Coding: seal.Coding(b[60]),
		}}
		if !possible(chunks[i]) {
			p.fail()
		}
	}
	return chunks
}

// possible reports whether a chunk is within the limits.
func possible(c table.Chunk) bool {
	return c.Size > 0 && c.Size <= table.MaxChunk && c.Stored > 0 && c.Stored <= table.MaxChunk && c.Coding <= seal.Zstd &&
		c.Log > 0 && c.Sealed <= journal.MaxSealed && c.Offset <= journal.MaxSealed
}

func (p *parser) body(key []byte) table.Row {
	return table.Row{Key: key, Value: p.take(p.count(table.MaxValue, 1)), Chunks: p.chunks(table.MaxChunks)}
}

func (p *parser) change(number uint64) *change {
	key := p.take(p.count(table.MaxKey, 1))
	switch put := p.take(1)[0]; {
	case len(key) == 0 || put > 1:
		p.fail()
	case put == 1:
		return &change{Row: p.body(key), number: number}
	}
	return &change{Row: table.Row{Key: key}, gone: true, number: number}
}

// parseRun reads one chunk of a run.
func parseRun(b []byte, number uint64) (changes []*change, err error) {
	p := parser{rest: b}
	for len(p.rest) > 0 {
		changes = append(changes, p.change(number))
	}
	return changes, p.err()
}

// parseTransactions reads the changes of a record whose section has that length.
func parseTransactions(b []byte, sealed uint32) (all []transaction, err error) {
	p := parser{rest: b}
	for len(p.rest) > 0 {
		t := transaction{number: binary.LittleEndian.Uint64(p.take(8)), time: int64(binary.LittleEndian.Uint64(p.take(8)))}
		for n := p.count(len(b), 3); n > 0 && !p.failed; n-- {
			c := p.change(t.number)
			if first := len(t.changes) == 0 && t.author.ID == ""; first {
				if t.author = authorIn(c); t.author.ID != "" {
					continue
				}
			}
			fillSealed(c.Chunks, sealed)
			t.changes = append(t.changes, c)
		}
		all = append(all, t)
	}
	return all, p.err()
}

// fillSealed completes the chunks that lie in the record of the transaction that names them. Its length was not known yet.
func fillSealed(chunks []table.Chunk, sealed uint32) {
	for i := range chunks {
		if chunks[i].Sealed == 0 {
			chunks[i].Sealed = sealed
		}
	}
}
