package backuprun

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"hash/crc32"
	"hash/fnv"
	"path/filepath"
	"slices"
	"sync"

	"holdfast/internal/system/atomicfile"
	"holdfast/snapshot/archiver"
	"holdfast/vault/local/statefile"
)

// This file holds what a device that may not read remembers of its last backup.
//
// SPEC: A device that may not read does so as far as its cache knows

// traceRow has the hash of a path, and then the fields of its archiver.Trace.
type traceRow [traceKeySize + 1 + 3*4]byte

const (
	traceKeySize = 8
	traceRowSize = len(traceRow{})
	mostTraces   = 1 << 20
)

// traceCache is an archiver.Predecessor. Its file has the sorted rows, and their checksum.
type traceCache struct {
	file   string
	before []traceRow

	mu  sync.Mutex
	now []traceRow
}

// openTraceCache takes a missing or damaged file for an empty one.
func openTraceCache(dir, series string) *traceCache {
	name := sha256.Sum256([]byte(series))
	c := &traceCache{file: filepath.Join(dir, "traces-"+hex.EncodeToString(name[:8]))}
	p, err := statefile.ReadLimited(c.file, int64(mostTraces*traceRowSize+crc32.Size))
	if err != nil || len(p)%traceRowSize != crc32.Size {
		return c
	}
	rows, sum := p[:len(p)-crc32.Size], p[len(p)-crc32.Size:]
	if crc32.ChecksumIEEE(rows) != binary.LittleEndian.Uint32(sum) {
		return c
	}
	c.before = make([]traceRow, 0, len(rows)/traceRowSize)
	for row := range slices.Chunk(rows, traceRowSize) {
		c.before = append(c.before, traceRow(row))
	}
	return c
}

func rowOf(path string, t archiver.Trace) traceRow {
	key := fnv.New64a()
	_, _ = key.Write([]byte(path)) // a hash takes all
	row := append(key.Sum(nil), byte(t.Kind))
	for _, sum := range []uint32{t.Look, t.CTime, t.Content} {
		row = binary.LittleEndian.AppendUint32(row, sum)
	}
	return traceRow(row)
}

func compareTraceKeys(a, b traceRow) int { return bytes.Compare(a[:traceKeySize], b[:traceKeySize]) }

// Trace implements archiver.Predecessor.
func (c *traceCache) Trace(_ context.Context, path string) archiver.Trace {
	i, found := slices.BinarySearchFunc(c.before, rowOf(path, archiver.Trace{}), compareTraceKeys)
	if !found {
		return archiver.Trace{}
	}
	fields, order := c.before[i][traceKeySize:], binary.LittleEndian
	return archiver.Trace{
		Kind: archiver.TraceKind(fields[0]), Look: order.Uint32(fields[1:]), CTime: order.Uint32(fields[5:]), Content: order.Uint32(fields[9:]),
	}
}

// add is an archiver.Options.Traced.
func (c *traceCache) add(path string, t archiver.Trace) {
	row := rowOf(path, t)
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.now) < mostTraces {
		c.now = append(c.now, row)
	}
}

// save keeps the last row of each path, which is that of the last pass.
func (c *traceCache) save() error {
	slices.Reverse(c.now)
	slices.SortStableFunc(c.now, compareTraceKeys)
	rows := slices.CompactFunc(c.now, func(a, b traceRow) bool { return compareTraceKeys(a, b) == 0 })
	p := make([]byte, 0, len(rows)*traceRowSize+crc32.Size)
	for _, row := range rows {
		p = append(p, row[:]...)
	}
	return atomicfile.WriteOwned(c.file, binary.LittleEndian.AppendUint32(p, crc32.ChecksumIEEE(p)), 0o600)
}
