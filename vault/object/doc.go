// Package object is the way of bytes out to holders and back: streams become
// chunks, chunks sealed segments, segments rows on n nodes; and rows become chunks
// again, each checked against its ID. It does not know trees, the ledger's rules or
// who is asked to hold what, and it never keeps more than a few segments in memory.
// It stands on chunker, seal, erasure and shardrpc.
//
// Memory, with default settings and a code 4/8 (a segment is 32 MiB, a row 8 MiB):
// a writer has at most 3 segments (96 MiB; one is filled while two are on their
// way), parity for 2 (64 MiB), 6 chunks on their way to the packer (24 MiB), room
// to compress 4 (16 MiB), and 4 cutters of 8 MiB. A reader has at most 128 MiB of long
// segments, 24 MiB of short ones and 8 chunks on their way out (32 MiB). All but the cutters
// live outside the collector's heap, which would otherwise grow to twice their size. What grows with the
// data is the index of the commit that is open: a Checkpoint ends it.
//
// A Spool keeps sealed segments in temporary files without names, so that a reader of scattered pieces fetches each
// segment once. It may lose any of them at any time.
//
// # Reading
//
// Data rows are slices of the segment. So a small read fetches only a verified range, and a healthy read on a fast line
// needs no decoding. Below 40 MiB a second, a long segment comes in stripes of 512 KiB, each from the k holders that
// would send it soonest. The uplinks of all n then add up.
//
// A tree that has grown over many backups lies in as many small segments. A restore announces its files ahead, and the
// reader fetches up to 80 of their segments at once. It first searches a file that it will replace for chunks, and
// announces only the rest. Directories come from the cache. After four misses there, the reader fetches all small
// metadata segments of the snapshot's reference set, up to 64 MiB.
//
// # Why one package
//
// Writer and Reader are the two directions of one segment layout. They share that layout,
// the off-heap buffers and the detection of network outages, and are tested by round trips.
//
// # Files
//
//   - Writing: writer, cutters, store, packer, small, tree, batch, commit.
//   - Uploading: placer, place, deliver, flight, flow, refusals.
//   - Reading: reader, plan, chunks, chunk, file, open, cache, ahead, lookedup, kept.
//   - Downloading: whole, stripes, ranges, gather, download, health, salvage, trailerless, check, checked.
//   - Shared: meta, location, pool, big_*, line, counters, carried.
package object
