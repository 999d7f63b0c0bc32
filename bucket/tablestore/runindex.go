package tablestore

import (
	"bytes"
	"encoding/binary"
	"slices"

	"holdfast/bucket/table"
)

// This file holds the encoding of the bounds between the chunks of a sorted run.

const (
	maxBounds   = 256 << 10 // encoded bytes for one run
	maxUnpacked = 16 << 20  // the same bounds, decoded
	crowdedRuns = 4 << 20   // bytes in a manifest from which its runs get no bounds
)

func sharedLength(a, b []byte) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

// separator returns the shortest beginning of a key that is above a lower key.
func separator(lower, key []byte) []byte {
	return bytes.Clone(key[:min(len(key), sharedLength(lower, key)+1)])
}

// encodeBounds returns nil if the bounds are too long.
func encodeBounds(bounds [][]byte) (p []byte) {
	var before []byte
	for _, b := range bounds {
		shared := sharedLength(before, b)
		p = appendBytes(binary.AppendUvarint(p, uint64(shared)), b[shared:])
		before = b
	}
	if len(p) > maxBounds {
		return nil
	}
	return p
}

// parseBounds returns nil unless it finds so many ascending keys. A reader can do without them.
func parseBounds(encoded []byte, count int) (bounds [][]byte) {
	var before []byte
	for p, size := (parser{rest: encoded}), 0; len(p.rest) > 0; size += len(before) {
		shared, length := binary.Uvarint(p.rest)
		malformed := length <= 0 || shared > uint64(len(before))
		tooLarge := size > maxUnpacked || len(bounds) == count
		if malformed || tooLarge {
			return nil
		}
		p.take(length)
		b := slices.Concat(before[:shared], p.take(p.count(table.MaxKey, 1)))
		if p.failed || bytes.Compare(before, b) >= 0 {
			return nil
		}
		bounds = append(bounds, b)
		before = b
	}
	if len(bounds) != count {
		return nil
	}
	return bounds
}

// withChunks returns a sorted run. It gets no bounds if some are missing, and a single chunk needs no search.
func (r run) withChunks(chunks []table.Chunk, bounds [][]byte) run {
	next := run{Upto: r.Upto, Weight: r.Weight, Chunks: appendChunks(nil, chunks), Sorted: len(chunks) > 1}
	if len(bounds) == len(chunks)-1 {
		next.Bounds = encodeBounds(bounds)
	}
	return next
}

// withinManifest takes the bounds out of very long runs, so that they never limit the size of a table.
func withinManifest(runs []run) []run {
	size := 0
	for _, r := range runs {
		size += len(r.Chunks) + len(r.Bounds)
	}
	for i := 0; size > crowdedRuns && i < len(runs); i++ {
		runs[i].Bounds = nil
	}
	return runs
}

// searchableRuns returns the runs before the first that a reader of one prefix would have to read at length.
func searchableRuns(runs []run) []run {
	for i := 1; i < len(runs); i++ {
		if chunks, _ := runs[i].chunks(); len(chunks) > 1 && !runs[i].Sorted { // they were parsed or made here
			return runs[:i]
		}
	}
	return runs
}
