package object

import (
	"bytes"
	"context"
	"slices"

	"holdfast/internal/fan"
	"holdfast/internal/system/memory"
	"holdfast/seal"
)

// This file lets a check look into a segment whose shards it has just verified, without a second fetch.

// Checked is a segment in memory. Its data rows are those of its descriptor.
type Checked struct {
	r      *Reader
	t      *target
	sealed []byte
}

// Index is Reader.Index for a metadata segment.
func (c Checked) Index() (x seal.Index, err error) {
	if len(c.sealed) < seal.TrailerSize {
		return x, seal.ErrMalformed
	}
	err = withParts(c.t, inMemory(c.sealed), func(read readAt, p Parts) (err error) {
		x, err = c.r.indexIn(read, p)
		return err
	})
	return x, err
}

// Holds reports whether the section of that size has all of some chunks, each with its ID and its length.
// It blames nobody: an ordinary read finds out what is wrong.
func (c Checked) Holds(ctx context.Context, size uint64, chunks []seal.IndexChunk) bool {
	if len(chunks) == 0 {
		return true
	}
	if size > uint64(len(c.sealed)) {
		return false
	}
	section, err := c.r.open(c.t, bytes.NewReader(c.sealed[:size]), int64(size))
	if err != nil {
		return false
	}
	cores := memory.Cores()
	runs := slices.Collect(slices.Chunk(chunks, (len(chunks)+cores-1)/cores))
	held := fan.Map(runs, cores, func(run []seal.IndexChunk) bool { return c.holdsRun(ctx, section, run) })
	return !slices.Contains(held, false)
}

func (c Checked) holdsRun(ctx context.Context, section *seal.Section, run []seal.IndexChunk) bool {
	buf, ok := c.r.chunks.get(ctx.Done())
	if !ok {
		return false
	}
	defer c.r.chunks.put(buf)
	for _, chunk := range run {
		plain, err := section.ReadChunk(buf, chunk.Row)
		if err != nil || len(plain) != int(chunk.Plain) {
			return false
		}
		if c.r.cfg.Keys.Check(chunk.Kind, chunk.ID, plain) != nil {
			return false
		}
	}
	return true
}
