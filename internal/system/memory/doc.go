// Package memory knows how much memory this process may count on, sizes buffers from that, and finds out whether the
// kernel has killed an earlier process for lack of it. It does not know what the buffers are for, and changes no
// setting of the Go runtime. It stands on the cgroups of Linux, and elsewhere on the size of the machine's memory.
//
// # The program's buffers
//
// Buffers do not grow with a backup. Those of segments and chunks are pooled outside the Go heap, which would otherwise
// double. An empty pool makes reading wait.
//
// Every buffer of several MiB goes through Pick, which is given a size for each of the budgets of 128, 256 and 768 MiB.
// Within 256 MiB, a writer has 2 segments, parity for 1 and 2 chunkers, a reader has 2 segments, and an off-site run
// has 1. Only the command changes the collector: it keeps a tight heap at a floor, or at a quarter more than is live. A
// roomy machine has these sizes:
//
//   - Writer: 3 segments, parity for 2, 4 chunkers of 8 MiB, and 8 MiB of tree objects. A backup sets GOGC to 60.
//   - Small chunks: the writer has 3 segments of 8 MiB, and about 200 bytes for each new piece. A reader has 200 KiB
//     for each of up to 512 segments in temporary files.
//   - Many unchanged files: 16 bytes for each chunk of the lane, up to 32 MiB, and a place for each of their segments.
//     The index answers for the rest.
//   - Reader: 128 MiB of long segments and 24 MiB of those up to 1 MiB, at most half of each fetched ahead, and 8
//     chunks. From a store of one's own, a snapshot is read with 64 MiB of long segments.
//   - Restore: 4 files at once, and up to 4,096 announced in 128 folders. 32 MiB await write-back. A large file has 8
//     MiB, and one of them up to 24 MiB. The search in older files takes 12 MiB, a chunk for each file, and 16 bytes
//     for each chunk.
//   - Node: 528 KiB for a put, 256 KiB for a read, each append whole, and 4 buffers of 2 MiB on each disk for large
//     shards. Little stays live, so GOGC is 400, with a soft limit of twice the live memory and at least 128 MiB.
package memory
