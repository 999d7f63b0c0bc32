// Package tablestore keeps one sorted table in a vault. A write is durable once the nodes
// have it in a journal; about once an hour, a commit enters it in the ledger. The package
// does not know that the rows are buckets and objects. It stands on package journal, on a
// [Ledger], and on bbolt for a local copy. docs/spec/buckets.md specifies it.
//
// # Terms
//
// A row has a key, a value and chunks of content, and a transaction changes rows. The
// journal packs chunks and transactions into records, each of which names the hash of the
// one before. A record is encrypted and coded into n pieces, of which any k rebuild it.
// Each piece is appended to a log at one node, which is called its seat.
//
// A commit is a ledger entry that makes the logs so far ordinary segments. Its manifest
// names the runs, which list all rows or those changed since the run before, and the
// position from which records must be replayed on top of them. Logs that no commit has
// yet are open. So the table is the runs, the replayed records and the open logs.
//
// An epoch is one term of a process as the writer. A fence tells a seat to refuse all
// further appends of an epoch. A layer holds changes in memory, above the local file:
// epoch.pending has all transactions, and local.durable only the durable ones.
//
// # Invariants
//
// Let m be the number of faulty operators that the vault tolerates, and at least one.
//
//   - A record is durable when it and all before it are flushed at so many seats that k
//     pieces remain without any m operators. With the code 2/4, that is three of four.
//     In a store of one's own, it also waits for healthy seats until it outlives any disk.
//   - A transaction is acknowledged, and shown to the writer's readers, only when it is
//     durable. One that returns an error of the journal may still become durable.
//   - Acknowledged transactions form one sequence across all crashes and takeovers, if at
//     most m operators lose data or lie.
//   - A rewind only appends, and names a log only while that is open, or the ledger refers
//     to it and every later commit will. So it needs no commit first, and can be undone.
//   - The local copy is only a cache, which can be rebuilt from the nodes.
//
// # How a write becomes durable
//
//  1. An upload adds its chunks to the record that the journal is gathering.
//  2. [Store.Update] runs the caller's function on epoch.pending, in epoch.run. The changes
//     join the gathering record, and the next transaction already sees them.
//  3. The journal seals and codes the record, and appends one piece at each seat. A node
//     answers after it has flushed the piece.
//  4. When the record is durable, the function from epoch.cut makes its layer
//     local.durable, and Update returns. It has not waited for the ledger. The local file
//     is saved in the background, and delays writes only when it is far behind.
//  5. Later, while writes go on, epoch.plan writes a run and ends the log. Store.offer has
//     the seats close their logs into shards, and calls Ledger.Commit. That returns when
//     a quorum of members has made the entry final, as package ledger/member describes.
//     From then on, the nodes audit and repair the data.
//
// After a crash between steps 4 and 5, the write is in the open logs. Every writer begins
// with Store.restart, which finds the newest commit and fences its epoch, so that the
// former writer can make nothing more durable. It reads the open logs to their end,
// commits them, and only then begins a new epoch. If too few seats answer to find that
// end, it does not write, and tries again.
//
// # Locks
//
//	the file "lock"     the one process that uses the folder, from Open to Close
//	epoch.turn          the one commit that is being made; transactions do not take it
//	epoch.lane          a commit, except while it writes a run or shortens the index of
//	                    changes; or a rewind that brings back logs which were dropped
//	epoch.mapping       a call that gives logs their rows, or pins them for a rewind
//	replica.mu          guards the newest commit and where its logs are; it is taken
//	                    before the journal's lock
//	the journal's lock  a transaction while its function runs, but not while it waits
//	                    for the nodes; it guards epoch.pending
//	local.saving        a call that changes the local file
//	local.mu            shared by views while they take their state of file and layer
//
// # Files
//
// Read store.go, tx.go, epoch.go, turn.go, commit.go and restart.go first. Then, by topic:
//
//   - The local copy: local, layer, replica, load.
//   - What a commit stores: manifest, changes, runs, runwalk.
//   - Who may write: election, standby.
//   - Content: upload, content, chunks, cache.
//   - Earlier states: past, timeline, rewind, revive, outline, shortcut, opening, kept.
//   - Writes without a state: feed, feedleg.
//   - Space: reserve, quota, compact, erase, sweep.
package tablestore
