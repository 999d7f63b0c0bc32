package tablestore

import (
	"context"
	"slices"
	"sync"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/seal"
)

// This file holds the rule of how a key is proved for a chunk that another process has sealed.
//
// SPEC: The record's head has come with a proof against the committed segment, and the directory that opens under its key lists the chunk at that offset.
// That a key has opened a good chunk proves nothing: a holder that knows one plaintext can seal it, beside false ones.

// longTail holds the directory of a record with thousands of chunks.
const longTail = 2 * pieceSize

func (c *content) canProve(log located, chunk table.Chunk) bool {
	return log.committed && !c.unprovable.Contains(keyOf(chunk).recordID)
}

// prove finds the key of a chunk in a committed log, and keeps it for all chunks of the record.
func (c *content) prove(ctx context.Context, log located, chunk table.Chunk) (seal.PayloadKey, bool) {
	id := c.identity()
	await := beside(func() (seal.PayloadKey, bool) { return c.provedKey(ctx, log, chunk, id) })
	directory := readDirectory(ctx, log, chunk, 1, await) // it mostly lies in the last piece
	key, ok := await()
	if !ok {
		return key, false
	}
	if directory == nil {
		directory = readDirectory(ctx, log, chunk, longTail, await)
	}
	return key, slices.Contains(c.keyFile.putProved(id, chunk.Place, key, directory), chunk)
}

// provedKey unwraps the head that the segment has at a chunk's record.
//
// SPEC: No key is proved for a record that is sealed to an earlier recipient.
func (c *content) provedKey(ctx context.Context, log located, chunk table.Chunk, current seal.Identity) (seal.PayloadKey, bool) {
	head, err := journal.Fetch(ctx, log.code, log.Source.Rows(chunk.Log), []journal.Span{headSpan(chunk.Place)})
	defer head.Release()
	if err != nil {
		return seal.PayloadKey{}, false
	}
	key, err := unwrap(head.Section(chunk.Record, chunk.Sealed), []seal.Identity{current})
	if err != nil {
		c.unprovable.Add(keyOf(chunk).recordID, struct{}{})
	}
	return key, err == nil
}

// readDirectory returns the directory of a chunk's record, or nil if the pieces of its last tail bytes do not give it.
func readDirectory(ctx context.Context, log located, chunk table.Chunk, tail int64, await keyFunc) []seal.Row {
	piece := max(0, int64(chunk.Sealed)-headSize()-tail) / seal.TailSize
	end := journal.Span{Record: chunk.Record, Sealed: chunk.Sealed, From: headSize() + piece*seal.TailSize, To: int64(chunk.Sealed)}
	fetched, err := journal.Fetch(ctx, log.code, log.cheapest(chunk.Log), []journal.Span{end})
	defer fetched.Release()
	key, ok := await()
	if err != nil || !ok {
		return nil
	}
	s, err := seal.OpenPayload(fetched.Section(chunk.Record, chunk.Sealed), int64(chunk.Sealed), ageHeader(), key)
	if err != nil {
		return nil
	}
	directory, err := s.Directory()
	if err != nil && tail == longTail {
		fetched.Doubt(ctx)
	}
	return directory
}

// keyFunc returns a key, and whether there is one.
type keyFunc = func() (seal.PayloadKey, bool)

// beside starts f. The caller must call await, which waits for its result.
func beside(f keyFunc) (await keyFunc) {
	await = sync.OnceValues(f)
	go await()
	return await
}
